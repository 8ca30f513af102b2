package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.SurrenderReason;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.support.OrderedPubSubServer;
import io.leasehold.spring.support.PubSubClient;
import io.leasehold.spring.support.Replica;
import io.leasehold.state.StateStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.util.TestPropertyValues;

/** Ordering keys, with the real client against {@link OrderedPubSubServer}. A message's text is its key and its number. */
@NullMarked
class OrderingOnFakeCheck {
    private static final Duration RETRY_POLICY = Duration.ofSeconds(10);
    private static final Duration STEP = Duration.ofMillis(250);

    enum Receiver {
        /** The control: Spring's template alone. */
        PLAIN,
        CONTAINER,
        BATCHES
    }

    private final TestClock clock = TestClock.stopped();
    private final OrderedPubSubServer server = new OrderedPubSubServer(clock::nanoTime);
    private final Queue<String> stored = new ConcurrentLinkedQueue<>();
    private final Queue<String> failed = new ConcurrentLinkedQueue<>();
    private volatile Predicate<String> fails = _ -> false;
    private volatile int failedBeforeFirstStore;
    private @Nullable Subscriber plain;

    @SuppressWarnings("NullAway.Init")
    private Replica leader;

    OrderingOnFakeCheck() throws IOException {}

    @AfterEach
    void close() {
        if (plain != null) {
            plain.stopAsync().awaitTerminated();
        }
        leader.close();
        server.close();
    }

    /** Each key gets a message a second, before and after the recovery. */
    @ParameterizedTest
    @CsvSource({
        "PLAIN, 1, 8", "CONTAINER, 1, 8", "BATCHES, 1, 8",
        "PLAIN, 8, 8", "CONTAINER, 8, 8", "BATCHES, 8, 8",
        "CONTAINER, 1, 20", "CONTAINER, 8, 20", "BATCHES, 8, 20"
    })
    void anOutageKeepsTheOrderOfEachKey(Receiver receiver, int keys, int seconds) {
        server.setPolicies(RETRY_POLICY, 10);
        fails = _ -> true;
        start(receiver);
        publishFor(keys, 1, seconds);

        recover();
        publishFor(keys, seconds + 1, seconds + 4);
        runUntil(() -> Set.copyOf(stored).size() == keys * (seconds + 4));

        keys(keys).forEach(key -> assertThat(storedOf(key)).isEqualTo(texts(key, 1, seconds + 4)));
    }

