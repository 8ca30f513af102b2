package io.leasehold.spring.kafka;

import io.leasehold.NotHolderException;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.listener.DependentContainer;
import io.leasehold.spring.internal.listener.ListenerOwner;
import io.leasehold.spring.internal.work.LeaderContext;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.DelegatingIntroductionInterceptor;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DelegatingMessageListener;
import org.springframework.kafka.listener.GenericMessageListener;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.listener.adapter.AsyncRepliesAware;
import org.springframework.kafka.retrytopic.DestinationTopicResolver;
import org.springframework.kafka.support.TopicPartitionOffset;

/**
 * A Kafka container with the guard in front of its listener. This class sets {@code stopImmediate}, so that a stop
 * waits only for the current record, and not for all records of the last poll.
 */
final class KafkaContainer extends ListenerContainer implements ListenerOwner, DependentContainer {
    private final AbstractMessageListenerContainer<?, ?> container;
    private final Supplier<@Nullable DestinationTopicResolver> retryTopics;
    private final KafkaTraffic traffic = new KafkaTraffic();

    private KafkaContainer(
            String name,
            AbstractMessageListenerContainer<?, ?> container,
            Supplier<@Nullable DestinationTopicResolver> retryTopics) {
        super(name, container);
        this.container = container;
        this.retryTopics = retryTopics;
    }

    static ListenerContainer of(
            String name, MessageListenerContainer container, Supplier<@Nullable DestinationTopicResolver> retryTopics) {
        return container instanceof AbstractMessageListenerContainer<?, ?> known
                ? new KafkaContainer(name, known, retryTopics)
                : new ListenerContainer(name, container);
    }

    /** Leaves out a dead-letter handler that the application has turned off, because the leader would start it. */
    @Override
    public @Nullable String mainListener() {
        String main = container.getMainListenerId();
        return main != null && isTurnedOff() && readsDeadLetters(main) ? null : main;
    }

    /** The auto-startup of a guarded container was turned off by the starter. */
    private boolean isTurnedOff() {
        return !container.isAutoStartup() && listeners().noneMatch(listener -> isGuarded(listener));
    }

    private boolean readsDeadLetters(String main) {
        DestinationTopicResolver resolver = retryTopics.get();
        ContainerProperties properties = container.getContainerProperties();
        Stream<String> topics = Stream.concat(
                Stream.ofNullable(properties.getTopics()).flatMap(Stream::of),
                Stream.ofNullable(properties.getTopicPartitions())
                        .flatMap(Stream::of)
                        .map(TopicPartitionOffset::getTopic));
        return resolver == null
                || topics.anyMatch(
                        topic -> resolver.getDestinationTopicByName(main, topic).isDltTopic());
    }

    @Override
    public Stream<?> listeners() {
        return Stream.iterate(
                container.getContainerProperties().getMessageListener(),
                Objects::nonNull,
                listener -> listener instanceof DelegatingMessageListener<?> outer ? outer.getDelegate() : null);
    }

    @Override
    public boolean repliesLater() {
        return listeners().anyMatch(each -> each instanceof AsyncRepliesAware aware && aware.isAsyncReplies());
    }

    @Override
    protected @Nullable String failure() {
        if (!container.isInExpectedState()) {
            return "a consumer has stopped abnormally; see the container's log";
        }
        // A fenced consumer stops normally, and its parent keeps running. The second check of the parent excludes a
        // stop that began meanwhile.
        return container.getContainerProperties().isStopContainerWhenFenced()
                        && container instanceof ConcurrentMessageListenerContainer<?, ?> parent
                        && parent.isRunning()
                        && !parent.getContainers().stream().allMatch(MessageListenerContainer::isRunning)
                        && parent.isRunning()
                ? "a consumer has stopped, probably because its producer was fenced"
                : null;
    }

    /** A consumer may not read its responses while its listener runs. */
    @Override
    protected boolean isDisconnected() {
        return traffic.isDisconnected(container.metrics().values()) && inFlight() == 0;
    }

    @Override
    protected void stop(Runnable whenStopped) {
        if (container instanceof ConcurrentMessageListenerContainer<?, ?> parent
                && parent.getContainers().stream().noneMatch(MessageListenerContainer::isRunning)) {
            // The parent never calls back if its last child has stopped and is still closing its consumer.
            parent.stop(false);
            awaitQuiet();
            whenStopped.run();
        } else {
            super.stop(whenStopped);
        }
    }

    @Override
    protected void holdBack() {
        container.setAutoStartup(false);
        ContainerProperties properties = container.getContainerProperties();
        properties.setStopImmediate(true);
        KafkaCommits.turnOffAutoCommit(properties);
        addGuard();
    }

    /** Before Spring Kafka 4.1, a proxy hides the failures of an asynchronous listener from its retries. */
    @Override
    public void guardListeners() {
        if (!repliesLater()) {
            addGuard();
        }
    }

    @Override
    public boolean redeliversToOthers() {
        return false;
    }

    private void addGuard() {
        ContainerProperties properties = container.getContainerProperties();
        Object listener = properties.getMessageListener();
        if (listener instanceof GenericMessageListener<?> && !isGuarded(listener)) {
            properties.setMessageListener(guarded(listener, proxy -> {
                if (listener instanceof Advised advised && properties.getAdviceChain().length > 0) {
                    // The container adds its interceptors to every proxy, so there must not be another proxy with them.
                    proxy.setTargetSource(advised.getTargetSource());
                    proxy.addAdvisors(advised.getAdvisors());
                }
                // The container configures the innermost listener. It asks each listener for the next one.
                DelegatingMessageListener<Object> next = () -> listener;
                proxy.addAdvice(new DelegatingIntroductionInterceptor(next));
            }));
        }
    }

    @Override
    protected void admit(@Nullable Object... arguments) {
        try {
            enter();
        } catch (NotHolderException refused) {
            if (LeaderContext.current().isWatched() && listeners().noneMatch(BatchMessageListener.class::isInstance)) {
                // The container is being adopted. The error handler has to commit the poll's earlier records, which
                // only a record listener has.
                throw refused;
            }
            throw new RefusedRecord(refused);
        }
    }

    /**
     * Ends the consumer without a commit. An exception would go to the application's error handler, which may skip the
     * record or send it elsewhere. Spring Kafka doesn't pass an {@link Error} to that handler.
     */
    private static final class RefusedRecord extends Error {
        private static final long serialVersionUID = 1L;

        RefusedRecord(NotHolderException refused) {
            super(refused.getMessage(), refused);
        }
    }
}
