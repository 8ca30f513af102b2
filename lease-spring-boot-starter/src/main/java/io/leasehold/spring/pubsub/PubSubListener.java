package io.leasehold.spring.pubsub;

import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.NotHolderException;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.listener.Acknowledgements;
import io.leasehold.spring.internal.listener.LeaderContainer;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.StarterSwitch;
import io.leasehold.spring.internal.work.LeaderContext;
import io.leasehold.spring.pubsub.internal.Subscription;
import io.leasehold.store.LeaseConfigurationException;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.util.function.ThrowingConsumer;

/** The subscriber of a {@link PubSubListenerContainer}, and the guard in front of its handler. Thread-safe. */
final class PubSubListener extends ListenerContainer implements LeaderContainer {
    // Applications configure this logger by the name of the public type.
    private static final Logger LOG = LoggerFactory.getLogger("io.leasehold.spring.pubsub.PubSubListenerContainer");

    private final PubSubTemplate template;
    private final String subscriptionName;
    private final ThrowingConsumer<PubsubMessage> handler;
    private final ApplicationContext context;
    private final Subscription subscription;

    private volatile boolean followsLease;
    private volatile boolean subscribed;

    /** Whether the leader is stopping the container, and waits for its messages. */
    private volatile boolean draining;

    private @Nullable Subscriber subscriber;

    PubSubListener(
            String name,
            SmartLifecycle container,
            PubSubTemplate template,
            String subscriptionName,
            ThrowingConsumer<PubsubMessage> handler,
            ApplicationContext context) {
        super(name, container);
        this.template = template;
        this.subscriptionName = subscriptionName;
        this.handler = handler;
        this.context = context;
        this.subscription = new Subscription(
                name,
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

    synchronized void subscribe() {
        if (subscribed) {
            return;
        }
        requireLease();
        subscription.beforeStart();
        // Set first, because a message can arrive before the template returns.
        subscribed = true;
        try {
            subscriber = template.subscribe(subscriptionName, this::receive);
        } catch (RuntimeException | Error e) {
            subscribed = false;
            throw e;
        }
        // A test's mock of the template may return null.
        if (subscriber != null) {
            subscription.started(subscriber);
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
        if (subscriber != null) {
            subscriber.stopAsync();
            subscriber = null;
        }
    }

    void unsubscribe(Runnable whenStopped) {
        unsubscribe();
        Runnable finish = () -> {
            awaitAcknowledgements();
            whenStopped.run();
        };
        if (!LeaseRuntime.of(context).tryRun(finish)) {
            finish.run();
        }
    }

    private void awaitAcknowledgements() {
        Acknowledgements.awaitSent(
                name(), this::awaitQuiet, subscription::isFlushing, subscription::finishedPrefetched);
    }

    @Override
    protected void holdBack() {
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

    private void receive(BasicAcknowledgeablePubsubMessage delivery) {
        PubsubMessage message = delivery.getPubsubMessage();
        boolean handled = false;
        try {
            if (followsLease) {
                subscription.received(message);
            }
            handled = (subscribed || (draining && subscription.handlesDuringStop(message))) && handle(message);
        } catch (NotHolderException refused) {
            // The guard has logged and counted it.
        } finally {
            Future<Void> unused = handled ? delivery.ack() : delivery.nack();
        }
    }

    /** Catches errors too, because Google's client would drop them without a log line. */
    private boolean handle(PubsubMessage message) {
        enter();
        try {
            handler.acceptWithException(message);
            LeaderContext.current().requireComplete();
            return true;
        } catch (Throwable failure) {
            refuseIfTermEnded(failure);
            LOG.warn(
                    "Listener {} failed to handle the message {}, so Pub/Sub delivers it again",
                    name(),
                    message.getMessageId(),
                    failure);
            return false;
        } finally {
            leave();
        }
    }
}
