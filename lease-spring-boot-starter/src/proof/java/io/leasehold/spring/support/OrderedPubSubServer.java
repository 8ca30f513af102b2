package io.leasehold.spring.support;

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
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * A fake of one subscription with message ordering, by Google's documented rules. A key stays on its stream while that is open, or
 * has messages of the key. A nack holds up the key for the retry delay. The message then returns with all later ones, even if they
 * were acknowledged. A message that was on its way when its stream closed returns after ten seconds.
 */
@NullMarked
public final class OrderedPubSubServer extends SubscriberGrpc.SubscriberImplBase implements AutoCloseable {
    private static final long DEADLINE_NS = Duration.ofSeconds(10).toNanos();

    private static final class Key {
        /** From the oldest one that isn't acknowledged. */
        final List<Message> messages = new ArrayList<>();

        @Nullable
        Pull pull;

        int sent;
        int outstanding;
        long readyNs;
    }

    private static final class Message {
        final Key key;
        final PubsubMessage content;
        String ackId = "";
        int attempts;
        long sentNs;
        boolean received;
        boolean acknowledged;

        Message(Key key, PubsubMessage content) {
            this.key = key;
            this.content = content;
        }
    }

    private final LongSupplier nowNs;
    private final Server server;
    private final Map<String, Key> keys = new LinkedHashMap<>();
    private final Map<String, Message> outstanding = new HashMap<>();
    private final List<Pull> pulls = new ArrayList<>();
    private final List<Long> limits = new ArrayList<>();
    private final List<String> deadLetters = new ArrayList<>();
    private Duration retryDelay = Duration.ZERO;
    private int maxAttempts;
    private int mostAttempts;
    private long ids;

    public OrderedPubSubServer(LongSupplier nowNs) throws IOException {
        this.nowNs = nowNs;
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(this)
                .build()
                .start();
    }

    public String address() {
        return "127.0.0.1:" + server.getPort();
    }

    /** With zero attempts, there is no dead-letter topic. */
    public synchronized void setPolicies(Duration retryDelay, int maxAttempts) {
        this.retryDelay = retryDelay;
        this.maxAttempts = maxAttempts;
    }

    public synchronized void publish(String name, List<String> texts) {
        Key key = keys.computeIfAbsent(name, _ -> new Key());
        for (String text : texts) {
            key.messages.add(new Message(
                    key,
                    PubsubMessage.newBuilder()
                            .setMessageId(Long.toString(++ids))
                            .setOrderingKey(name)
                            .setData(ByteString.copyFromUtf8(text))
                            .build()));
        }
        deliver();
    }

    /** To be called after the time has moved. */
    public synchronized void catchUp() {
        for (Message message : List.copyOf(outstanding.values())) {
            if (!message.received
                    && !pulls.contains(message.key.pull)
                    && nowNs.getAsLong() - message.sentNs >= DEADLINE_NS) {
                nack(message.ackId);
            }
        }
        deliver();
    }

    /** The messages that clients have, and haven't replied to. */
    public synchronized int outstanding() {
        return outstanding.size();
    }

    public synchronized int mostAttempts() {
        return mostAttempts;
    }

    public synchronized List<String> deadLetters() {
        return List.copyOf(deadLetters);
    }

    /** The prefetch limit of each stream that clients have opened. */
    public synchronized List<Long> limits() {
        return List.copyOf(limits);
    }

    public synchronized int openStreams() {
        return pulls.size();
    }

    @Override
    public StreamObserver<StreamingPullRequest> streamingPull(StreamObserver<StreamingPullResponse> responses) {
        Pull pull = new Pull(responses);
        ((ServerCallStreamObserver<StreamingPullResponse>) responses).setOnCancelHandler(pull::onCompleted);
        return pull;
    }

    @Override
    public synchronized void acknowledge(AcknowledgeRequest request, StreamObserver<Empty> response) {
        for (String id : request.getAckIdsList()) {
            Message message = settle(id);
            if (message != null) {
                message.acknowledged = true;
                dropAcknowledged(message.key);
            }
        }
        answer(response);
    }

