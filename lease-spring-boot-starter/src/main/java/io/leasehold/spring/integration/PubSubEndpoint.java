package io.leasehold.spring.integration;

import com.google.api.core.ApiService.State;
import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.core.health.HealthTracker;
import com.google.cloud.spring.pubsub.core.health.HealthTrackerRegistry;
import com.google.cloud.spring.pubsub.integration.inbound.PubSubInboundChannelAdapter;
import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import com.google.cloud.spring.pubsub.support.GcpPubSubHeaders;
import com.google.pubsub.v1.ProjectSubscriptionName;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.messaging.Message;

/**
 * The inbound adapter of Google Cloud Pub/Sub. Its stop only closes the stream, and the client goes on delivering up to 1,000
 * prefetched messages. These are nacked. The first reply to a message counts, so the adapter's later ack has no effect.
 */
final class PubSubEndpoint extends InboundEndpoint {
    private final boolean seesSubscriber;
    private volatile @Nullable Subscriber subscriber;

    PubSubEndpoint(AbstractEndpoint endpoint, BeanFactory beans) {
        super(endpoint);
        PubSubInboundChannelAdapter adapter = (PubSubInboundChannelAdapter) endpoint;
        HealthTrackerRegistry existing = adapter.healthCheckEnabled()
                ? beans.getBeanProvider(HealthTrackerRegistry.class).getIfUnique()
                : null;
        seesSubscriber = existing != null || !adapter.healthCheckEnabled();
        if (seesSubscriber) {
            adapter.setHealthTrackerRegistry(new SubscriberObserver(existing));
        }
    }

    /** Throws nothing: the adapter would log the contents of the message. */
    @Override
    void giveBack(Message<?> message, RuntimeException refusal) {
        if (!givesBackPrefetched(message)) {
            raise(refusal);
        }
    }

    @Override
    boolean givesBackPrefetched(Message<?> message) {
        return GcpPubSubHeaders.getOriginalMessage(message)
                .map(BasicAcknowledgeablePubsubMessage::nack)
                .isPresent();
    }

    @Override
    @Nullable
    String advice(boolean isBinding) {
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
    boolean isFlushing() {
        Subscriber current = subscriber;
        return current != null && current.state() == State.STOPPING;
    }

    /** The adapter shows its subscriber only to its health registry. */
    private final class SubscriberObserver implements HealthTrackerRegistry {
        private final @Nullable HealthTrackerRegistry next;

        SubscriberObserver(@Nullable HealthTrackerRegistry next) {
            this.next = next;
        }

        @Override
        public void addListener(Subscriber started) {
            subscriber = started;
            if (next != null) {
                next.addListener(started);
            }
        }

        @Override
        public @Nullable HealthTracker registerTracker(String subscription) {
            return next == null ? null : next.registerTracker(subscription);
        }

        @Override
        public @Nullable HealthTracker registerTracker(ProjectSubscriptionName subscription) {
            return next == null ? null : next.registerTracker(subscription);
        }

        @Override
        public boolean isTracked(ProjectSubscriptionName subscription) {
            return next != null && next.isTracked(subscription);
        }

        @Override
        public void processedMessage(ProjectSubscriptionName subscription) {
            if (next != null) {
                next.processedMessage(subscription);
            }
        }

        @Override
        public Collection<HealthTracker> healthTrackers() {
            return next == null ? List.of() : next.healthTrackers();
        }
    }
}