    /** No time passes after the recovery, so the back-off nacks nothing by itself. */
    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "BATCHES"})
    void aHeldMessageIsRetriedBeforeTheNextOfItsKey(Receiver receiver) {
        server.setPolicies(Duration.ZERO, 10);
        fails = _ -> true;
        keys(2).forEach(key -> publish(key, 1, 1));
        start(receiver);
        await().until(() -> !failed.isEmpty());
        runFor(20);
        await().until(() -> server.outstanding() == 2);

        recover();
        publish("k0", 2, 2);

        await().untilAsserted(() -> assertThat(storedOf("k0")).containsExactly("k0-1", "k0-2"));
    }

    /** The plain client would use up the attempts within a second. */
    @ParameterizedTest
    @CsvSource({"CONTAINER, 2", "CONTAINER, 5", "BATCHES, 5"})
    void anOutageWithoutARetryPolicyCostsNeitherMessagesNorOrder(Receiver receiver, int keys) {
        server.setPolicies(Duration.ZERO, 5);
        fails = _ -> true;
        keys(keys).forEach(key -> publish(key, 1, 10));
        start(receiver);
        runFor(20);

        recover();
        runUntil(Duration.ofSeconds(1), () -> Set.copyOf(stored).size() == 10 * keys);

        keys(keys).forEach(key -> assertThat(storedOf(key)).isEqualTo(texts(key, 1, 10)));
        assertThat(server.deadLetters()).isEmpty();
    }

    /** A stop can cost a second attempt, if its nacks reach the server while one of its streams is open. Only the start is counted. */
    @Test
    void aStartInAnOutageUsesOneAttempt() {
        server.setPolicies(Duration.ZERO, 10);
        fails = _ -> true;
        keys(5).forEach(key -> publish(key, 1, 10));
        start(Receiver.CONTAINER);
        failUntilHeld();
        LeaderLifecycle lifecycle = leader.context().getBean(LeaderLifecycle.class);
        for (int i = 0; i < 2; i++) {
            lifecycle.pause("orders");
            await().until(() -> server.openStreams() == 0);
            runUntil(() -> server.outstanding() == 0);
            int used = server.mostAttempts();
            failed.clear();

            lifecycle.resume("orders");
            failUntilHeld();

            assertThat(server.mostAttempts()).isLessThanOrEqualTo(used + 1);
        }
    }

    /** The retry policy's delay never ends, so only a retry can store a failed message. */
    @ParameterizedTest
    @CsvSource({"PLAIN, false", "CONTAINER, true", "BATCHES, true"})
    void aBadMessageLeavesOtherKeysTheirRetries(Receiver receiver, boolean inOrder) {
        server.setPolicies(Duration.ofHours(1), 10);
        fails = "bad-1"::equals;
        start(receiver);
        failUntilNacked("bad");

        // In a batch, the message fails once more.
        int failures = receiver == Receiver.BATCHES ? 2 : 1;
        fails = text -> text.endsWith("-1") && timesFailed(text) < failures;
        for (String key : keys(10)) {
            publish(key, 1, 2);
            runUntil(Duration.ofMillis(10), () -> stored.contains(key + "-2"));
        }

        assertThat(keys(10)).allMatch(key -> storedOf(key).equals(texts(key, 1, 2)) == inOrder);
    }

    @ParameterizedTest
    @EnumSource
    void manyBadKeysHoldUpOthersOnlyForSeconds(Receiver receiver) {
        server.setPolicies(RETRY_POLICY, 10);
        fails = text -> !text.startsWith("good");
        keys(50).forEach(key -> publish(key, 1, 1));
        publish("good", 1, 20);
        start(receiver);
        await().until(() -> !failed.isEmpty());

        for (int i = 0; i < 10; i++) {
            awaitNoCalls();
            clock.advance(Duration.ofSeconds(1));
        }

        await().untilAsserted(() -> assertThat(stored).containsExactlyElementsOf(texts("good", 1, 20)));
    }

    @ParameterizedTest
    @CsvSource({"CONTAINER, 0", "CONTAINER, 5", "BATCHES, 0", "BATCHES, 5"})
    void goodMessagesPassARunOfBadOnes(Receiver receiver, int maxAttempts) {
        server.setPolicies(RETRY_POLICY, maxAttempts);
        fails = text -> texts("a", 2, 4).contains(text);
        publish("a", 1, 8);
        start(receiver);

        runUntil(Duration.ofSeconds(1), () -> stored.contains("a-8"));

        assertThat(storedOf("a")).containsExactly("a-1", "a-5", "a-6", "a-7", "a-8");
        assertThat(server.deadLetters()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "BATCHES"})
    void onlyTheBadMessageOfAKeyIsDeadLettered(Receiver receiver) {
        server.setPolicies(RETRY_POLICY, 5);
        fails = "a-2"::equals;
        publish("a", 1, 5);
        start(receiver);

        runUntil(Duration.ofSeconds(1), () -> !server.deadLetters().isEmpty() && server.outstanding() == 0);

        assertThat(server.deadLetters()).containsExactly("a-2");
        assertThat(storedOf("a")).containsExactly("a-1", "a-3", "a-4", "a-5");
    }

    @Test
    void noMessageWaitsForOneThatWasDeadLettered() {
        server.setPolicies(RETRY_POLICY, 5);
        fails = "a-1"::equals;
        publish("a", 1, 1);
        start(Receiver.CONTAINER);
        runUntil(Duration.ofSeconds(1), () -> !server.deadLetters().isEmpty());

        publish("a", 2, 2);

        await().untilAsserted(() -> assertThat(stored).containsExactly("a-2"));
    }

    /** The back-off holds them, as in an outage. The clock stands still meanwhile, so none of its pauses ends. */
    @ParameterizedTest
    @CsvSource({"CONTAINER, 2, 1", "CONTAINER, 1, 2", "CONTAINER, 1, 6", "BATCHES, 1, 2"})
    void heldBadMessagesHoldUpNoLaterOne(Receiver receiver, int keys, int bad) {
        server.setPolicies(Duration.ZERO, 10);
        fails = text -> keys(keys).stream().anyMatch(key -> texts(key, 1, bad).contains(text));
        keys(keys).forEach(key -> publish(key, 1, bad));
        start(receiver);
        await().until(() -> !failed.isEmpty());
        runFor(20);
        await().until(() -> server.outstanding() == keys * bad);
        awaitNoCalls();
        long before = timesFailed("k0-1");

        publish("k0", bad + 1, bad + 100);

        await().until(() -> storedOf("k0").size() == 100);
        assertThat(failed.stream().limit(failedBeforeFirstStore))
                .filteredOn("k0-1"::equals)
                .hasSizeLessThan((int) before + 5);
    }

    @Test
    void aLeaderWhoseKeysAllFailOffersTheLease() {
        server.setPolicies(RETRY_POLICY, 10);
        fails = _ -> true;
        keys(5).forEach(key -> publish(key, 1, 10));
        start(Receiver.CONTAINER);

        runUntil(
                Duration.ofSeconds(1),
                () -> leader.events().published().stream()
                        .anyMatch(event -> event instanceof LeadershipLost lost
                                && lost.reason() == SurrenderReason.LISTENER_FAILED));

        assertThat(server.mostAttempts()).isLessThanOrEqualTo(5);
    }

    /** Ends the retries in one step. The clock would otherwise run ahead of the client, and end pauses of the back-off too. */
    private void failUntilHeld() {
        await().until(() -> !failed.isEmpty());
        awaitNoCalls();
        clock.advance(KeyRetries.RETRY_TIME);
        await().until(() -> Set.copyOf(failed).size() >= 10);
        awaitNoCalls();
    }

    private void failUntilNacked(String key) {
        publish(key, 1, 1);
        await().until(() -> failed.contains(key + "-1"));
        runUntil(() -> server.outstanding() == 0);
    }

    private void publishFor(int keys, int first, int last) {
        IntStream.rangeClosed(first, last).forEach(number -> {
            keys(keys).forEach(key -> publish(key, number, number));
            runFor(1);
        });
    }

    /** No client keeps the order if an outage ends between two calls for a key. */
    private void recover() {
        awaitNoCalls();
        fails = _ -> false;
    }

    private void awaitNoCalls() {
        AtomicInteger calls = new AtomicInteger(-1);
        await().pollInterval(Duration.ofMillis(250)).until(() -> calls.getAndSet(failed.size()) == calls.get());
    }

    private long timesFailed(String text) {
        return failed.stream().filter(text::equals).count();
    }

    private void start(Receiver receiver) {
        leader = Replica.start(MemoryStores.lease(), context -> {
            clock.applyTo(context);
            PubSubClient.connect(context, server.address());
            TestPropertyValues.of(
                            "lease.listeners=",
                            "lease.ttl=30s",
                            "lease.renew-interval=2s",
                            "lease.drain-timeout=5s",
                            "lease.retry-delay=2s")
                    .applyTo(context);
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
                // The client nacks the message after an exception.
                store(List.of(message.getPubsubMessage().getData().toStringUtf8()));
                Future<Void> unused = message.ack();
            });
        }
        await().until(() -> server.openStreams() == 1);
    }

    /** A call stores all of its messages or none. */
    private void store(List<String> texts) {
        List<String> refused = texts.stream().filter(fails).toList();
        if (!refused.isEmpty()) {
            failed.addAll(refused);
            throw new IllegalStateException("The database has refused a message");
        }
        if (stored.isEmpty()) {
            failedBeforeFirstStore = failed.size();
        }
        stored.addAll(texts);
    }

    private void runFor(int seconds) {
        long endNs = clock.nanoTime() + Duration.ofSeconds(seconds).toNanos();
        runUntil(() -> clock.nanoTime() >= endNs);
    }

    private void runUntil(BooleanSupplier condition) {
        runUntil(STEP, condition);
    }

    private void runUntil(Duration step, BooleanSupplier condition) {
        await().pollInterval(Duration.ofMillis(20)).until(() -> {
            if (condition.getAsBoolean()) {
                return true;
            }
            clock.advance(step);
            server.catchUp();
            return false;
        });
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

    private static List<String> keys(int count) {
        return IntStream.range(0, count).mapToObj(number -> "k" + number).toList();
    }

    private static List<String> texts(String key, int first, int last) {
        return IntStream.rangeClosed(first, last)
                .mapToObj(number -> key + "-" + number)
                .toList();
    }
}
