package io.leasehold.spring.pubsub.internal;

import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.support.SubscriberFactory;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.ShutdownRenewals;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;

/**
 * The rules for a streaming subscription that follows a lease. The listener container and Spring Integration's adapter share them.
 * Thread-safe.
 *
 * <p>A stop only closes the streams, and Google's client goes on delivering the {@link Prefetch prefetched} messages. These are nacked. Under
 * a dead-letter policy, each nack uses up a delivery attempt, and there may be only five. A stop therefore nacks first deliveries,
 * and handles redelivered messages until its time runs out, unless the server can't be reached.
 */
public final class Subscription {
    private static final Logger LOG = LoggerFactory.getLogger(Subscription.class);
    private static final String PREFETCH =
            "spring.cloud.gcp.pubsub.subscriber.flow-control.max-outstanding-element-count";
    public static final long DEFAULT_PREFETCH = 1000;

    private static final Duration IDLE = Duration.ofSeconds(2);

    /** The lowest limit that a dead-letter policy can have. A message doesn't show the actual one. */
    private static final int FEWEST_ATTEMPTS = 5;

    private final String listener;
    private final Supplier<LeaderLease> lease;
    private final LeaseRuntime runtime;
    private final Duration shutdownTimeout;
    private final Supplier<List<SubscriberFactory>> factories;
    private final SubscriptionProbe probe;
    private final AtomicLong finished = new AtomicLong();
    private final AtomicBoolean warned = new AtomicBoolean();

    /** When the current stop got its first prefetched message. */
    private final AtomicReference<@Nullable Long> stoppedAtNs = new AtomicReference<>();

    private volatile Subscribers subscribers;
    private volatile StoredLimit stored;

    /** @param factories those that may have created the subscriber, for its limits and the {@link SubscriptionProbe} */
    public Subscription(
            String listener,
            Supplier<LeaderLease> lease,
            ApplicationContext context,
            Supplier<List<SubscriberFactory>> factories) {
        this.listener = listener;
        this.lease = lease;
        this.runtime = LeaseRuntime.of(context);
        this.shutdownTimeout = ShutdownRenewals.phaseTimeout(context);
        this.factories = factories;
        this.probe = new SubscriptionProbe(runtime, factories);
        this.subscribers = new Subscribers("", List.of(), fixedLimit(), () -> {});
        this.stored = new StoredLimit("", lease, runtime);
        SubscriberStreams.OF_CLIENT.requireIfSeveral(listener, context.getEnvironment());
    }

    /** To be called once, when the listener begins to follow a lease. */
    public void warmUpOnStandby(ApplicationContext context, String name) {
        WarmUp.onStandby(context, lease, factories, name);
    }

    public void beforeStart() {
        probe.reset();
        stoppedAtNs.set(null);
    }

    /**
     * To be called on the thread that then creates a subscriber, and passes it to {@link #started}.
     *
     * @param batchSize the most messages in one call of the handler
     * @param subscribeAgain does both for a further subscriber; null if the {@link Prefetch} limit is fixed
     */
    public void beforeSubscribe(String name, int batchSize, @Nullable Runnable subscribeAgain) {
        if (subscribers.retire()) {
            stored = stored.isOf(name) ? stored : new StoredLimit(name, lease, runtime);
            Prefetch prefetch = subscribeAgain == null
                    ? fixedLimit()
                    : new Prefetch(runtime::nowNs, stored, affordableTime(), batchSize);
            subscribers = new Subscribers(
                    name, factories.get(), prefetch, Objects.requireNonNullElse(subscribeAgain, () -> {}));
            subscribers.limitNext();
        }
    }

    private Prefetch fixedLimit() {
        return new Prefetch(runtime::nowNs, null, Duration.ZERO, 1);
    }

    /** Stopping any subscriber of a start stops all of them. */
    public void started(Subscriber started) {
        SubscriberStreams.OF_CLIENT.closeTogether(started, runtime);
        probe.setSubscription(started.getSubscriptionNameString());
        subscribers.started(started);
    }

    /** Closes the streams, also those of a subscriber that is just being created. */
    public void stop() {
        subscribers.stop();
    }

    /** Warns before the first hand-over if there is a dead-letter policy, and a fixed limit that is high. */
    public void received(PubsubMessage message) {
        probe.messageReceived();
        boolean hasAttempt = attemptOf(message) > 0;
        subscribers.measure(prefetch ->
                prefetch.received(hasAttempt, !message.getOrderingKey().isEmpty()));
        if (hasAttempt
                && !warned.get()
                && !subscribers.hasAutomaticLimit()
                && subscribers.limit() != null
                && prefetch() >= DEFAULT_PREFETCH) {
            warnOfPrefetch();
        }
    }

