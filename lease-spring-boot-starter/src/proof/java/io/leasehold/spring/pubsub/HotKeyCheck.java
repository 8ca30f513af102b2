package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.support.OrderedPubSubServer;
import io.leasehold.spring.support.PrefetchLimits;
import io.leasehold.spring.support.PubSubClient;
import io.leasehold.spring.support.Replica;
import io.leasehold.state.StateStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.util.TestPropertyValues;

/** A backlog of one ordering key, with the real client against {@link OrderedPubSubServer}. A message's text is its key and its number. */
@NullMarked
class HotKeyCheck {
    enum Receiver {
        /** The control: Spring's template alone. */
        PLAIN,
        CONTAINER,
        BATCHES
    }

    private final TestClock clock = TestClock.stopped();
    private final OrderedPubSubServer server = new OrderedPubSubServer(clock::nanoTime);
    private final Queue<String> stored = new ConcurrentLinkedQueue<>();
    private volatile Duration callTime = Duration.ZERO;
    private @Nullable Subscriber plain;

    @SuppressWarnings("NullAway.Init")
    private Replica leader;

    HotKeyCheck() throws IOException {}

    @AfterEach
    void close() {
        if (plain != null) {
            plain.stopAsync().awaitTerminated();
        }
        leader.close();
        server.close();
    }

    @ParameterizedTest
    @CsvSource({"PLAIN, 0", "CONTAINER, 0", "CONTAINER, 5", "BATCHES, 0", "BATCHES, 5"})
    void aHotKeyHasOneStreamWithTheClientsLimit(Receiver receiver, int maxAttempts) {
        server.setPolicies(Duration.ZERO, maxAttempts);
        publish("a", 1, 3000);
        start(receiver);

        await().until(() -> stored.size() == 3000);

        assertThat(server.limits()).containsExactly(1000L);
        assertThat(stored).containsExactlyElementsOf(texts("a", 1, 3000));
    }

    @Test
    void aHotKeyLeavesTheSmallStreamOfAHandlerThatWasSlow() {
        server.setPolicies(Duration.ZERO, 5);
        callTime = Duration.ofSeconds(1);
        publish("slow", 1, 12);
        start(Receiver.CONTAINER);
        await().until(() -> stored.size() == 12 && server.outstanding() == 0);
        await().until(() -> !PrefetchLimits.stored(leader.lease()).isEmpty());
        LeaderLifecycle lifecycle = leader.context().getBean(LeaderLifecycle.class);
        lifecycle.pause("orders");
        await().until(() -> server.openStreams() == 0);
        callTime = Duration.ZERO;
        publish("a", 1, 3000);

        lifecycle.resume("orders");
        await().until(() -> {
            // Only messages that were on their way wait for the time to pass.
            if (server.limits().contains(100L)) {
                clock.advance(Duration.ofMillis(20));
                server.catchUp();
            }
            return storedOf("a").size() == 3000;
        });

        assertThat(server.limits()).endsWith(10L, 100L, 1000L);
        assertThat(server.openStreams()).isOne();
        assertThat(storedOf("a")).isEqualTo(texts("a", 1, 3000));
    }

    private void start(Receiver receiver) {
        leader = Replica.start(MemoryStores.lease(), context -> {
            clock.applyTo(context);
            PubSubClient.connect(context, server.address());
            TestPropertyValues.of("lease.listeners=").applyTo(context);
            context.registerBean(StateStore.class, MemoryStores::state);
            if (receiver != Receiver.PLAIN) {
                context.registerBean("orders", PubSubListenerContainer.class, () -> {
                    PubSubTemplate template = context.getBean(PubSubTemplate.class);
                    return receiver == Receiver.BATCHES
                            ? PubSubListenerContainer.forBatches(template, "orders", String.class, 100, this::store)
                            : new PubSubListenerContainer(
                                    template, "orders", String.class, text -> store(List.of(text)));
                });
            }
        });
        if (receiver == Receiver.PLAIN) {
            plain = leader.context().getBean(PubSubTemplate.class).subscribe("orders", message -> {
                store(List.of(message.getPubsubMessage().getData().toStringUtf8()));
                Future<Void> unused = message.ack();
            });
        }
        await().until(() -> server.openStreams() == 1);
    }

    private void store(List<String> texts) {
        clock.skip(callTime);
        stored.addAll(texts);
    }

    private void publish(String key, int first, int last) {
        server.publish(key, texts(key, first, last));
    }

    /** In the order in which they were first stored. */
    private List<String> storedOf(String key) {
        return stored.stream()
                .filter(text -> text.startsWith(key + "-"))
                .distinct()
                .toList();
    }

    private static List<String> texts(String key, int first, int last) {
        return IntStream.rangeClosed(first, last)
                .mapToObj(number -> key + "-" + number)
                .toList();
    }
}
