package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.Requirements;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.PubSubClient;
import io.leasehold.spring.support.PubSubEmulator;
import io.leasehold.spring.support.Replica;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;

/** The order of a key's messages after a failure, on Google's emulator. A message's text is its key and its number. */
@NullMarked
@EnabledIf(value = "io.leasehold.Requirements#hasPubSubEmulator", disabledReason = Requirements.NO_EMULATOR)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OrderingOnEmulatorCheck {
    private final PubSubEmulator emulator = new PubSubEmulator();

    OrderingOnEmulatorCheck() throws IOException {}

    @AfterAll
    void close() {
        emulator.close();
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true", "true, true"})
    void oneFailureKeepsTheOrderOfEachKey(boolean deadLetters, boolean batches) {
        try (Shop shop = new Shop(true, deadLetters)) {
            List<String> failed = new CopyOnWriteArrayList<>();
            shop.start(batches, text -> {
                // A batch fails once, and then the message alone.
                if (text.endsWith("-3") && failed.stream().filter(text::equals).count() < (batches ? 2 : 1)) {
                    failed.add(text);
                    throw new IllegalStateException("The database is away");
                }
            });
            for (int from : List.of(0, 20)) {
                IntStream.range(0, 10).forEach(key -> shop.publish("k" + key, from, from + 20));
                await().until(() -> shop.stored.size() == 10 * (from + 20));
            }

            IntStream.range(0, 10)
                    .forEach(key -> assertThat(shop.storedOf("k" + key)).isEqualTo(texts("k" + key, 0, 40)));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withoutDeadLettersLaterMessagesWaitForOneThatWasNacked(boolean batches) {
        try (Shop shop = new Shop(true, false)) {
            AtomicInteger failures = new AtomicInteger();
            shop.publish("a", 0, 30);
            shop.start(batches, text -> {
                // The call and its retry fail. A batch fails before them, unless the message has arrived alone.
                if (text.equals("a-3") && failures.get() < 2) {
                    if (shop.callSize == 1) {
                        failures.incrementAndGet();
                    }
                    shop.clock.skip(KeyRetries.RETRY_TIME);
                    throw new IllegalStateException("The row is locked");
                }
            });

            await().until(() -> shop.stored.size() == 30);
            assertThat(shop.stored).isEqualTo(texts("a", 0, 30));
        }
    }

    /** The method's own retries are used up twice. */
    @Test
    void aRetryableHandlerKeepsTheOrderWithinTheContainersRetries() {
        try (Shop shop = new Shop(true, false);
                var beans = new AnnotationConfigApplicationContext(Retries.class)) {
            AtomicInteger failures = new AtomicInteger();
            Retries retries = beans.getBean(Retries.class);
            shop.publish("a", 0, 10);
            shop.start(
                    false,
                    text -> retries.call(() -> {
                        if (text.equals("a-3") && failures.incrementAndGet() <= 5) {
                            throw new IllegalStateException("The row is locked");
                        }
                    }));

            await().until(() -> shop.stored.size() == 10);
            assertThat(shop.stored).isEqualTo(texts("a", 0, 10));
            assertThat(failures).hasValue(6);
        }
    }

    @EnableResilientMethods
    static class Retries {
        @Retryable(maxRetries = 1, delay = 0)
        public void call(Runnable work) {
            work.run();
        }
    }

    @Test
    void badMessagesHoldUpTheirKeysOnlyUntilTheyReturn() {
        try (Shop shop = new Shop(true, false)) {
            AtomicInteger failures = new AtomicInteger();
            shop.publish("a", 0, 20);
            shop.start(false, text -> {
                if (text.endsWith("2")) {
                    shop.clock.skip(failures.incrementAndGet() == 2 ? KeyRetries.RETRY_TIME : Duration.ZERO);
                    throw new IllegalStateException("The order is invalid");
                }
            });
            await().until(() -> shop.stored.size() == 18);

            assertThat(shop.stored)
                    .isEqualTo(texts("a", 0, 20).stream()
                            .filter(text -> !text.endsWith("2"))
                            .toList());
        }
    }

    @Test
    void withDeadLettersLaterMessagesUseNoAttemptsForABadOne() {
        try (Shop shop = new Shop(true, true)) {
            AtomicInteger failures = new AtomicInteger();
            shop.publish("a", 0, 5);
            shop.start(false, text -> {
                if (text.equals("a-2")) {
                    failures.incrementAndGet();
                    shop.clock.skip(KeyRetries.RETRY_TIME);
                    throw new IllegalStateException("The order is invalid");
                }
            });

            // Five deliveries, and one retry of the first.
            await().until(() -> failures.get() == 6);
            assertThat(shop.stored).containsExactly("a-0", "a-1", "a-3", "a-4");
        }
    }

    @Test
    void theEmulatorDeadLettersAMessageThatAlwaysFails() {
        try (Shop shop = new Shop(false, true)) {
            shop.publish("", 0, 1);
            shop.start(false, text -> {
                throw new IllegalStateException("The order is invalid");
            });

            await().untilAsserted(
                            () -> assertThat(emulator.pull(shop.name + "-dead")).containsExactly("-0"));
        }
    }

    /** The clock stands still, so a retry would never come. */
    @Test
    void anUnorderedSubscriptionIgnoresTheKeys() {
        try (Shop shop = new Shop(false, false)) {
            AtomicInteger failures = new AtomicInteger();
            shop.clock = TestClock.stopped();
            shop.publish("a", 0, 5);
            shop.start(false, text -> {
                if (text.equals("a-0")) {
                    failures.incrementAndGet();
                    throw new IllegalStateException("The order is invalid");
                }
            });

            await().until(() -> failures.get() > 1);
            shop.publish("a", 5, 6);
            await().until(() -> shop.stored.size() == 5);
        }
    }

    @Test
    void aStopEndsARetryAndHandlesNoLaterMessage() {
        try (Shop shop = new Shop(true, false)) {
            AtomicInteger failures = new AtomicInteger();
            shop.clock = TestClock.stopped();
            shop.publish("a", 0, 5);
            Replica leader = shop.start(false, text -> {
                if (text.equals("a-2") && failures.incrementAndGet() == 1) {
                    throw new IllegalStateException("The database is away");
                }
            });
            await().until(() -> failures.get() == 1);

            leader.close();
            assertThat(shop.stored).containsExactly("a-0", "a-1");
        }
    }

    /** The emulator sends the whole backlog at once, whatever the limit is. */
    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true"})
    void aBacklogPassesAShutdownWithoutADuplicate(boolean ordered, boolean deadLetters) {
        try (Shop shop = new Shop(ordered, deadLetters)) {
            IntStream.range(0, 8).forEach(key -> shop.publish("k" + key, 0, 100));
            Replica first = shop.start(false, _ -> LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50)));
            await().until(() -> shop.stored.size() >= 100);

            first.close();
            shop.start(false, _ -> {});

            await().until(() -> shop.stored.size() >= 800);
            assertThat(shop.stored).doesNotHaveDuplicates();
        }
    }

    private static List<String> texts(String key, int from, int to) {
        return IntStream.range(from, to).mapToObj(number -> key + "-" + number).toList();
    }

    private final class Shop implements AutoCloseable {
        final String name = "orders-" + UUID.randomUUID();
        final List<String> stored = new CopyOnWriteArrayList<>();
        final List<Replica> started = new CopyOnWriteArrayList<>();
        final LeaseStore leases = MemoryStores.lease();
        final StateStore states = MemoryStores.state();
        TestClock clock = TestClock.running();
        volatile int callSize;

        Shop(boolean ordered, boolean deadLetters) {
            emulator.create(name, ordered, deadLetters ? 5 : 0);
        }

        void publish(String key, int from, int to) {
            emulator.publish(name, key, texts(key, from, to));
        }

        List<String> storedOf(String key) {
            return stored.stream().filter(text -> text.startsWith(key + "-")).toList();
        }

        /** A call stores all of its messages or none. */
        Replica start(boolean batches, Consumer<String> check) {
            Consumer<List<String>> store = texts -> {
                callSize = texts.size();
                texts.forEach(check);
                stored.addAll(texts);
            };
            Replica leader = Replica.start(leases, context -> {
                clock.applyTo(context);
                context.registerBean(StateStore.class, () -> states);
                // A message that is on its way when its stream closes waits for this deadline.
                TestPropertyValues.of("spring.cloud.gcp.pubsub.subscriber.max-duration-per-ack-extension=10")
                        .applyTo(context);
                PubSubClient.connect(context, "127.0.0.1:" + emulator.port());
                context.registerBean("orders", PubSubListenerContainer.class, () -> {
                    PubSubTemplate template = context.getBean(PubSubTemplate.class);
                    return batches
                            ? PubSubListenerContainer.forBatches(template, name, String.class, 100, store::accept)
                            : new PubSubListenerContainer(
                                    template, name, String.class, text -> store.accept(List.of(text)));
                });
            });
            started.add(leader);
            return leader;
        }

        @Override
        public void close() {
            started.forEach(Replica::close);
        }
    }
}
