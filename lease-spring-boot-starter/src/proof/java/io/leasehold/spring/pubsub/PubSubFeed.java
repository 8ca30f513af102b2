package io.leasehold.spring.pubsub;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.pubsub.v1.AcknowledgeRequest;
import com.google.pubsub.v1.ModifyAckDeadlineRequest;
import com.google.pubsub.v1.PubsubMessage;
import com.google.pubsub.v1.ReceivedMessage;
import com.google.pubsub.v1.StreamingPullRequest;
import com.google.pubsub.v1.StreamingPullResponse;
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
 * A Pub/Sub server for one stream, which creates its orders on demand and keeps no history. It obeys the client's prefetch limit,
 * and delivers a nacked message again before any new one.
 */
@NullMarked
final class PubSubFeed extends SubscriberGrpc.SubscriberImplBase implements AutoCloseable {
    private static final int MESSAGES_PER_RESPONSE = 250;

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

    private record Delivery(PubsubMessage message, int attempt) {}

    private final Server server;
    private final Random random = new Random(1);
    private final long backlog;
    private final BadOrders bad;
    private final List<Pull> pulls = new ArrayList<>();
    private final Queue<Delivery> redeliveries = new ArrayDeque<>();
    private long created;

    private record Pull(
            StreamObserver<StreamingPullResponse> stream, long prefetch, Map<String, Delivery> outstanding) {}

    PubSubFeed(long backlog, BadOrders bad) throws IOException {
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
            responses.onNext(StreamingPullResponse.getDefaultInstance());
        } else {
            Pull pull = new Pull(responses, request.getMaxOutstandingMessages(), new HashMap<>());
            pulls.add(pull);
            feed(pull);
        }
    }

    private void feed(Pull pull) {
        while (canDeliver(pull)) {
            StreamingPullResponse.Builder response = StreamingPullResponse.newBuilder();
            while (canDeliver(pull) && response.getReceivedMessagesCount() < MESSAGES_PER_RESPONSE) {
                Delivery next = redeliveries.isEmpty() ? create() : redeliveries.remove();
                String ackId = next.message().getMessageId() + "-" + next.attempt();
                pull.outstanding().put(ackId, next);
                response.addReceivedMessages(ReceivedMessage.newBuilder()
                        .setAckId(ackId)
                        .setDeliveryAttempt(bad.maxAttempts == 0 ? 0 : next.attempt())
                        .setMessage(next.message()));
            }
            pull.stream().onNext(response.build());
        }
    }

    private boolean canDeliver(Pull pull) {
        return pull.outstanding().size() < pull.prefetch() && (created < backlog || !redeliveries.isEmpty());
    }

    private Delivery create() {
        created++;
        PubsubMessage message = PubsubMessage.newBuilder()
                .setMessageId(Long.toString(created))
                .setData(ByteString.copyFromUtf8(OrderShop.message(created, bad.includes(created, random))))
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
