package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.api.gax.core.InstantiatingExecutorProvider;
import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.support.DefaultSubscriberFactory;
import io.leasehold.SurrenderReason;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.support.OrderedPubSubServer;
import io.leasehold.spring.support.PrefetchLimits;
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
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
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
    private final Queue<Integer> sizes = new ConcurrentLinkedQueue<>();
    private Consumer<DefaultSubscriberFactory> factory = _ -> {};
    private volatile Predicate<String> fails = _ -> false;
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

    @ParameterizedTest
    @CsvSource({"PLAIN, 1", "CONTAINER, 1", "BATCHES, 1", "PLAIN, 8", "CONTAINER, 8", "BATCHES, 8"})
    void anOutageKeepsTheOrderOfEachKey(Receiver receiver, int keys) {
        server.setPolicies(RETRY_POLICY, 10);
        fails = _ -> true;
        keys(keys).forEach(key -> publish(key, 1, 4));
        start(receiver);
        await().until(() -> !failed.isEmpty());
        runUntil(() -> server.outstanding() == 0);
        assertThat(Set.copyOf(failed)).hasSize(4 * keys);
        runFor(4);

        fails = _ -> false;
        keys(keys).forEach(key -> publish(key, 5, 5));
        runUntil(() -> Set.copyOf(stored).size() == 5 * keys);

        keys(keys).forEach(key -> assertThat(storedOf(key)).isEqualTo(texts(key, 1, 5)));
        assertThat(server.mostAttempts()).isEqualTo(2);
    }

    /** Plain Spring has nacked the first message by the time the others are published, so the server keeps them. */
    @ParameterizedTest
    @EnumSource
    void anOutageWithSlowFailuresKeepsTheOrder(Receiver receiver) {
        server.setPolicies(RETRY_POLICY, 10);
        fails = _ -> {
            clock.skip(Duration.ofSeconds(2));
            return clock.nanoTime() < Duration.ofSeconds(11).toNanos();
        };
        start(receiver);
        publish("a", 1, 1);
        await().until(() -> receiver == Receiver.PLAIN ? server.outstanding() == 0 : !failed.isEmpty());
        publish("a", 2, 5);

        runUntil(() -> Set.copyOf(stored).size() == 5);

        assertThat(storedOf("a")).isEqualTo(texts("a", 1, 5));
    }

    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "BATCHES"})
    void withoutDeadLettersAFailureOfSecondsKeepsTheOrderOfABusyKey(Receiver receiver) {
        server.setPolicies(RETRY_POLICY, 0);
        fails = "a-1"::equals;
        publish("a", 1, 600);
        publish("b", 1, 1);
        start(receiver);
        await().until(() -> stored.contains("b-1"));
        runUntil(() -> server.outstanding() == 0);

        fails = _ -> false;
        runUntil(() -> stored.size() == 601);

        assertThat(storedOf("a")).isEqualTo(texts("a", 1, 600));
    }

    /** The plain client would use up the attempts within a second. */
    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "BATCHES"})
    void aLongOutageWithoutARetryPolicyDeadLettersNoMessage(Receiver receiver) {
        server.setPolicies(Duration.ZERO, 5);
        fails = _ -> true;
        publish("a", 1, 20);
        start(receiver);
        runUntil(Duration.ofSeconds(2), () -> server.mostAttempts() == 3);
        assertThat(Duration.ofNanos(clock.nanoTime())).isGreaterThanOrEqualTo(Duration.ofSeconds(60));

        fails = _ -> false;
        runUntil(() -> Set.copyOf(stored).size() == 20);

        assertThat(storedOf("a")).isEqualTo(texts("a", 1, 20));
        assertThat(server.deadLetters()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"PLAIN, false", "CONTAINER, true", "BATCHES, true"})
    void aBadMessageLeavesOtherKeysTheirRetries(Receiver receiver, boolean inOrder) {
        server.setPolicies(RETRY_POLICY, 10);
        fails = "bad-1"::equals;
        publish("bad", 1, 2);
        start(receiver);
        runUntil(Duration.ofSeconds(1), () -> stored.contains("bad-2"));

        // In a batch, the message fails once more.
        int failures = receiver == Receiver.BATCHES ? 2 : 1;
        fails = text -> text.equals("bad-1")
                || (text.endsWith("-1") && failed.stream().filter(text::equals).count() < failures);
        keys(10).forEach(key -> publish(key, 1, 2));
        runUntil(() -> keys(10).stream().allMatch(key -> storedOf(key).size() == 2));

        assertThat(keys(10)).allMatch(key -> storedOf(key).equals(texts(key, 1, 2)) == inOrder);
    }

    /** The clock stands still, so no retry comes. */
    @ParameterizedTest
    @EnumSource
    void manyBadKeysHoldUpNoOtherKey(Receiver receiver) {
        server.setPolicies(RETRY_POLICY, 10);
        fails = text -> !text.startsWith("good");
        keys(50).forEach(key -> publish(key, 1, 2));
        publish("good", 1, 20);
        start(receiver);

        await().untilAsserted(() -> assertThat(stored).containsExactlyElementsOf(texts("good", 1, 20)));
    }

    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "BATCHES"})
    void aKeyWithManyBadMessagesWaitsOnlyForTheFirst(Receiver receiver) {
        server.setPolicies(Duration.ofHours(1), 10);
        fails = text -> text.endsWith("1") || text.endsWith("2");
        publish("a", 1, 100);
        start(receiver);
        runUntil(Duration.ofSeconds(1), () -> !stored.isEmpty());

        await().untilAsserted(() -> assertThat(stored)
                .containsExactlyElementsOf(
                        texts("a", 1, 100).stream().filter(fails.negate()).toList()));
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
    void aBadMessageThatNoOtherWaitsForIsNackedSoon() {
        server.setPolicies(Duration.ofHours(1), 10);
        fails = _ -> true;
        publish("a", 1, 1);
        start(Receiver.CONTAINER);
        await().until(() -> !failed.isEmpty());

        runFor(7);

        await().until(() -> {
            clock.ringAlarms();
            return server.outstanding() == 0;
        });
    }

    @ParameterizedTest
    @CsvSource({"1, 1200", "5, 2"})
    void badMessagesHoldUpGoodOnesOnlyForTheirRetries(int keys, int messages) {
        server.setPolicies(Duration.ofHours(1), 10);
        fails = text -> text.endsWith("-1");
        keys(keys).forEach(key -> publish(key, 1, messages));
        start(Receiver.CONTAINER);

        runUntil(() -> keys(keys).stream().allMatch(key -> stored.contains(key + "-2")));

        assertThat(Duration.ofNanos(clock.nanoTime())).isLessThan(KeyOrder.LONG_RETRY_TIME);
    }

    @Test
    void aKeyHasRetriesAgainSomeTimeAfterADeadLetter() {
        server.setPolicies(Duration.ZERO, 1);
        fails = text -> text.equals("a-1") || (text.equals("a-2") && !failed.contains(text));
        publish("a", 1, 1);
        start(Receiver.CONTAINER);
        runUntil(() -> !server.deadLetters().isEmpty());
        clock.advance(ReturnedMessages.KEY_TIME);

        publish("a", 2, 3);

        runUntil(() -> stored.contains("a-3"));
        assertThat(stored).containsExactly("a-2", "a-3");
    }

    @Test
    void aStopHandlesTheRedeliveredMessagesBehindARetryThatHasSucceeded() {
        server.setPolicies(Duration.ZERO, 5);
        fails = "a-1"::equals;
        publish("a", 1, 10);
        start(Receiver.CONTAINER);
        await().until(() -> !failed.isEmpty());
        LeaderLifecycle lifecycle = leader.context().getBean(LeaderLifecycle.class);
        lifecycle.pause("orders");
        runUntil(() -> server.outstanding() == 0 && server.openStreams() == 0);
        failed.clear();
        fails = text -> {
            if (text.equals("a-2")) {
                await().until(() -> server.openStreams() == 0);
            }
            return failed.isEmpty();
        };
        lifecycle.resume("orders");
        runUntil(() -> stored.contains("a-1"));

        lifecycle.pause("orders");

        await().untilAsserted(() -> assertThat(stored).containsExactlyElementsOf(texts("a", 1, 10)));
    }

    @Test
    void theMessagesBehindARetryAreBatchedAgain() {
        fails = _ -> true;
        publish("a", 1, 1);
        start(Receiver.BATCHES);
        await().until(() -> !failed.isEmpty());
        publish("a", 2, 300);
        publish("b", 1, 1);
        await().until(() -> failed.contains("b-1"));

        fails = _ -> false;
        runUntil(() -> stored.size() == 301);

        assertThat(storedOf("a")).isEqualTo(texts("a", 1, 300));
        assertThat(sizes).containsExactlyInAnyOrder(1, 1, 100, 100, 99);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void retriesKeepToTheApplicationsNumberOfThreads(boolean subscriberCreatesThem) {
        AtomicInteger running = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();
        fails = text -> {
            most.accumulateAndGet(running.incrementAndGet(), Math::max);
            clock.advance(Duration.ofMillis(50));
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
            running.decrementAndGet();
            return text.endsWith("-1") && !failed.contains(text);
        };
        keys(10).forEach(key -> publish(key, 1, 3));
        if (subscriberCreatesThem) {
            factory = made -> made.setExecutorProvider(InstantiatingExecutorProvider.newBuilder()
                    .setExecutorThreadCount(1)
                    .build());
        }
        start(Receiver.CONTAINER, "spring.cloud.gcp.pubsub.subscriber.executor-threads=1");

        runUntil(() -> stored.size() == 30);

        assertThat(most).hasValue(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "BATCHES"})
    void aPauseReturnsTheWaitingMessagesInOrder(Receiver receiver) {
        server.setPolicies(Duration.ZERO, 5);
        fails = "a-2"::equals;
        publish("a", 1, 10);
        start(receiver);
        await().until(() -> !failed.isEmpty() && server.outstanding() == 9);
        LeaderLifecycle lifecycle = leader.context().getBean(LeaderLifecycle.class);

        lifecycle.pause("orders");
        runUntil(() -> server.outstanding() == 0 && server.openStreams() == 0);
        assertThat(stored).containsExactly("a-1");
        fails = _ -> false;
        lifecycle.resume("orders");

        runUntil(() -> stored.size() == 10);
        assertThat(stored).containsExactlyElementsOf(texts("a", 1, 10));
    }

    @Test
    void aLeaderWhoseKeysAllFailOffersTheLease() {
        fails = _ -> true;
        keys(5).forEach(key -> publish(key, 1, 1));
        start(Receiver.CONTAINER);

        runUntil(
                Duration.ofMinutes(2),
                () -> leader.events().published().stream()
                        .anyMatch(event -> event instanceof LeadershipLost lost
                                && lost.reason() == SurrenderReason.LISTENER_FAILED));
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
        fails = _ -> {
            clock.skip(Duration.ofSeconds(1));
            return false;
        };
        publish("slow", 1, 12);
        start(Receiver.CONTAINER);
        await().until(() -> stored.size() == 12 && server.outstanding() == 0);
        await().until(() -> !PrefetchLimits.stored(leader.lease()).isEmpty());
        LeaderLifecycle lifecycle = leader.context().getBean(LeaderLifecycle.class);
        lifecycle.pause("orders");
        runUntil(() -> server.openStreams() == 0);
        fails = _ -> false;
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

    private void start(Receiver receiver, String... properties) {
        leader = Replica.start(MemoryStores.lease(), context -> {
            clock.applyTo(context);
            PubSubClient.connect(context, server.address());
            TestPropertyValues.of("lease.listeners=").and(properties).applyTo(context);
            context.registerBean(StateStore.class, MemoryStores::state);
            if (receiver != Receiver.PLAIN) {
                context.registerBean("orders", PubSubListenerContainer.class, () -> {
                    PubSubTemplate template = context.getBean(PubSubTemplate.class);
                    factory.accept((DefaultSubscriberFactory) template.getSubscriberFactory());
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
        sizes.add(texts.size());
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
