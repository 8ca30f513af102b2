package io.leasehold.spring.support;

import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import com.google.api.core.ApiService.State;
import com.google.api.gax.batching.FlowControlSettings;
import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import com.google.protobuf.ByteString;
import com.google.pubsub.v1.ProjectSubscriptionName;
import com.google.pubsub.v1.PubsubMessage;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** A template that delivers messages on the test's thread. The tests in {@code src/proof} use Google's client instead. */
@NullMarked
public final class MockPubSub {
    public final PubSubTemplate template = mock();

    private final Map<String, Consumer<BasicAcknowledgeablePubsubMessage>> receivers = new ConcurrentHashMap<>();
    private final Set<String> open = ConcurrentHashMap.newKeySet();
    private volatile long prefetch = 1000;
    private final Queue<Delivery> deliveries = new ConcurrentLinkedQueue<>();
    private volatile boolean awaitsReplies;
    private volatile String orderingKey = "";

    public MockPubSub() {
        when(template.subscribe(any(), any())).thenAnswer(call -> {
            String subscription = call.getArgument(0);
            Subscriber subscriber = mock();
            when(subscriber.stopAsync()).thenAnswer(stop -> {
                open.remove(subscription);
                return subscriber;
            });
            when(subscriber.getFlowControlSettings())
                    .thenReturn(FlowControlSettings.newBuilder()
                            .setMaxOutstandingElementCount(prefetch)
                            .build());
            if (awaitsReplies) {
                when(subscriber.state()).thenAnswer(state -> stateOf(subscription));
            }
            receivers.put(subscription, call.getArgument(1));
            open.add(subscription);
            return subscriber;
        });
    }

    /** Like Google's, the next subscribers are still stopping while a message has no reply. */
    public void stopOnlyAfterReplies() {
        awaitsReplies = true;
    }

    private State stateOf(String subscription) {
        if (open.contains(subscription)) {
            return State.RUNNING;
        }
        return deliveries.stream().anyMatch(each -> each.replies().isEmpty()) ? State.STOPPING : State.TERMINATED;
    }

    /** What the next subscribers report. It doesn't limit the deliveries. */
    public void setPrefetch(long messages) {
        prefetch = messages;
    }

    /** For the next messages. */
    public void setOrderingKey(String key) {
        orderingKey = key;
    }

    /** The subscriptions that have a running subscriber. */
    public Set<String> open() {
        return Set.copyOf(open);
    }

    /** Delivers to the latest subscriber, even if it was stopped. Returns the replies, "ack" or "nack", joined by commas. */
    public String deliver(String subscription, String data) {
        return deliver(subscription, data, Map.of());
    }

    public String deliver(String subscription, String data, Map<String, String> attributes) {
        return String.join(",", deliver(subscription, "id-1", data, attributes));
    }

    /** Returns a list that also gets the replies that come later. */
    public List<String> deliver(String subscription, String id, String data, Map<String, String> attributes) {
        Delivery delivery = new Delivery(
                subscription,
                PubsubMessage.newBuilder()
                        .setMessageId(id)
                        .setOrderingKey(orderingKey)
                        .setData(ByteString.copyFromUtf8(data))
                        .putAllAttributes(attributes)
                        .build(),
                new CopyOnWriteArrayList<>());
        deliveries.add(delivery);
        Objects.requireNonNull(receivers.get(subscription), "never subscribed").accept(delivery);
        return delivery.replies();
    }

    private record Delivery(String subscription, PubsubMessage message, List<String> replies)
            implements BasicAcknowledgeablePubsubMessage {
        @Override
        public ProjectSubscriptionName getProjectSubscriptionName() {
            return ProjectSubscriptionName.of("dummy", subscription);
        }

        @Override
        public PubsubMessage getPubsubMessage() {
            return message;
        }

        @Override
        public CompletableFuture<Void> ack() {
            return reply("ack");
        }

        @Override
        public CompletableFuture<Void> nack() {
            return reply("nack");
        }

        private CompletableFuture<Void> reply(String reply) {
            replies.add(reply);
            return CompletableFuture.completedFuture(null);
        }
    }
}
