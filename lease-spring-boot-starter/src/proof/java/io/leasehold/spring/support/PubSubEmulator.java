package io.leasehold.spring.support;

import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import com.google.pubsub.v1.DeadLetterPolicy;
import com.google.pubsub.v1.PublishRequest;
import com.google.pubsub.v1.PublisherGrpc;
import com.google.pubsub.v1.PubsubMessage;
import com.google.pubsub.v1.PullRequest;
import com.google.pubsub.v1.SubscriberGrpc;
import com.google.pubsub.v1.Subscription;
import com.google.pubsub.v1.Topic;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.leasehold.Requirements;
import io.leasehold.faults.Ports;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;

/** Google's Pub/Sub emulator, in a process of its own. Each subscription has a topic of the same name. */
@NullMarked
public final class PubSubEmulator implements AutoCloseable {
    private static final String PROJECT = "projects/dummy";

    /** The emulator's jar mixes two versions of gRPC, and fails on a cancelled stream without this one. Maven copies it. */
    private static final Path GRPC = Path.of("target", "pubsub-emulator", "grpc-api.jar");

    private final int port = Ports.reserve();
    private final Set<String> subscriptions = new HashSet<>();

    private final Process process;
    private final ManagedChannel channel;

    /** Skips the test if the emulator is missing. */
    public PubSubEmulator() throws IOException {
        Path jar = Requirements.pubSubEmulator();
        process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-cp",
                        GRPC.toRealPath() + File.pathSeparator + jar,
                        "com.google.cloud.pubsub.testing.v1.Main",
                        "--host=127.0.0.1",
                        "--port=" + port)
                .redirectErrorStream(true)
                .redirectOutput(GRPC.resolveSibling("emulator.log").toFile())
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
        await().ignoreExceptions().untilAsserted(() -> new Socket(InetAddress.getLoopbackAddress(), port).close());
        channel = ManagedChannelBuilder.forAddress("127.0.0.1", port)
                .usePlaintext()
                .build();
    }

    public int port() {
        return port;
    }

    /** Does nothing if the subscription exists. */
    public void create(String name) {
        create(name, subscription -> {});
    }

    /** The dead letters go to the subscription {@code <name>-dead}. */
    public void createWithDeadLetters(String name, int attempts) {
        create(name, false, attempts);
    }

    /** With zero attempts, there is no dead-letter topic. */
    public void create(String name, boolean ordered, int attempts) {
        if (attempts > 0) {
            create(name + "-dead");
        }
        create(name, subscription -> {
            subscription.setEnableMessageOrdering(ordered);
            if (attempts > 0) {
                subscription.setDeadLetterPolicy(DeadLetterPolicy.newBuilder()
                        .setDeadLetterTopic(topic(name + "-dead"))
                        .setMaxDeliveryAttempts(attempts));
            }
        });
    }

    private synchronized void create(String name, Consumer<Subscription.Builder> customizer) {
        if (subscriptions.add(name)) {
            Topic topic = PublisherGrpc.newBlockingStub(channel)
                    .createTopic(Topic.newBuilder().setName(topic(name)).build());
            // No deadline passes during a test, so a forgotten message stays stuck.
            Subscription.Builder subscription = Subscription.newBuilder()
                    .setName(subscription(name))
                    .setTopic(topic.getName())
                    .setAckDeadlineSeconds(600);
            customizer.accept(subscription);
            Subscription unused = SubscriberGrpc.newBlockingStub(channel).createSubscription(subscription.build());
        }
    }

    public void publish(String name, List<String> texts) {
        publish(name, "", texts);
    }

    public void publish(String name, String key, List<String> texts) {
        create(name);
        PublishRequest.Builder request = PublishRequest.newBuilder().setTopic(topic(name));
        texts.forEach(text -> request.addMessages(
                PubsubMessage.newBuilder().setOrderingKey(key).setData(ByteString.copyFromUtf8(text))));
        var unused = PublisherGrpc.newBlockingStub(channel).publish(request.build());
    }

    /** Takes the messages that are waiting now. */
    @SuppressWarnings("deprecation")
    public List<String> pull(String name) {
        return SubscriberGrpc.newBlockingStub(channel)
                .pull(PullRequest.newBuilder()
                        .setSubscription(subscription(name))
                        .setMaxMessages(1000)
                        .setReturnImmediately(true)
                        .build())
                .getReceivedMessagesList()
                .stream()
                .map(received -> received.getMessage().getData().toStringUtf8())
                .toList();
    }

    @Override
    public void close() {
        channel.shutdownNow();
        process.destroyForcibly().onExit().join();
    }

    private static String topic(String name) {
        return PROJECT + "/topics/" + name;
    }

    private static String subscription(String name) {
        return PROJECT + "/subscriptions/" + name;
    }
}