    /** Begins to measure a call of the handler. When the call ends, pass true to the result if it has succeeded. */
    public Consumer<Boolean> beginCall(int messages) {
        Subscribers current = subscribers;
        current.measure(prefetch -> prefetch.begun(messages));
        return succeeded -> current.measure(prefetch -> prefetch.ended(messages, succeeded));
    }

    /** To be called after a call that may have kept its message without a reply. Such messages could fill a small limit. */
    public void growIfIdle() {
        Subscribers current = subscribers;
        current.measure(growing -> {
            Future<?> unused =
                    runtime.runAfter(IDLE.toNanos(), () -> current.measure(prefetch -> prefetch.growIfIdleFor(IDLE)));
        });
    }

    /** So many failed messages have no reply yet. */
    public void holds(int messages) {
        subscribers.measure(prefetch -> prefetch.failed(messages));
    }

    /** Decides on a prefetched message that arrives while the leader stops the listener. False if it is to be nacked. */
    public boolean handlesDuringStop(PubsubMessage message) {
        stoppedAtNs.compareAndSet(null, runtime.nowNs());
        if (attemptOf(message) > 1 && !probe.isUnanswered() && hasTimeForMessage(lease.get())) {
            Long sinceNs = stoppedAtNs.get();
            if (sinceNs != null && Duration.ofNanos(runtime.nowNs() - sinceNs).compareTo(timeToFinish()) < 0) {
                finished.incrementAndGet();
                return true;
            }
            warnOfPrefetch();
        }
        return false;
    }

    /** Whether a stop could wait for a call of this length, and keep most of its time for the messages that it has to handle. */
    public boolean stopCanWaitFor(Duration call, PubsubMessage message) {
        boolean hasDeadLetterPolicy = attemptOf(message) > 0;
        return !hasDeadLetterPolicy || call.compareTo(affordableTime()) <= 0;
    }

    /** What one call, or the prefetched messages, may take of a stop's time. By default, that is five seconds. */
    private Duration affordableTime() {
        return timeToFinish().dividedBy(4);
    }

    /** Whether the term has time for another message. A leader that can't renew has only the drain timeout left. */
    private static boolean hasTimeForMessage(LeaderLease lease) {
        Duration remaining = lease.current().map(Lease::remaining).orElse(Duration.ZERO);
        return remaining.compareTo(lease.settings().drainTimeout()) > 0;
    }

    /** A count that grows whenever a stop accepts a prefetched message. */
    public long finishedPrefetched() {
        return finished.get();
    }

    /** Leaves a third of the shorter limit for the running messages and the release. */
    private Duration timeToFinish() {
        Duration stepDownTimeout = lease.get().settings().stepDownTimeout();
        return Collections.min(List.of(shutdownTimeout, stepDownTimeout))
                .dividedBy(3)
                .multipliedBy(2);
    }

    private void warnOfPrefetch() {
        // An automatic limit is lower on the next leader.
        if (!subscribers.hasAutomaticLimit() && warned.compareAndSet(false, true)) {
            LOG.warn(
                    "Listener {} has a subscription with a dead-letter topic, and a fixed prefetch limit: {} is {}."
                            + " Prefetched messages that a hand-over or a pause can't finish within {} s can be"
                            + " dead-lettered unhandled. Lower that limit, or the subscription's own, to what the listener"
                            + " handles in a few seconds, divided by parallel-pull-count",
                    listener,
                    PREFETCH,
                    prefetch() == Long.MAX_VALUE ? "unlimited" : Long.toString(prefetch()),
                    timeToFinish().toSeconds());
        }
    }

    /** How many messages the client holds at most, once an automatic limit has grown. */
    public long prefetch() {
        return Objects.requireNonNullElse(subscribers.limit(), Long.MAX_VALUE);
    }

    /** Whether a nack could send the message to the dead-letter topic. */
    public static boolean mayBeLastAttempt(PubsubMessage message) {
        return attemptOf(message) >= FEWEST_ATTEMPTS;
    }

    /** Zero if the subscription has no dead-letter policy. */
    public static int attemptOf(PubsubMessage message) {
        try {
            return Objects.requireNonNullElse(Subscriber.getDeliveryAttempt(message), 0);
        } catch (NumberFormatException e) {
            // The attempt is an attribute, which a publisher can set too.
            return 0;
        }
    }

    /** Why the server has ended the subscription, or null. */
    public @Nullable String failure() {
        return subscribers.failure();
    }

    public boolean isDisconnected(Duration ttl) {
        return probe.isDisconnected(ttl);
    }

    /** Whether the stopped subscriber still has acknowledgements to send, and may reach the server. */
    public boolean isFlushing() {
        return subscribers.isStopping() && !probe.isUnanswered();
    }
}