    @Override
    public synchronized void modifyAckDeadline(ModifyAckDeadlineRequest request, StreamObserver<Empty> response) {
        for (String id : request.getAckIdsList()) {
            Message message = outstanding.get(id);
            if (request.getAckDeadlineSeconds() == 0) {
                nack(id);
            } else if (message != null) {
                message.received = true;
            }
        }
        answer(response);
    }

    private void nack(String id) {
        Message message = settle(id);
        if (message == null) {
            return;
        }
        Key key = message.key;
        if (maxAttempts > 0 && message.attempts >= maxAttempts) {
            deadLetters.add(message.content.getData().toStringUtf8());
            message.acknowledged = true;
            dropAcknowledged(key);
            return;
        }
        int index = key.messages.indexOf(message);
        key.messages.subList(index, key.sent).forEach(later -> {
            settle(later.ackId);
            later.acknowledged = false;
        });
        key.sent = index;
        key.readyNs = nowNs.getAsLong() + retryDelay.toNanos();
    }

    private @Nullable Message settle(String id) {
        Message message = outstanding.remove(id);
        if (message != null && message.key.pull != null) {
            message.key.pull.credit++;
            message.key.outstanding--;
        }
        return message;
    }

    private static void dropAcknowledged(Key key) {
        while (key.sent > 0 && key.messages.getFirst().acknowledged) {
            key.messages.removeFirst();
            key.sent--;
        }
    }

    private void answer(StreamObserver<Empty> response) {
        deliver();
        response.onNext(Empty.getDefaultInstance());
        response.onCompleted();
    }

    private void deliver() {
        for (Pull pull : pulls) {
            StreamingPullResponse.Builder batch = response();
            for (Key key : keys.values()) {
                if (key.outstanding == 0 && !pulls.contains(key.pull)) {
                    key.pull = pull;
                }
                boolean ready = pull.equals(key.pull) && nowNs.getAsLong() >= key.readyNs;
                for (; ready && pull.credit > 0 && key.sent < key.messages.size(); pull.credit--) {
                    batch.addReceivedMessages(send(key.messages.get(key.sent++)));
                }
            }
            if (batch.getReceivedMessagesCount() > 0) {
                pull.responses.onNext(batch.build());
            }
        }
    }

    private ReceivedMessage send(Message message) {
        message.ackId = Long.toString(++ids);
        message.sentNs = nowNs.getAsLong();
        message.received = false;
        message.key.outstanding++;
        mostAttempts = Math.max(mostAttempts, ++message.attempts);
        outstanding.put(message.ackId, message);
        return ReceivedMessage.newBuilder()
                .setAckId(message.ackId)
                .setDeliveryAttempt(maxAttempts > 0 ? message.attempts : 0)
                .setMessage(message.content)
                .build();
    }

    private static StreamingPullResponse.Builder response() {
        return StreamingPullResponse.newBuilder()
                .setSubscriptionProperties(SubscriptionProperties.newBuilder().setMessageOrderingEnabled(true));
    }

    @Override
    public void close() {
        server.shutdownNow();
    }

    private final class Pull implements StreamObserver<StreamingPullRequest> {
        private final StreamObserver<StreamingPullResponse> responses;
        private long credit;

        Pull(StreamObserver<StreamingPullResponse> responses) {
            this.responses = responses;
        }

        @Override
        public void onNext(StreamingPullRequest request) {
            synchronized (OrderedPubSubServer.this) {
                if (!request.getSubscription().isEmpty()) {
                    credit = request.getMaxOutstandingMessages();
                    limits.add(credit);
                    pulls.add(this);
                    deliver();
                } else if (pulls.contains(this)) {
                    // The client reconnects if its keep-alive gets no answer.
                    responses.onNext(response().build());
                }
            }
        }

        @Override
        public void onError(Throwable failure) {
            onCompleted();
        }

        @Override
        public void onCompleted() {
            synchronized (OrderedPubSubServer.this) {
                pulls.remove(this);
                deliver();
            }
        }
    }
}
