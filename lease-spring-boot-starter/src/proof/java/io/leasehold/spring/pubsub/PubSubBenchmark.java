package io.leasehold.spring.pubsub;

import static io.leasehold.spring.pubsub.OrderLoad.PREFETCH;
import static io.leasehold.spring.pubsub.OrderReceiver.BATCHES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.faults.FaultProxy;
import io.leasehold.jdbc.PostgresServer;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.pubsub.OrderLoad.Result;
import io.leasehold.spring.pubsub.PubSubFeed.BadOrders;
import io.leasehold.spring.support.PubSubClient;
import io.leasehold.spring.support.PubSubServer;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.transaction.Database;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.util.function.ThrowingConsumer;

/**
 * Measures the throughput on Pub/Sub, and the cost of bad messages. Runs only when it is named:
 * {@code -Dtest=PubSubBenchmark}.
 *
 * <p>The container reads small JSON messages with Google's client, and inserts one row for each into a durable
 * PostgreSQL. The baseline is a plain {@code template.subscribe}, with a hand-written queue for batches. The fake
 * server obeys the prefetch limit, adds no latency, and redelivers a nacked message at once.
 *
 * <p>The two alternate for 5 rounds of 4 seconds, after 2 rounds of warm-up. Each measurement begins after five times
 * the prefetch limit has been handled, so that it includes all redeliveries. The throughput and the heap take
 * about 30 minutes together.
 */
class PubSubBenchmark {
    private static final int ROUNDS = Integer.getInteger("leasehold.bench.rounds", 5);
    private static final int WARM_UP_ROUNDS = 2;

    private record Round(Result own, Result baseline) {}

    /** The loads and their baselines alternate. {@code -Dleasehold.bench.only} selects loads. */
    @Test
    @Timeout(value = 60, unit = TimeUnit.MINUTES)
    void throughput() throws Exception {
        Map<OrderLoad, List<Round>> results = new EnumMap<>(OrderLoad.class);
        try (EmbeddedPostgres server = PostgresServer.builder()
                        .setServerConfig("fsync", "on")
                        .setServerConfig("synchronous_commit", "on")
                        .start();
                FaultProxy database = new FaultProxy(server.getPort())) {
            database.addLatency(Duration.ofNanos(500_000));
            for (int number = -WARM_UP_ROUNDS; number < ROUNDS; number++) {
                for (OrderLoad load : selectedLoads()) {
                    Round round = new Round(load.measure(database), load.measureBaseline(database));
                    if (number >= 0) {
                        results.computeIfAbsent(load, first -> new ArrayList<>())
                                .add(round);
                    }
                }
            }
        }
        results.forEach((load, rounds) -> System.out.printf(
                "Throughput of %s: %s per second, baseline %s, share in %% %s; round trips %s, baseline %s%n",
                load,
                medianAndRange(rounds, "%,.0f", round -> round.own().rate()),
                medianAndRange(rounds, "%,.0f", round -> round.baseline().rate()),
                medianAndRange(
                        rounds,
                        "%.0f",
                        round -> 100 * round.own().rate() / round.baseline().rate()),
                medianAndRange(rounds, "%.2f", round -> round.own().roundTrips()),
                medianAndRange(rounds, "%.2f", round -> round.baseline().roundTrips())));
    }

    private static List<OrderLoad> selectedLoads() {
        String only = System.getProperty("leasehold.bench.only", "");
        return only.isEmpty()
                ? List.of(OrderLoad.values())
                : Stream.of(only.split(",")).map(OrderLoad::valueOf).toList();
    }

    private static String medianAndRange(List<Round> rounds, String format, ToDoubleFunction<Round> figure) {
        List<String> sorted = rounds.stream()
                .mapToDouble(figure)
                .sorted()
                .mapToObj(value -> String.format(Locale.ROOT, format, value))
                .toList();
        return sorted.get(sorted.size() / 2) + " (" + sorted.get(0) + "-" + sorted.get(sorted.size() - 1) + ")";
    }

    /** The handler blocks halfway through the backlog, so this shows both a growing queue and a leak. */
    @ParameterizedTest
    @ValueSource(longs = {200_000, 2_000_000})
    void heapOfBatches(long backlog) throws Exception {
        AtomicLong handled = new AtomicLong();
        CompletableFuture<Boolean> measured = new CompletableFuture<>();
        String database = Database.POSTGRESQL.create();
        try (PubSubFeed feed = new PubSubFeed(backlog, BadOrders.NONE);
                AutoCloseable shop = BATCHES.start(
                        OrderShop.of(feed.address(), database).properties(PREFETCH + 10_000), store -> orders -> {
                            if (handled.addAndGet(orders.size()) >= backlog / 2) {
                                measured.join();
                            }
                        })) {
            await().until(() -> handled.get() >= backlog / 2);
            TimeUnit.SECONDS.sleep(2);
            System.gc();
            long bytes =
                    ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
            System.out.println("Heap in MB, backlog " + backlog + ": " + bytes / 1_000_000);
            measured.complete(true);
            await().until(() -> handled.get() == backlog);
        }
    }

    /** A good message takes 2 ms. A bad one fails at once, and is redelivered without a limit. */
    @ParameterizedTest
    @CsvSource({"1000, 10000", "20, 1000"})
    void badMessages(int prefetch, int messages) {
        for (int percent : List.of(0, 5)) {
            List<Long> rates = Stream.generate(() -> goodMessagesPerSecond(prefetch, messages, percent))
                    .limit(ROUNDS)
                    .sorted()
                    .toList();
            System.out.println("Good messages per second, prefetch " + prefetch + ", " + percent + " % bad: " + rates);
        }
    }

    private static long goodMessagesPerSecond(int prefetch, int messages, int percentBad) {
        Random random = new Random(1);
        List<String> texts = IntStream.range(0, messages)
                .mapToObj(i -> (random.nextInt(100) < percentBad ? "bad " : "good ") + i)
                .toList();
        long good = texts.stream().filter(text -> text.startsWith("good")).count();
        AtomicLong handled = new AtomicLong();
        ThrowingConsumer<String> handler = text -> {
            if (text.startsWith("bad")) {
                throw new IllegalArgumentException("The order is invalid");
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(2));
            handled.incrementAndGet();
        };
        try (PubSubServer server = new PubSubServer();
                Replica leader = Replica.start(MemoryStores.lease(), context -> {
                    PubSubClient.connect(context, server.address());
                    TestPropertyValues.of(
                                    "lease.ttl=30s",
                                    "lease.renew-interval=5s",
                                    "lease.drain-timeout=10s",
                                    PREFETCH + prefetch)
                            .applyTo(context);
                    context.registerBean(
                            PubSubListenerContainer.class,
                            () -> new PubSubListenerContainer(
                                    context.getBean(PubSubTemplate.class), "orders", String.class, handler));
                })) {
            await().until(() -> server.openStreams() == 1);
            long begunNs = System.nanoTime();
            texts.forEach(server::publish);
            await().until(() -> handled.get() == good);
            assertThat(leader.lease().requireEpoch()).isOne();
            return TimeUnit.SECONDS.toNanos(good) / (System.nanoTime() - begunNs);
        }
    }
}
