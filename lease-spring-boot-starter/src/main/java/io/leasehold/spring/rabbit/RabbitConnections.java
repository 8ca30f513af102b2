package io.leasehold.spring.rabbit;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.DefaultConsumer;
import io.leasehold.spring.internal.listener.ContainerConnections;
import io.leasehold.spring.internal.listener.EndpointStop;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.ShutdownRenewals;
import java.lang.ref.WeakReference;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.amqp.event.AmqpEvent;
import org.springframework.amqp.rabbit.connection.ChannelProxy;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.AsyncConsumerStartedEvent;
import org.springframework.amqp.rabbit.listener.ListenerContainerConsumerFailedEvent;
import org.springframework.amqp.rabbit.listener.ListenerContainerConsumerTerminatedEvent;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;

/**
 * A container is disconnected if none of its consumers has an open channel. A simple container counts those consumers.
 * A direct one shows its consumers only in events. Thread-safe.
 */
final class RabbitConnections implements ContainerConnections, ApplicationListener<AmqpEvent> {
    private final Map<AbstractMessageListenerContainer, Consumers> containers = new WeakHashMap<>();
    private final RabbitQueues queues;

    RabbitConnections(RabbitQueues queues) {
        this.queues = queues;
    }

    RabbitQueues queues() {
        return queues;
    }

    @Override
    public synchronized void onApplicationEvent(AmqpEvent event) {
        if (event.getSource() instanceof AbstractMessageListenerContainer container) {
            containers.computeIfAbsent(container, added -> new Consumers()).update(event);
        }
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    /** The name of a binding's queue includes its group. */
    @Override
    public synchronized Stream<?> reading(Set<String> queues, @Nullable String group) {
        return List.copyOf(containers.keySet()).stream()
                .filter(container -> Stream.of(container.getQueueNames()).anyMatch(queues::contains));
    }

    @Override
    public boolean isRunningContainer(Object candidate) {
        return candidate instanceof AbstractMessageListenerContainer container && container.isActive();
    }

    @Override
    public synchronized boolean isDisconnected(Object candidate) {
        if (!(candidate instanceof AbstractMessageListenerContainer container)
                || container.getQueueNames().length == 0) {
            return false;
        }
        if (container instanceof SimpleMessageListenerContainer simple) {
            return simple.getActiveConsumerCount() == 0;
        }
        Consumers consumers = containers.get(container);
        return consumers != null && consumers.areLost();
    }

    @Override
    public EndpointStop stopOf(Object container, ApplicationContext context) {
        return new RabbitStop(
                (AbstractMessageListenerContainer) container,
                this,
                ShutdownRenewals.phaseTimeout(context),
                LeaseRuntime.of(context));
    }

    /** Empty unless it is a direct container. Can include consumers that have ended. */
    synchronized List<DirectConsumer> consumersOf(AbstractMessageListenerContainer container) {
        return Stream.ofNullable(containers.get(container))
                .flatMap(consumers -> consumers.started.entrySet().stream())
                .map(each -> new DirectConsumer(each.getKey(), each.getValue().get()))
                .toList();
    }

    /** A stopping container waits until the broker confirms each consumer's cancellation, even on a closed channel. */
    record DirectConsumer(
            DefaultConsumer consumer, @Nullable Channel channel) {
        boolean isOpen() {
            return channel != null && channel.isOpen();
        }

        void end() {
            consumer.handleCancelOk(consumer.getConsumerTag());
        }

        void endIfClosed() {
            if (!isOpen()) {
                end();
            }
        }

        void endWhenLost() {
            if (channel != null) {
                channel.addShutdownListener(cause -> {
                    // A consumer that ends normally closes its own channel.
                    if (cause.isHardError() || !cause.isInitiatedByApplication()) {
                        endIfClosed();
                    }
                });
            }
            endIfClosed();
        }
    }

    private static final class Consumers {
        /**
         * The channel on which each consumer began. Its own channel is a proxy, which any call can open again. Weak,
         * because both refer to the container.
         */
        private final Map<DefaultConsumer, WeakReference<Channel>> started = new WeakHashMap<>();

        /** Without a failure, the application has removed the consumers. */
        private boolean failed;

        void update(AmqpEvent event) {
            if (event instanceof AsyncConsumerStartedEvent start
                    && start.getConsumer() instanceof DefaultConsumer consumer) {
                Channel channel = consumer.getChannel();
                started.put(
                        consumer,
                        new WeakReference<>(
                                channel instanceof ChannelProxy proxy ? proxy.getTargetChannel() : channel));
                failed = false;
            } else if (event instanceof ListenerContainerConsumerFailedEvent
                    || event instanceof ListenerContainerConsumerTerminatedEvent) {
                failed = true;
            }
        }

        boolean areLost() {
            return failed
                    && started.keySet().stream()
                            .noneMatch(consumer -> consumer.getChannel().isOpen());
        }
    }
}
