package io.leasehold.spring.support;

import com.google.iam.v1.TestIamPermissionsRequest;
import com.google.iam.v1.TestIamPermissionsResponse;
import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.pubsub.v1.AcknowledgeRequest;
import com.google.pubsub.v1.ModifyAckDeadlineRequest;
import com.google.pubsub.v1.PublishRequest;
import com.google.pubsub.v1.PublishResponse;
import com.google.pubsub.v1.PublisherGrpc;
import com.google.pubsub.v1.PubsubMessage;
import com.google.pubsub.v1.PullRequest;
import com.google.pubsub.v1.PullResponse;
import com.google.pubsub.v1.ReceivedMessage;
import com.google.pubsub.v1.StreamingPullRequest;
import com.google.pubsub.v1.StreamingPullResponse;
import com.google.pubsub.v1.SubscriberGrpc;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A fake of one Pub/Sub subscription, on loopback. A message that a client has received never expires, so a forgotten one stays
 * stuck. One that was on its way when its stream closed returns after ten seconds, which is Pub/Sub's shortest deadline.
 */
public final class PubSubServer extends SubscriberGrpc.SubscriberImplBase implements AutoCloseable {
    /** A polled message has no stream. */
    private record Delivery(String text, @Nullable Pull pull) {}

    /** A stream's flow control. Zero means no limit. */
    public record Limits(long messages, long bytes) {}

    private final Queue<String> backlog = new ArrayDeque<>();
    private final Map<String, Delivery> outstanding = new HashMap<>();
    private final Set<String> received = new HashSet<>();
    private final List<String> acknowledged = new ArrayList<>();
    private final List<Pull> pulls = new ArrayList<>();
    private final Set<String> subscriptions = new HashSet<>();
    private final Server server;
    private final Map<String, Integer> attempts = new HashMap<>();
    private final Map<String, String> ids = new HashMap<>();
    private final Map<String, Map<String, String>> attributes = new HashMap<>();
    private boolean showsAttempts;
    private boolean ignoresLimits;
    private CompletableFuture<Boolean> polls = CompletableFuture.completedFuture(true);
    private int pollRequests;
    private int deliveries;
    private int requests;
    private int denials;
    private int probes;
    private Status probeAnswer = Status.OK;

