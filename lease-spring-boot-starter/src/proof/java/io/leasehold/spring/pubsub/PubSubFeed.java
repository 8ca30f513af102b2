package io.leasehold.spring.pubsub;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.pubsub.v1.AcknowledgeRequest;
import com.google.pubsub.v1.ModifyAckDeadlineRequest;
import com.google.pubsub.v1.PubsubMessage;
import com.google.pubsub.v1.ReceivedMessage;
import com.google.pubsub.v1.StreamingPullRequest;
import com.google.pubsub.v1.StreamingPullResponse;
import com.google.pubsub.v1.StreamingPullResponse.SubscriptionProperties;
import com.google.pubsub.v1.SubscriberGrpc;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import org.jspecify.annotations.NullMarked;

/**
 * A Pub/Sub server that creates its orders on demand and keeps no history. It obeys the client's prefetch limit,
 * and delivers a nacked message again before any new one.
 */
@NullMarked
final class PubSubFeed extends SubscriberGrpc.SubscriberImplBase implements AutoCloseable {
    private static final int MESSAGES_PER_RESPONSE = 250;
    private static final int BYTES_PER_RESPONSE = 2_000_000;

    /** The orders that the database refuses. */
    enum BadOrders {
        NONE(0, 0),
        ONE_FOREVER(0, 0),
        ONE_IN_1000(0.001, 5),
        ONE_IN_100(0.01, 5);

        private final double share;

        /** Zero without a dead-letter policy. */
        private final int maxAttempts;

        BadOrders(double share, int maxAttempts) {
            this.share = share;
            this.maxAttempts = maxAttempts;
        }

        boolean includes(long number, Random random) {
            return this == ONE_FOREVER ? number == 1 : random.nextDouble() < share;
        }
    }

    /**
     * What a subscription and its messages look like.
     *
     * @param keys the number of ordering keys; zero without message ordering
     * @param padding the bytes that each order's text has in addition
     * @param countsAttempts as under a dead-letter policy
     */
    record Shape(int keys, int padding, boolean countsAttempts) {}

    private record Delivery(PubsubMessage message, int attempt) {}

    private final Server server;
    private final Random random = new Random(1);
    private final long backlog;
    private final BadOrders bad;
    private final Shape shape;
    private final String text;
    private final List<Pull> pulls = new ArrayList<>();
    private final Queue<Delivery> redeliveries = new ArrayDeque<>();
    private long created;

    private record Pull(
            StreamObserver<StreamingPullResponse> stream, long prefetch, Map<String, Delivery> outstanding) {}

    PubSubFeed(long backlog, BadOrders bad) throws IOException {
        this(backlog, bad, new Shape(0, 0, bad.maxAttempts > 0));
    }

    PubSubFeed(long backlog, BadOrders bad, Shape shape) throws IOException {
        this.shape = shape;
        this.text = "tea" + "a".repeat(shape.padding());
        this.backlog = backlog;
        this.bad = bad;
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(this)
                .build()
                .start();
    }

    String address() {
        return "127.0.0.1:" + server.getPort();
    }

    @Override
    public StreamObserver<StreamingPullRequest> streamingPull(StreamObserver<StreamingPullResponse> responses) {
        ((ServerCallStreamObserver<StreamingPullResponse>) responses).setOnCancelHandler(() -> {});
        return new StreamObserver<>() {
            @Override
            public void onNext(StreamingPullRequest request) {
                receive(request, responses);
            }

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onCompleted() {}
        };
    }

    private synchronized void receive(StreamingPullRequest request, StreamObserver<StreamingPullResponse> responses) {
        if (request.getSubscription().isEmpty()) {
            // The client reconnects if its keep-alive gets no answer.
            responses.onNext(response().build());
        } else {
            Pull pull = new Pull(responses, request.getMaxOutstandingMessages(), new HashMap<>());
            pulls.add(pull);
            feed(pull);
        }
    }

    private void feed(Pull pull) {
        while (canDeliver(pull)) {
            StreamingPullResponse.Builder response = response();
            int most = Math.min(MESSAGES_PER_RESPONSE, BYTES_PER_RESPONSE / text.length());
            while (canDeliver(pull) && response.getReceivedMessagesCount() < most) {
                Delivery next = redeliveries.isEmpty() ? create() : redeliveries.remove();
                String ackId = next.message().getMessageId() + "-" + next.attempt();
                pull.outstanding().put(ackId, next);
                response.addReceivedMessages(ReceivedMessage.newBuilder()
                        .setAckId(ackId)
                        .setDeliveryAttempt(shape.countsAttempts() ? next.attempt() : 0)
                        .setMessage(next.message()));
            }
            pull.stream().onNext(response.build());
        }
    }

    private StreamingPullResponse.Builder response() {
        return StreamingPullResponse.newBuilder()
                .setSubscriptionProperties(
                        SubscriptionProperties.newBuilder().setMessageOrderingEnabled(shape.keys() > 0));
    }

    private boolean canDeliver(Pull pull) {
        return pull.outstanding().size() < pull.prefetch() && (created < backlog || !redeliveries.isEmpty());
    }

    private Delivery create() {
        created++;
        PubsubMessage message = PubsubMessage.newBuilder()
                .setMessageId(Long.toString(created))
                .setOrderingKey(shape.keys() == 0 ? "" : "key-" + created % shape.keys())
                .setData(ByteString.copyFromUtf8(OrderShop.message(created, bad.includes(created, random))
                        .replace("tea", text)))
                .build();
        return new Delivery(message, 1);
    }

    @Override
    public synchronized void acknowledge(AcknowledgeRequest request, StreamObserver<Empty> response) {
        pulls.forEach(pull -> request.getAckIdsList().forEach(pull.outstanding()::remove));
        answer(response);
    }

    @Override
    public synchronized void modifyAckDeadline(ModifyAckDeadlineRequest request, StreamObserver<Empty> response) {
        if (request.getAckDeadlineSeconds() == 0) {
            pulls.forEach(pull -> request.getAckIdsList().forEach(id -> nack(pull, id)));
        }
        answer(response);
    }

    private void nack(Pull pull, String ackId) {
        Delivery nacked = pull.outstanding().remove(ackId);
        if (nacked != null && nacked.attempt() != bad.maxAttempts) {
            redeliveries.add(new Delivery(nacked.message(), nacked.attempt() + 1));
        }
    }

    private void answer(StreamObserver<Empty> response) {
        pulls.forEach(this::feed);
        response.onNext(Empty.getDefaultInstance());
        response.onCompleted();
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
