package io.leasehold.spring.integration;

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
import io.leasehold.spring.pubsub.OrderShop;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Random;
import org.jspecify.annotations.NullMarked;

/**
 * A Pub/Sub server that only feeds, so that a benchmark measures the client. It creates orders as fast as the connection takes them.
 * It doesn't wait for acknowledgements, and delivers nothing again.
 */
@NullMarked
final class PubSubFeed extends SubscriberGrpc.SubscriberImplBase implements AutoCloseable {
    private static final int MESSAGES_PER_RESPONSE = 250;

    private final Server server;
    private final Random random = new Random(1);
    private final long backlog;
    private final int percentBad;
    private long sent;

    PubSubFeed(long backlog, int percentBad) throws IOException {
        this.backlog = backlog;
        this.percentBad = percentBad;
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
        var stream = (ServerCallStreamObserver<StreamingPullResponse>) responses;
        stream.setOnCancelHandler(() -> {});
        stream.setOnReadyHandler(() -> feed(stream));
        return new StreamObserver<>() {
            @Override
            public void onNext(StreamingPullRequest request) {}

            @Override
            public void onError(Throwable failure) {}

            @Override
            public void onCompleted() {}
        };
    }

    private synchronized void feed(ServerCallStreamObserver<StreamingPullResponse> stream) {
        while (sent < backlog && stream.isReady()) {
            StreamingPullResponse.Builder response = StreamingPullResponse.newBuilder();
            while (sent < backlog && response.getReceivedMessagesCount() < MESSAGES_PER_RESPONSE) {
                String id = Long.toString(++sent);
                String json = OrderShop.message(sent, random.nextInt(100) < percentBad);
                response.addReceivedMessages(ReceivedMessage.newBuilder()
                        .setAckId(id)
                        .setMessage(
                                PubsubMessage.newBuilder().setMessageId(id).setData(ByteString.copyFromUtf8(json))));
            }
            stream.onNext(response.build());
        }
    }

    @Override
    public void acknowledge(AcknowledgeRequest request, StreamObserver<Empty> response) {
        answer(response);
    }

    @Override
    public void modifyAckDeadline(ModifyAckDeadlineRequest request, StreamObserver<Empty> response) {
        answer(response);
    }

    private static void answer(StreamObserver<Empty> response) {
        response.onNext(Empty.getDefaultInstance());
        response.onCompleted();
    }

    @Override
    public void close() {
        server.shutdownNow();
    }
}