    public PubSubServer() {
        try {
            server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                    .addService(this)
                    .addService(permissions())
                    .addService(new Topic())
                    .build()
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ServerServiceDefinition permissions() {
        MethodDescriptor<TestIamPermissionsRequest, TestIamPermissionsResponse> method = MethodDescriptor.newBuilder(
                        ProtoUtils.marshaller(TestIamPermissionsRequest.getDefaultInstance()),
                        ProtoUtils.marshaller(TestIamPermissionsResponse.getDefaultInstance()))
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName("google.iam.v1.IAMPolicy/TestIamPermissions")
                .build();
        return ServerServiceDefinition.builder("google.iam.v1.IAMPolicy")
                .addMethod(method, ServerCalls.asyncUnaryCall((request, response) -> answerProbe(response)))
                .build();
    }

    private synchronized void answerProbe(StreamObserver<TestIamPermissionsResponse> response) {
        probes++;
        if (probeAnswer.isOk()) {
            response.onNext(TestIamPermissionsResponse.getDefaultInstance());
            response.onCompleted();
        } else {
            response.onError(probeAnswer.asException());
        }
    }

    /** The calls of {@code testIamPermissions}. */
    public synchronized int probes() {
        return probes;
    }

    public synchronized void answerProbesWith(Status status) {
        probeAnswer = status;
    }

    public int port() {
        return server.getPort();
    }

    public String address() {
        return "127.0.0.1:" + port();
    }

    public synchronized List<String> publish(int count) {
        List<String> texts =
                IntStream.range(0, count).mapToObj(i -> "confidential-" + i).toList();
        backlog.addAll(texts);
        deliver();
        return texts;
    }

    public synchronized void publish(String text) {
        publish(text, Map.of());
    }

    public synchronized void publish(String text, Map<String, String> withAttributes) {
        attributes.put(text, withAttributes);
        backlog.add(text);
        deliver();
    }

    /** The other methods fill the first stream before they use the next. */
    public synchronized void publishToEachStream() {
        for (int i = 0; i < pulls.size(); i++) {
            publish("stream-" + i);
            Collections.rotate(pulls, 1);
        }
    }

    /** As a subscription with a dead-letter policy does. */
    public synchronized void showAttempts() {
        showsAttempts = true;
    }

    /** Sends the whole backlog to the next streams, in small responses. */
    public synchronized void ignoreLimits() {
        ignoresLimits = true;
    }

    /** How often the most delivered message was delivered. */
    public synchronized int mostAttempts() {
        return Collections.max(attempts.values());
    }

    public synchronized int waiting() {
        return backlog.size();
    }

    /** Answers no polls until the result is completed. */
    public synchronized CompletableFuture<Boolean> holdPolls() {
        polls = new CompletableFuture<>();
        return polls;
    }

    public synchronized int requestedPolls() {
        return pollRequests;
    }

    public synchronized List<String> acknowledged() {
        return List.copyOf(acknowledged);
    }

    /** The deliveries whose receipt a client has confirmed. */
    public synchronized int received() {
        return received.size();
    }

    public synchronized int openStreams() {
        return pulls.size();
    }

    public synchronized List<Limits> limits() {
        return pulls.stream().map(pull -> pull.limits).toList();
    }

    /** The full names for which clients have requested a stream. */
    public synchronized Set<String> requestedSubscriptions() {
        return Set.copyOf(subscriptions);
    }

    public synchronized int requestedStreams() {
        return requests;
    }

    /** Ends the open streams with an error that the client doesn't retry, and so many further ones. */
    public synchronized void deny(int further) {
        denials = further;
        pulls.forEach(Pull::deny);
        pulls.clear();
    }

    public synchronized void denyOneStream() {
        pulls.remove(pulls.size() - 1).deny();
    }

    /** Lets the deadline pass for messages that were on their way when their stream closed. */
    public void expireUnreceived() {
        expireUnreceived(delivery -> !pulls.contains(delivery.pull()));
    }

    private synchronized void expireUnreceived(Predicate<Delivery> isDue) {
        Map.copyOf(outstanding).forEach((id, delivery) -> {
            if (!received.contains(id) && isDue.test(delivery)) {
                settle(id, backlog);
            }
        });
        deliver();
    }

    @Override
    public StreamObserver<StreamingPullRequest> streamingPull(StreamObserver<StreamingPullResponse> responses) {
        Pull pull = new Pull(responses);
        ((ServerCallStreamObserver<StreamingPullResponse>) responses).setOnCancelHandler(pull::onCompleted);
        return pull;
    }

    @Override
    public synchronized void pull(PullRequest request, StreamObserver<PullResponse> response) {
        pollRequests++;
        PullResponse.Builder batch = PullResponse.newBuilder();
        while (batch.getReceivedMessagesCount() < request.getMaxMessages() && !backlog.isEmpty()) {
            batch.addReceivedMessages(next(null));
        }
        CompletableFuture<Void> unused = polls.thenRun(() -> {
            response.onNext(batch.build());
            response.onCompleted();
        });
    }

    @Override
    public synchronized void acknowledge(AcknowledgeRequest request, StreamObserver<Empty> response) {
        request.getAckIdsList().forEach(id -> settle(id, acknowledged));
        answer(response);
    }

    @Override
    public synchronized void modifyAckDeadline(ModifyAckDeadlineRequest request, StreamObserver<Empty> response) {
        received.addAll(request.getAckIdsList());
        if (request.getAckDeadlineSeconds() == 0) {
            request.getAckIdsList().forEach(id -> settle(id, backlog));
        }
        answer(response);
    }

    @Override
    public void close() {
        server.shutdownNow();
    }

    private void answer(StreamObserver<Empty> response) {
        deliver();
        response.onNext(Empty.getDefaultInstance());
        response.onCompleted();
    }

    private void settle(String id, Collection<String> target) {
        Delivery delivery = outstanding.remove(id);
        if (delivery != null) {
            if (delivery.pull() != null) {
                delivery.pull().credit++;
            }
            target.add(delivery.text());
        }
    }

    private void deliver() {
        for (Pull pull : pulls) {
            StreamingPullResponse.Builder batch = StreamingPullResponse.newBuilder();
            for (; pull.credit > 0 && !backlog.isEmpty(); pull.credit--) {
                batch.addReceivedMessages(next(pull));
                if (ignoresLimits && batch.getReceivedMessagesCount() == 64) {
                    pull.responses.onNext(batch.build());
                    batch.clear();
                }
            }
            if (batch.getReceivedMessagesCount() > 0) {
                pull.responses.onNext(batch.build());
            }
        }
    }

    private ReceivedMessage next(@Nullable Pull pull) {
        String id = Integer.toString(++deliveries);
        String text = backlog.remove();
        outstanding.put(id, new Delivery(text, pull));
        int attempt = attempts.merge(text, 1, Integer::sum);
        return ReceivedMessage.newBuilder()
                .setAckId(id)
                .setDeliveryAttempt(showsAttempts ? attempt : 0)
                .setMessage(PubsubMessage.newBuilder()
                        .setMessageId(ids.computeIfAbsent(text, first -> id))
                        .putAllAttributes(attributes.getOrDefault(text, Map.of()))
                        .setData(ByteString.copyFromUtf8(text)))
                .build();
    }

    /** Every topic leads to the one subscription. */
    private final class Topic extends PublisherGrpc.PublisherImplBase {
        @Override
        public void publish(PublishRequest request, StreamObserver<PublishResponse> response) {
            PublishResponse.Builder published = PublishResponse.newBuilder();
            for (PubsubMessage message : request.getMessagesList()) {
                PubSubServer.this.publish(message.getData().toStringUtf8(), message.getAttributesMap());
                published.addMessageIds("published");
            }
            response.onNext(published.build());
            response.onCompleted();
        }
    }

    private final class Pull implements StreamObserver<StreamingPullRequest> {
        private final StreamObserver<StreamingPullResponse> responses;
        private Limits limits = new Limits(0, 0);
        private long credit;

        Pull(StreamObserver<StreamingPullResponse> responses) {
            this.responses = responses;
        }

        void deny() {
            responses.onError(Status.PERMISSION_DENIED.asException());
        }

        @Override
        public void onNext(StreamingPullRequest request) {
            synchronized (PubSubServer.this) {
                if (!request.getSubscription().isEmpty()) {
                    subscriptions.add(request.getSubscription());
                    limits = new Limits(request.getMaxOutstandingMessages(), request.getMaxOutstandingBytes());
                    open(limits.messages());
                } else if (pulls.contains(this)) {
                    // The client reconnects if its keep-alive gets no answer.
                    responses.onNext(StreamingPullResponse.getDefaultInstance());
                }
            }
        }

        private void open(long limit) {
            requests++;
            if (denials > 0) {
                denials--;
                deny();
            } else {
                credit = limit > 0 && !ignoresLimits ? limit : Integer.MAX_VALUE;
                pulls.add(this);
                deliver();
            }
        }

        @Override
        public void onError(Throwable failure) {
            onCompleted();
        }

        @Override
        public void onCompleted() {
            synchronized (PubSubServer.this) {
                pulls.remove(this);
            }
            // A nack can overtake the end of its stream, and the message is then delivered to that stream again.
            CompletableFuture.delayedExecutor(10, TimeUnit.SECONDS)
                    .execute(() -> expireUnreceived(delivery -> equals(delivery.pull())));
        }
    }
}
