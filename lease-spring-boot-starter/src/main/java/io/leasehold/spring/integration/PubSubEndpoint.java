package io.leasehold.spring.integration;

import com.google.api.core.ApiService.State;
import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.core.health.HealthTracker;
import com.google.cloud.spring.pubsub.core.health.HealthTrackerRegistry;
import com.google.cloud.spring.pubsub.integration.inbound.PubSubInboundChannelAdapter;
import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import com.google.cloud.spring.pubsub.support.GcpPubSubHeaders;
import com.google.pubsub.v1.ProjectSubscriptionName;
import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.spring.internal.LeaseRuntime;
import io.leasehold.spring.internal.ShutdownRenewals;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.messaging.Message;

/**
 * The inbound adapter of Google Cloud Pub/Sub. Its stop only closes the stream, and the client goes on delivering up to
 * 1,000 prefetched messages. These are nacked. The first reply to a message counts, so the adapter's later ack has no
 * effect.
 *
 * <p>Under a dead-letter policy, each nack uses up a delivery attempt, and there may be only five. A stop therefore
 * nacks first deliveries, and handles redelivered messages until its time runs out.
 */
final class PubSubEndpoint extends InboundEndpoint {
    private static final Logger LOG = LoggerFactory.getLogger(PubSubEndpoint.class);
    private static final String PREFETCH =
            "spring.cloud.gcp.pubsub.subscriber.flow-control.max-outstanding-element-count";
    private static final long DEFAULT_PREFETCH = 1000;

    private final EndpointGroup group;
    private final LeaseRuntime runtime;
    private final Duration shutdownTimeout;
    private final boolean seesSubscriber;
    private final PubSubEndpointProbe probe;
    private final AtomicLong finished = new AtomicLong();
    private final AtomicBoolean warned = new AtomicBoolean();

    /** When the current stop got its first prefetched message. */
    private final AtomicReference<@Nullable Long> stoppedAtNs = new AtomicReference<>();

    private volatile @Nullable Subscriber subscriber;
    private volatile ApplicationContext templates;

    PubSubEndpoint(AbstractEndpoint endpoint, EndpointGroup group, ApplicationContext context) {
        super(endpoint);
        this.group = group;
        this.runtime = LeaseRuntime.of(context);
        this.shutdownTimeout = ShutdownRenewals.phaseTimeout(context);
        this.templates = context;
        this.probe = new PubSubEndpointProbe(runtime, () -> PubSubEndpointProbe.factoriesOf(templates));
        PubSubInboundChannelAdapter adapter = (PubSubInboundChannelAdapter) endpoint;
        HealthTrackerRegistry existing = adapter.healthCheckEnabled()
                ? context.getBeanProvider(HealthTrackerRegistry.class).getIfUnique()
                : null;
        seesSubscriber = existing != null || !adapter.healthCheckEnabled();
        if (seesSubscriber) {
            adapter.setHealthTrackerRegistry(new SubscriberObserver(existing));
        }
    }

    /** Prefers a nack to an exception, after which the adapter would log the contents of the message. */
    @Override
    void giveBack(Message<?> message, RuntimeException refusal) {
        if (!nack(message)) {
            raise(refusal);
        }
    }

    /** A binder with an environment of its own has its own template. */
    @Override
    void bound(Origin origin) {
        templates = origin.binderContext();
    }

    @Override
    void beforeStart() {
        probe.reset();
        stoppedAtNs.set(null);
    }

    /** Warns before the first hand-over if there is a dead-letter policy and the prefetch wasn't lowered. */
    @Override
    void received(Message<?> message) {
        probe.reset();
        if (!warned.get() && attemptOf(message) > 0 && subscriber != null && prefetch() >= DEFAULT_PREFETCH) {
            warnOfPrefetch();
        }
    }

    @Override
    boolean tryGiveBackPrefetched(Message<?> message) {
        // The application's own stop may have stopped the consumers too.
        if (!group.isStopping()) {
            return nack(message);
        }
        stoppedAtNs.compareAndSet(null, runtime.nowNs());
        if (attemptOf(message) > 1 && hasTimeForMessage(group.followedLease())) {
            Long sinceNs = stoppedAtNs.get();
            if (sinceNs != null && Duration.ofNanos(runtime.nowNs() - sinceNs).compareTo(timeToFinish()) < 0) {
                finished.incrementAndGet();
                return false;
            }
            warnOfPrefetch();
        }
        return nack(message);
    }

