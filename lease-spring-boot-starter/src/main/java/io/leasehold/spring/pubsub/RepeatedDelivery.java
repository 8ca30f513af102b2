package io.leasehold.spring.pubsub;

import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import com.google.pubsub.v1.ProjectSubscriptionName;
import com.google.pubsub.v1.PubsubMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The deliveries of a message that arrived again while it was waiting for a batch. Each gets the reply, because the client may still
 * be waiting for it.
 *
 * @param all the newest delivery first
 */
record RepeatedDelivery(List<BasicAcknowledgeablePubsubMessage> all) implements BasicAcknowledgeablePubsubMessage {
    static RepeatedDelivery of(BasicAcknowledgeablePubsubMessage earlier, BasicAcknowledgeablePubsubMessage newest) {
        List<BasicAcknowledgeablePubsubMessage> all = new ArrayList<>(List.of(newest));
        all.addAll(earlier instanceof RepeatedDelivery repeated ? repeated.all : List.of(earlier));
        return new RepeatedDelivery(all);
    }

    @Override
    public ProjectSubscriptionName getProjectSubscriptionName() {
        return all.get(0).getProjectSubscriptionName();
    }

    @Override
    public PubsubMessage getPubsubMessage() {
        return all.get(0).getPubsubMessage();
    }

    @Override
    public CompletableFuture<Void> ack() {
        return CompletableFuture.allOf(
                all.stream().map(BasicAcknowledgeablePubsubMessage::ack).toArray(CompletableFuture<?>[]::new));
    }

    @Override
    public CompletableFuture<Void> nack() {
        return CompletableFuture.allOf(
                all.stream().map(BasicAcknowledgeablePubsubMessage::nack).toArray(CompletableFuture<?>[]::new));
    }
}
