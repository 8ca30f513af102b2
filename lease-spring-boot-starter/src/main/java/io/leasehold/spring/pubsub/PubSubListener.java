package io.leasehold.spring.pubsub;

import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import com.google.cloud.spring.pubsub.support.converter.PubSubMessageConversionException;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.NotHolderException;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.container.ContainerAdapter;
import io.leasehold.spring.internal.listener.Acknowledgements;
import io.leasehold.spring.internal.listener.LeaderContainer;
import io.leasehold.spring.internal.listener.MessageObserver;
import io.leasehold.spring.internal.listener.RetryingContainer;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.StarterSwitch;
import io.leasehold.spring.internal.work.LeaderContext;
import io.leasehold.spring.pubsub.internal.Subscription;
import io.leasehold.store.LeaseConfigurationException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.util.function.ThrowingConsumer;

/** The subscriber of a {@link PubSubListenerContainer}, and the guard in front of its handler. Thread-safe. */
sealed class PubSubListener extends ListenerContainer implements LeaderContainer, RetryingContainer
        permits BatchListener {
    /** The container's bean, its subscription, and the application's function. */
    record Owner(
            String name,
            SmartLifecycle container,
            ApplicationContext context,
            PubSubTemplate template,
            String subscription,
            Object handler) {}

    private enum Reply {
        ACK,
        NACK,
        /** The back-off nacks the message. */
        LATER
    }

    private final PubSubTemplate template;
    private final String subscriptionName;
    private final List<Runnable> checks;
    private final ThrowingConsumer<PubsubMessage> handler;
    private final ApplicationContext context;
    private final Subscription subscription;
    private final LeaseRuntime runtime;
    private final FailureLog log;

    private volatile boolean followsLease;
    private volatile boolean subscribed;

    /** Whether the leader is stopping the container, and waits for its messages. */
    private volatile boolean draining;

    // Both are null unless the container follows a lease. Each start has a new back-off.
    private volatile @Nullable HandlerBackOff backOff;
    private volatile @Nullable MessageObserver observer;

    private volatile KeyOrder order;
    private volatile KeyRetries retries;

    PubSubListener(Owner owner, Payloads<?> payloads, ThrowingConsumer<PubsubMessage> handler) {
        super(owner.name(), owner.container());
        this.template = owner.template();
        this.subscriptionName = owner.subscription();
        this.checks =
                List.of(payloads.check(), () -> HandlerCheck.check(owner.handler(), owner.name(), owner.context()));
        this.handler = handler;
        this.context = owner.context();
        this.runtime = LeaseRuntime.of(context);
        this.log = new FailureLog(owner.name(), runtime);
        this.order = new KeyOrder(runtime);
        this.retries = new KeyRetries(runtime);
        this.subscription = new Subscription(
                owner.name(),
                this::lease,
                context,
                () -> Stream.ofNullable(template.getSubscriberFactory()).toList());
    }

    boolean followsLease() {
        return followsLease;
    }

    boolean isSubscribed() {
        return subscribed;
    }

    /** Each throws a {@link LeaseConfigurationException}: if no mapper fits the payloads, or if the handler leaves its work undone. */
    List<Runnable> checks() {
        return checks;
    }

    synchronized void subscribe() {
        if (subscribed) {
            return;
        }
        requireLease();
        // No SetupCheck has run if the starter is turned off.
        checks.forEach(Runnable::run);
        subscription.beforeStart();
        order = new KeyOrder(runtime);
        retries = new KeyRetries(runtime);
        if (followsLease) {
            backOff = new HandlerBackOff(lease(), runtime, subscription::prefetch, order);
            observer = context.getBeanProvider(MessageObserver.class).getIfUnique();
        }
        // Set first, because a message can arrive before the template returns.
        subscribed = true;
        try {
            subscription.beforeSubscribe(subscriptionName, batchSize(), followsLease ? this::addSubscriber : null);
            addSubscriber();
        } catch (RuntimeException | Error e) {
            subscribed = false;
            throw e;
        }
    }

    int batchSize() {
        return 1;
    }

    private void addSubscriber() {
        Subscriber added = template.subscribe(subscriptionName, this::receive);
        // A test's mock of the template may return null.
        if (added != null) {
            subscription.started(added);
        }
    }

    private void requireLease() {
        if (!followsLease && StarterSwitch.isOn(context.getEnvironment())) {
            throw new LeaseConfigurationException(
                    "The PubSubListenerContainer '" + name()
                            + "' follows no lease, so it would receive messages on every instance.",
                    "Declare it with @Bean in the application context that has the lease, and let the starter start it. A lease with"
                            + " partitions has no leader: add one without partitions under lease.leases.");
        }
    }

    synchronized void unsubscribe() {
        subscribed = false;
        subscription.stop();
        HandlerBackOff current = backOff;
        if (current != null) {
            current.close();
        }
        retries.close();
        log.flush();
    }

    void unsubscribe(Runnable whenStopped) {
        unsubscribe();
        Runnable finish = () -> {
            awaitAcknowledgements();
            whenStopped.run();
        };
        if (!runtime.tryRun(finish)) {
            finish.run();
        }
    }

    private void awaitAcknowledgements() {
        Acknowledgements.awaitSent(
                name(), this::awaitQuiet, subscription::isFlushing, subscription::finishedPrefetched);
    }

    @Override
    protected void holdBack() {
        if (!followsLease) {
            subscription.warmUpOnStandby(context, subscriptionName);
        }
        followsLease = true;
    }

    @Override
    protected void stop(Runnable whenStopped) {
        draining = true;
        try {
            unsubscribe();
            awaitAcknowledgements();
        } finally {
            draining = false;
        }
        whenStopped.run();
    }

    @Override
    protected synchronized @Nullable String failure() {
        return subscribed ? subscription.failure() : null;
    }

    @Override
    protected boolean isDisconnected() {
        return subscription.isDisconnected(lease().settings().ttl());
    }

    @Override
    public @Nullable String handlerFailure() {
        HandlerBackOff current = backOff;
        return current == null ? null : current.poll();
    }

    private void receive(BasicAcknowledgeablePubsubMessage delivery) {
        if (followsLease) {
            subscription.received(delivery.getPubsubMessage());
        }
        order.received(delivery.getPubsubMessage());
        dispatch(delivery);
    }

    /** Called on a thread of Google's client. */
    void dispatch(BasicAcknowledgeablePubsubMessage delivery) {
        handleAlone(delivery);
    }

    public final boolean accepts(BasicAcknowledgeablePubsubMessage delivery) {
        return subscribed || (draining && !backsOff() && subscription.handlesDuringStop(delivery.getPubsubMessage()));
    }

    public final void handleAlone(BasicAcknowledgeablePubsubMessage delivery) {
        if (!keptBehind(delivery, Set.of())) {
            handleAndReply(delivery);
        }
    }

    private void handleAndReply(BasicAcknowledgeablePubsubMessage delivery) {
        Reply reply = Reply.NACK;
        try {
            if (accepts(delivery)) {
                reply = handle(delivery);
            }
        } catch (NotHolderException refused) {
            // The guard has logged and counted it.
        } finally {
            if (reply != Reply.LATER) {
                Future<Void> unused = reply == Reply.ACK ? delivery.ack() : delivery.nack();
            }
        }
    }

    /**
     * Nacks the message if it would overtake a failed one of its ordering key, and tells whether it has. The server doesn't send a
     * message again while the back-off holds it, so that one is first nacked or retried here.
     *
     * @param ahead the ids of the messages that come before it in the same call
     */
    final boolean keptBehind(BasicAcknowledgeablePubsubMessage delivery, Set<String> ahead) {
        HandlerBackOff current = backOff;
        KeyOrder keys = order;
        PubsubMessage message = delivery.getPubsubMessage();
        String first = keys.queue(message);
        if (first == null) {
            return false;
        }
        boolean retried = keys.follows(message, ahead);
        BasicAcknowledgeablePubsubMessage held = current == null || retried ? null : current.take(first);
        if (held != null && keys.hasFailedOnce(held.getPubsubMessage())) {
            Future<Void> unused = held.nack();
        } else if (held != null) {
            handleAndReply(held);
            retried = true;
        }
        if (!keys.hasToWait(message, ahead, retried)) {
            return false;
        }
        Future<Void> unused = delivery.nack();
        return true;
    }

    final KeyOrder order() {
        return order;
    }

    /** Without a lease, a stop handles no prefetched messages, so it needs no time for them. */
    final boolean stopCanWaitFor(Duration call, PubsubMessage message) {
        return !followsLease || subscription.stopCanWaitFor(call, message);
    }

    private boolean backsOff() {
        HandlerBackOff current = backOff;
        return current != null && current.isActive();
    }

    private Reply handle(BasicAcknowledgeablePubsubMessage delivery) {
        PubsubMessage message = delivery.getPubsubMessage();
        HandlerBackOff current = backOff;
        KeyOrder keys = order;
        KeyRetries pauses = retries;
        long begunNs = runtime.nowNs();
        Throwable failure = tryOnce(message);
        long failedNs = failure == null ? 0 : runtime.nowNs();
        // A malformed message fails on every instance, so it must neither delay others nor move the lease.
        while (failure != null && !(failure instanceof PubSubMessageConversionException)) {
            if (!keys.failsForTheFirstTime(message)
                    || !pauses.awaitRetry(message.getOrderingKey(), begunNs, failedNs)) {
                if (current == null || !current.failed(delivery, failure)) {
                    keys.failed(message, false);
                    return Reply.NACK;
                }
                keys.failed(message, true);
                subscription.holds(current.held());
                return Reply.LATER;
            }
            failure = tryOnce(message);
        }
        keys.settled(message, failure == null);
        return failure == null ? Reply.ACK : Reply.NACK;
    }

    /** Returns the failure, or null. Catches errors too, because Google's client would drop them without a log line. */
    private @Nullable Throwable tryOnce(PubsubMessage message) {
        enter();
        try {
            callHandler(1, message.getAttributesMap(), () -> handler.acceptWithException(message));
            return null;
        } catch (Throwable failure) {
            refuseIfTermEnded(failure);
            ContainerAdapter.countsOf(this).countFailed();
            failedAlone(message.getMessageId(), failure);
            return failure;
        } finally {
            leave();
        }
    }

    /** Called for a message that has failed in a call of its own, before it is nacked. */
    void failedAlone(String id, Throwable failure) {
        log.add(id, failure);
    }

    /** Observes a call that the guard has admitted, and records its success. */
    final void callHandler(int messages, Map<String, String> attributes, MessageObserver.Handling call)
            throws Exception {
        HandlerBackOff current = backOff;
        boolean afterFailures = current != null && current.hasFailures();
        MessageObserver observing = observer;
        Consumer<Boolean> endCall = subscription.beginCall(messages);
        boolean succeeded = false;
        try {
            if (observing == null) {
                call.run();
            } else {
                observing.observe(lease().settings().name(), name(), attributes, call);
            }
            succeeded = true;
        } finally {
            endCall.accept(succeeded);
        }
        LeaderContext.current().requireComplete();
        ContainerAdapter.countsOf(this).countHandled(messages);
        if (current != null) {
            current.succeeded(afterFailures);
        }
    }

    final FailureLog log() {
        return log;
    }
}
