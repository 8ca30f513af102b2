package io.leasehold.spring.integration;

import static io.leasehold.spring.integration.OrderReceiver.BATCHES;
import static io.leasehold.spring.integration.OrderReceiver.CONTAINER;
import static io.leasehold.spring.integration.OrderReceiver.PLAIN;
import static io.leasehold.spring.integration.OrderReceiver.PLAIN_BATCHES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.internal.runtime.Waits;
import io.leasehold.spring.pubsub.OrderShop;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import io.leasehold.spring.support.PubSubClient;
import io.leasehold.spring.support.PubSubServer;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.transaction.Database;
import io.leasehold.store.LeaseStore;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.function.ThrowingConsumer;

/** Measures the throughput on Pub/Sub, a hand-over, and the cost of bad messages. Runs only when it is named: {@code -Dtest=PubSubBenchmark}. */
class PubSubBenchmark {
    private static final int ROUNDS = Integer.getInteger("leasehold.bench.rounds", 5);
    private static final int MESSAGES = 1500;
    private static final String PREFETCH =
            "spring.cloud.gcp.pubsub.subscriber.flow-control.max-outstanding-element-count=";

    private record Load(OrderReceiver receiver, int threads, int percentBad) {}

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void throughputOfReading() throws Exception {
        compare(false, Map.of(new Load(CONTAINER, 4, 0), List.of(new Load(PLAIN, 4, 0))));
    }

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void throughputOfStoring() throws Exception {
        Load plain = new Load(PLAIN, 4, 0);
        Map<Load, List<Load>> baselines = new LinkedHashMap<>();
        baselines.put(new Load(CONTAINER, 4, 0), List.of(plain));
        baselines.put(new Load(BATCHES, 4, 0), List.of(plain, new Load(PLAIN_BATCHES, 4, 0)));
        baselines.put(new Load(BATCHES, 4, 1), List.of(plain));
        baselines.put(new Load(CONTAINER, 32, 0), List.of(new Load(PLAIN, 32, 0)));
        compare(true, baselines);
    }

    /** The handler blocks halfway through the backlog, so this shows both a growing queue and a leak. */
    @ParameterizedTest
    @ValueSource(longs = {200_000, 2_000_000})
    void heapOfBatches(long backlog) throws Exception {
        AtomicLong handled = new AtomicLong();
        CompletableFuture<Boolean> measured = new CompletableFuture<>();
        try (PubSubFeed feed = new PubSubFeed(backlog, 0);
                AutoCloseable shop =
                        BATCHES.start(OrderShop.of(feed.address(), Database.POSTGRESQL.create()), store -> orders -> {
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

    /** The loads alternate, after three rounds of warm-up. */
    private static void compare(boolean stores, Map<Load, List<Load>> baselines) throws Exception {
        String database = Database.POSTGRESQL.create();
        List<Load> loads = baselines.entrySet().stream()
                .flatMap(each -> Stream.concat(Stream.of(each.getKey()), each.getValue().stream()))
                .distinct()
                .toList();
        long[][] rates = new long[loads.size()][ROUNDS];
        for (int round = -3; round < ROUNDS; round++) {
            for (int i = 0; i < loads.size(); i++) {
                rates[i][Math.max(0, round)] = messagesPerSecond(loads.get(i), stores, database);
            }
        }
        baselines.forEach((load, others) -> others.forEach(baseline -> {
            long[] own = rates[loads.indexOf(load)];
            long[] other = rates[loads.indexOf(baseline)];
            System.out.printf(
                    "Messages per second, %s: %s %s, %s %s, share in %% %s%n",
                    stores ? "storing" : "reading",
                    load,
                    sorted(round -> own[round]),
                    baseline,
                    sorted(round -> other[round]),
                    sorted(round -> 100 * own[round] / other[round]));
        }));
    }

    private static List<Long> sorted(IntFunction<Long> ofRound) {
        return IntStream.range(0, ROUNDS).mapToObj(ofRound).sorted().toList();
    }

    private static long messagesPerSecond(Load load, boolean stores, String database) throws Exception {
        JdbcTemplate jdbc = new JdbcTemplate(new DriverManagerDataSource(database));
        jdbc.execute(
                "drop table if exists orders; create table orders (number bigint primary key, text text not null)");
        LongAdder handled = new LongAdder();
        long rate;
        try (PubSubFeed feed = new PubSubFeed(Long.MAX_VALUE, load.percentBad());
                AutoCloseable shop = load.receiver()
                        .start(
                                OrderShop.of(feed.address(), database)
                                        .properties(
                                                "spring.cloud.gcp.pubsub.subscriber.executor-threads=" + load.threads(),
                                                "spring.datasource.hikari.maximum-pool-size=" + (load.threads() + 4)),
                                store -> orders -> {
                                    if (stores) {
                                        store.saveAll(orders);
                                    }
                                    handled.add(orders.size());
                                })) {
            await().until(() -> handled.sum() > 0);
            TimeUnit.SECONDS.sleep(1);
            long before = handled.sum();
            long begunNs = System.nanoTime();
            TimeUnit.SECONDS.sleep(2);
            rate = TimeUnit.SECONDS.toNanos(handled.sum() - before) / (System.nanoTime() - begunNs);
        }
        assertThat(jdbc.queryForObject("select count(*) from orders", Long.class))
                .isEqualTo(stores ? handled.sum() : 0);
        return rate;
    }

    /** The baseline prefetches one message for each thread, so it has nothing to give back. */
    @ParameterizedTest
    @CsvSource({"ROLE, 4", "CONTAINER, 1000", "ROLE, 1000", "BINDING_NAME, 1000"})
    void handOver(PubSubSetUp setUp, int prefetch) {
        List<Long> millis = Stream.generate(() -> measure(setUp, prefetch))
                .limit(ROUNDS)
                .sorted()
                .toList();
        System.out.println("Hand-over in ms, " + setUp + ", prefetch " + prefetch + ": " + millis);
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

    private static long measure(PubSubSetUp setUp, int prefetch) {
        LeaseStore store = MemoryStores.lease();
        try (PubSubServer server = new PubSubServer();
                MessagingInstance leader = setUp.start(server, store, PREFETCH + prefetch);
                MessagingInstance standby = setUp.start(server, store)) {
            CompletableFuture<Long> firstNs = new CompletableFuture<>();
            leader.work().beforeStoring = () -> Waits.pollWhile(() -> true, Duration.ofMillis(200));
            standby.work().beforeStoring = () -> firstNs.complete(System.nanoTime());
            leader.work().proceed();
            standby.work().proceed();
            server.publish(MESSAGES);
            await().until(() -> leader.work().begun.get() > 20);

            long begunNs = System.nanoTime();
            leader.replica().lease().stepDown();
            long millis = TimeUnit.NANOSECONDS.toMillis(firstNs.join() - begunNs);

            server.expireUnreceived();
            await().until(() -> server.acknowledged().size() == MESSAGES);
            assertThat(Stream.concat(leader.work().stored.stream(), standby.work().stored.stream()))
                    .hasSize(MESSAGES)
                    .doesNotHaveDuplicates();
            return millis;
        }
    }
}
