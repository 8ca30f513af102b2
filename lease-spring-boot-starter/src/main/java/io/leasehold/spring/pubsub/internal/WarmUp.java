package io.leasehold.spring.pubsub.internal;

import com.google.cloud.pubsub.v1.MessageReceiver;
import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.support.SubscriberFactory;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.pubsub.v1.PubsubMessage;
import com.google.pubsub.v1.ReceivedMessage;
import com.google.pubsub.v1.StreamingPullResponse;
import io.leasehold.LeaderLease;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.TestDetection;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextRefreshedEvent;

/**
 * Loads Google's client on a standby, which would otherwise take most of its first hand-over. It runs once, in the
 * background, and not in an application's tests. It opens no stream, and ignores failures.
 */
final class WarmUp implements ApplicationListener<ContextRefreshedEvent> {
    private static final Logger LOG = LoggerFactory.getLogger(WarmUp.class);

    private final ConfigurableApplicationContext context;
    private final Supplier<LeaderLease> lease;
    private final Supplier<List<SubscriberFactory>> factories;
    private final String subscription;

    private WarmUp(
            ConfigurableApplicationContext context,
            Supplier<LeaderLease> lease,
            Supplier<List<SubscriberFactory>> factories,
            String subscription) {
        this.context = context;
        this.lease = lease;
        this.factories = factories;
        this.subscription = subscription;
    }

    /** Warms up after the context's start, unless this instance then leads. The name selects the endpoint. */
    static void onStandby(
            ApplicationContext context,
            Supplier<LeaderLease> lease,
            Supplier<List<SubscriberFactory>> factories,
            String subscription) {
        if (context instanceof ConfigurableApplicationContext configurable
                && TestDetection.isProduction(configurable.getBeanFactory())) {
            configurable.addApplicationListener(new WarmUp(configurable, lease, factories, subscription));
        }
    }

    @Override
    public void onApplicationEvent(ContextRefreshedEvent event) {
        if (!context.equals(event.getApplicationContext())) {
            return;
        }
        context.removeApplicationListener(this);
        try {
            if (!lease.get().isHeld()) {
                factories.get().stream()
                        .findFirst()
                        .ifPresent(factory -> LeaseRuntime.of(context).tryRun(() -> run(factory)));
            }
        } catch (RuntimeException e) {
            LOG.debug("Can't begin to warm up the client of the subscription {}", subscription, e);
        }
    }

    private void run(SubscriberFactory factory) {
        try {
            // A subscriber has no thread and no connection until it starts.
            Subscriber unused = factory.createSubscriber(subscription, (MessageReceiver) (message, reply) -> {});
            parseMessage();
            SubscriptionProbe.askOnce(factory, subscription);
        } catch (InvalidProtocolBufferException | RuntimeException | LinkageError e) {
            LOG.debug("Can't warm up the client of the subscription {}", subscription, e);
        }
    }

    private static void parseMessage() throws InvalidProtocolBufferException {
        StreamingPullResponse response = StreamingPullResponse.newBuilder()
                .addReceivedMessages(ReceivedMessage.newBuilder()
                        .setMessage(PubsubMessage.newBuilder().putAttributes("key", "value")))
                .build();
        StreamingPullResponse unused = StreamingPullResponse.parseFrom(response.toByteString());
    }
}
