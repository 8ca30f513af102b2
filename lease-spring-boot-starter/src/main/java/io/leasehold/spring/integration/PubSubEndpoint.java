package io.leasehold.spring.integration;

import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.core.health.HealthTracker;
import com.google.cloud.spring.pubsub.core.health.HealthTrackerRegistry;
import com.google.cloud.spring.pubsub.integration.AckMode;
import com.google.cloud.spring.pubsub.integration.inbound.PubSubInboundChannelAdapter;
import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import com.google.cloud.spring.pubsub.support.GcpPubSubHeaders;
import com.google.pubsub.v1.ProjectSubscriptionName;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.spring.pubsub.internal.Subscription;
import io.leasehold.spring.pubsub.internal.SubscriptionProbe;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageChannel;
import org.springframework.util.ReflectionUtils;

/**
 * The inbound adapter of Google Cloud Pub/Sub, under the rules of {@link Subscription}. The first reply to a message counts, so the
 * adapter's ack has no effect after a nack from this class.
 */
final class PubSubEndpoint extends InboundEndpoint {
    private final PubSubInboundChannelAdapter adapter;
    private final EndpointGroup group;
    private final boolean seesSubscriber;
    private final Subscription subscription;
    private final @Nullable Runnable subscribeAgain;

    /** The failed messages that the mode {@code AUTO_ACK} has left without a reply. They count towards the prefetch limit. */
    private final AtomicInteger unanswered = new AtomicInteger();

    private volatile ApplicationContext templates;

    PubSubEndpoint(AbstractEndpoint endpoint, EndpointGroup group, ApplicationContext context) {
        super(endpoint);
        this.group = group;
        this.templates = context;
        this.subscription = new Subscription(
                group.name(), group::followedLease, context, () -> SubscriptionProbe.factoriesOf(templates));
        subscription.warmUpOnStandby(context, SubscriptionProbe.ANY_SUBSCRIPTION);
        this.adapter = (PubSubInboundChannelAdapter) endpoint;
        subscribeAgain = subscribeAgain();
        HealthTrackerRegistry existing = adapter.healthCheckEnabled()
                ? context.getBeanProvider(HealthTrackerRegistry.class).getIfUnique()
                : null;
        seesSubscriber = existing != null || !adapter.healthCheckEnabled();
        if (seesSubscriber) {
            adapter.setHealthTrackerRegistry(new SubscriberObserver(existing));
        }
    }

    /** The adapter's own start only subscribes. That of a subclass may do more, and so can't be repeated. */
    private @Nullable Runnable subscribeAgain() {
        Method start = ReflectionUtils.findMethod(adapter.getClass(), "doStart");
        return start != null
                        && start.getDeclaringClass() == PubSubInboundChannelAdapter.class
                        && start.trySetAccessible()
                ? () -> subscribeWith(start)
                : null;
    }

    private void subscribeWith(Method start) {
        ReflectionUtils.invokeMethod(start, adapter);
        // A concurrent stop may have seen only the former subscriber.
        if (!adapter.isActive()) {
            subscription.stop();
        }
    }

    @Override
    boolean send(MessageChannel channel, Message<?> message, long timeout) {
        Consumer<Boolean> endCall = subscription.beginCall(1);
        boolean sent = false;
        try {
            sent = super.send(channel, message, timeout);
            return sent;
        } catch (RuntimeException e) {
            if (adapter.getAckMode() == AckMode.AUTO_ACK) {
                subscription.holds(unanswered.incrementAndGet());
            }
            throw e;
        } finally {
            endCall.accept(sent);
            if (adapter.getAckMode() == AckMode.MANUAL) {
                subscription.growIfIdle();
            }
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
        unanswered.set(0);
        subscription.beforeStart();
    }

    @Override
    void received(Message<?> message) {
        subscription.received(originalOf(message));
    }

    @Override
    boolean tryGiveBackPrefetched(Message<?> message) {
        // The application's own stop may have stopped the consumers too.
        boolean handles = group.isStopping() && subscription.handlesDuringStop(originalOf(message));
        return !handles && nack(message);
    }

    @Override
    long finishedPrefetched() {
        return subscription.finishedPrefetched();
    }

    private static PubsubMessage originalOf(Message<?> message) {
        return GcpPubSubHeaders.getOriginalMessage(message)
                .map(BasicAcknowledgeablePubsubMessage::getPubsubMessage)
                .orElse(PubsubMessage.getDefaultInstance());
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
                : "Leasehold can't detect a failure of its subscription, or close several streams at once. Make the adapter's HealthTrackerRegistry the only bean of that type";
    }

    @Override
    @Nullable
    String failure() {
        return subscription.failure();
    }

    @Override
    boolean isDisconnected(Duration ttl) {
        return subscription.isDisconnected(ttl);
    }

    @Override
    boolean isFlushing() {
        return subscription.isFlushing();
    }

    /** The adapter calls its health registry just before it subscribes, and passes the subscriber only to it. */
    private final class SubscriberObserver implements HealthTrackerRegistry {
        private final @Nullable HealthTrackerRegistry delegate;

        SubscriberObserver(@Nullable HealthTrackerRegistry delegate) {
            this.delegate = delegate;
        }

        @Override
        public void addListener(Subscriber started) {
            subscription.started(started);
            if (delegate != null) {
                delegate.addListener(started);
            }
        }

        @Override
        public @Nullable HealthTracker registerTracker(String name) {
            subscription.beforeSubscribe(name, 1, subscribeAgain);
            return delegate == null ? null : delegate.registerTracker(name);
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
