package io.leasehold.spring.integration;

import com.google.api.core.ApiService.State;
import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.NestedExceptionUtils;

/** A container that the application has written itself. */
@SuppressWarnings("FutureReturnValueIgnored")
class OrderSubscription implements SmartLifecycle, ListenerSource {
    private final PubSubTemplate template;
    private final Consumer<String> handler;
    private volatile @Nullable Subscriber subscriber;
    private volatile boolean running;

    private final ListenerContainer container = new ListenerContainer("orders", this) {
        @Override
        protected @Nullable String failure() {
            Subscriber current = subscriber;
            return current != null && current.state() == State.FAILED
                    ? NestedExceptionUtils.getMostSpecificCause(current.failureCause())
                            .toString()
                    : null;
        }
    };

    OrderSubscription(PubSubTemplate template, Consumer<String> handler) {
        this.template = template;
        this.handler = handler;
    }

    // The client nacks the message if this method throws.
    private void receive(BasicAcknowledgeablePubsubMessage message) {
        // Only set with a dead-letter topic, where each nack costs an attempt.
        Integer attempt = Subscriber.getDeliveryAttempt(message.getPubsubMessage());
        if (!running && (attempt == null || attempt == 1)) {
            message.nack(); // prefetched: leave it to the next leader
            return;
        }
        container.enter(); // throws without the lease
        try {
            handler.accept(message.getPubsubMessage().getData().toStringUtf8());
            message.ack();
        } finally {
            container.leave();
        }
    }

    @Override
    public void start() {
        running = true;
        subscriber = template.subscribe("orders", this::receive);
    }

    @Override
    public void stop() {
        running = false;
        Subscriber current = subscriber;
        if (current != null && current.state() != State.FAILED) {
            current.stopAsync().awaitTerminated();
        }
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public boolean isAutoStartup() {
        return false;
    }

    @Override
    public Stream<ListenerContainer> containers() {
        return Stream.of(container);
    }
}