    /** Whether the term has time for another message. A leader that can't renew has only the drain timeout left. */
    private static boolean hasTimeForMessage(LeaderLease lease) {
        Duration remaining = lease.current().map(Lease::remaining).orElse(Duration.ZERO);
        return remaining.compareTo(lease.settings().drainTimeout()) > 0;
    }

    @Override
    long finishedPrefetched() {
        return finished.get();
    }

    /** Leaves a third of the shorter limit for the running messages and the release. */
    private Duration timeToFinish() {
        Duration stepDownTimeout = group.followedLease().settings().stepDownTimeout();
        return Collections.min(List.of(shutdownTimeout, stepDownTimeout))
                .dividedBy(3)
                .multipliedBy(2);
    }

    private void warnOfPrefetch() {
        if (warned.compareAndSet(false, true)) {
            String limit = prefetch() == Long.MAX_VALUE ? "unlimited" : Long.toString(prefetch());
            LOG.warn(
                    "Listener {} has a subscription with a dead-letter topic, and {} is {}. Prefetched messages that a"
                            + " hand-over can't finish within {} s lose a delivery attempt, and can be dead-lettered"
                            + " unhandled. Lower that property to what the listener handles in a few seconds",
                    group.name(),
                    PREFETCH,
                    subscriber == null ? "unknown" : limit,
                    timeToFinish().toSeconds());
        }
    }

    private long prefetch() {
        Subscriber current = subscriber;
        Long limit = current == null ? null : current.getFlowControlSettings().getMaxOutstandingElementCount();
        return limit == null ? Long.MAX_VALUE : limit;
    }

    /** Zero if the subscription has no dead-letter policy. */
    private static int attemptOf(Message<?> message) {
        try {
            return GcpPubSubHeaders.getOriginalMessage(message)
                    .map(original -> Subscriber.getDeliveryAttempt(original.getPubsubMessage()))
                    .orElse(0);
        } catch (NumberFormatException e) {
            // The attempt is an attribute, which a publisher can set too.
            return 0;
        }
    }

    private static boolean nack(Message<?> message) {
        return GcpPubSubHeaders.getOriginalMessage(message)
                .map(BasicAcknowledgeablePubsubMessage::nack)
                .isPresent();
    }

    @Override
    @Nullable
    String warning(boolean isBinding) {
        return seesSubscriber
                ? null
                : "A failed subscription isn't noticed. Make the adapter's HealthTrackerRegistry the only bean of that type";
    }

    @Override
    @Nullable
    String failure() {
        Subscriber current = subscriber;
        return current != null && current.state() == State.FAILED
                ? "the subscription " + current.getSubscriptionNameString() + " has ended: "
                        + NestedExceptionUtils.getMostSpecificCause(current.failureCause())
                                .getMessage()
                : null;
    }

    @Override
    boolean isDisconnected(Duration ttl) {
        return probe.isDisconnected(ttl);
    }

    @Override
    boolean isFlushing() {
        Subscriber current = subscriber;
        return current != null && current.state() == State.STOPPING;
    }

    /** Captures the subscriber, which the adapter passes only to its health registry. */
    private final class SubscriberObserver implements HealthTrackerRegistry {
        private final @Nullable HealthTrackerRegistry delegate;

        SubscriberObserver(@Nullable HealthTrackerRegistry delegate) {
            this.delegate = delegate;
        }

        @Override
        public void addListener(Subscriber started) {
            subscriber = started;
            probe.setSubscription(started.getSubscriptionNameString());
            if (delegate != null) {
                delegate.addListener(started);
            }
        }

        @Override
        public @Nullable HealthTracker registerTracker(String subscription) {
            return delegate == null ? null : delegate.registerTracker(subscription);
        }

        @Override
        public @Nullable HealthTracker registerTracker(ProjectSubscriptionName subscription) {
            return delegate == null ? null : delegate.registerTracker(subscription);
        }

        @Override
        public boolean isTracked(ProjectSubscriptionName subscription) {
            return delegate != null && delegate.isTracked(subscription);
        }

        @Override
        public void processedMessage(ProjectSubscriptionName subscription) {
            if (delegate != null) {
                delegate.processedMessage(subscription);
            }
        }

        @Override
        public Collection<HealthTracker> healthTrackers() {
            return delegate == null ? List.of() : delegate.healthTrackers();
        }
    }
}
