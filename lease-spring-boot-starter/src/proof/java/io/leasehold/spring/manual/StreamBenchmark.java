package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.mongodb.client.MongoClient;
import io.leasehold.LeaderLease;
import io.leasehold.jdbc.PostgresServer;
import io.leasehold.mongodb.MongoReplicaSet;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.LeaderStream.Reading;
import io.leasehold.spring.internal.runtime.Waits;
import io.leasehold.state.LeaderState;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Measures streams and their recipes on PostgreSQL. Runs only when it is named: {@code -Dtest=StreamBenchmark}.
 *
 * <p>A stream inserts one row for each event, without {@code fsync}. The baseline is a hand-written loop with the same
 * fenced transactions. They alternate for 21 rounds of 400 ms, after 10 rounds of warm-up.
 */
class StreamBenchmark {
    private static final int ROUNDS = Integer.getInteger("leasehold.bench.rounds", 21);
    private static final int WARM_UP_ROUNDS = 10;
    private static final Duration ROUND = Duration.ofMillis(400);
    private static final int HEAP_ROUNDS = 3;
    private static final int HAND_OVERS = 9;

    @AutoClose("shutdown")
    private final ExecutorService loopThread = Executors.newSingleThreadExecutor();

    @ParameterizedTest
    @ValueSource(ints = {1, 100})
    void eventsPerSecond(int batch) {
        BlockingQueue<Consumer<Reading>> streamThread = new LinkedBlockingQueue<>();
        LeaderStream stream = reading -> {
            while (true) {
                streamThread.take().accept(reading);
            }
        };
        application(stream).run(context -> {
            JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
            jdbc.execute("create table if not exists events (number bigint not null)");
            await().until(context.getBean(LeaderLease.class)::isHeld);
            List<Double> streams = new ArrayList<>();
            List<Double> loops = new ArrayList<>();
            List<Double> shares = new ArrayList<>();
            for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
                jdbc.execute("truncate events");
                boolean loopFirst = round % 2 == 0;
                double before = loopFirst ? loopRate(context, batch) : 0;
                CompletableFuture<Double> rate = new CompletableFuture<>();
                streamThread.add(reading -> rate.complete(rate(jdbc, batch, reading::handle)));
                double ofStream = rate.get();
                double ofLoop = loopFirst ? before : loopRate(context, batch);
                if (round >= 0) {
                    streams.add(ofStream);
                    loops.add(ofLoop);
                    shares.add(100 * ofStream / ofLoop);
                }
            }
            print("Events per second, stream, batches of " + batch, streams);
            print("Events per second, loop, batches of " + batch, loops);
            print("Share in %, batches of " + batch, shares);
        });
    }

    /** The baseline: the same fenced transactions, written by hand. */
    private double loopRate(ApplicationContext context, int batch) throws Exception {
        TransactionTemplate transactions = context.getBean(TransactionTemplate.class);
        LeaderState state = context.getBean(LeaderState.class);
        JdbcTemplate jdbc = context.getBean(JdbcTemplate.class);
        BiConsumer<String, Runnable> handle = (position, work) -> transactions.executeWithoutResult(unused -> {
            work.run();
            state.commit("loop", position);
        });
        return loopThread.submit(() -> rate(jdbc, batch, handle)).get();
    }

    private static double rate(JdbcTemplate jdbc, int batch, BiConsumer<String, Runnable> handle) {
        String insert = "insert into events (number) values (?)";
        long begunNs = System.nanoTime();
        long events = 0;
        while (System.nanoTime() - begunNs < ROUND.toNanos()) {
            List<Object[]> rows = LongStream.range(events, events + batch)
                    .mapToObj(number -> new Object[] {number})
                    .toList();
            events += batch;
            handle.accept(Long.toString(events), () -> jdbc.batchUpdate(insert, rows));
        }
        return events * 1e9 / (System.nanoTime() - begunNs);
    }

    @Test
    void heap() throws Exception {
        List<Double> small = new ArrayList<>();
        List<Double> large = new ArrayList<>();
        heapInKb(10_000);
        for (int round = 0; round < HEAP_ROUNDS; round++) {
            small.add(heapInKb(10_000));
            large.add(heapInKb(1_000_000));
        }
        print("Heap in kB, 10,000 waiting events", small);
        print("Heap in kB, 1,000,000 waiting events", large);
    }

    /** Blocks the work of event 1,000, and measures when the feed can send no more. */
    private static double heapInKb(int waiting) throws Exception {
        CompletableFuture<Boolean> blocked = new CompletableFuture<>();
        CompletableFuture<Long> heap = new CompletableFuture<>();
        try (NumberFeed feed = new NumberFeed(1_000 + waiting)) {
            LeaderStream stream = NumberFeed.reader(feed.uri(), number -> {
                if (number == 1_000) {
                    blocked.complete(true);
                    heap.join();
                }
            });
            application(stream).run(context -> {
                blocked.get();
                for (long sent = -1; sent != feed.sent(); pause()) {
                    sent = feed.sent();
                }
                System.gc();
                heap.complete(
                        ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
                System.out.println("The feed has sent " + feed.sent() + " of " + (1_000 + waiting) + " events");
            });
        }
        return heap.get() / 1e3;
    }

    @Test
    void handOverOfAReadThatReturnsAtOnce() {
        handOver("baseline", reading -> {
            CountDownLatch closed = new CountDownLatch(1);
            reading.closeOnStop(closed::countDown);
            closed.await();
        });
    }

    @Test
    void handOverOfServerSentEvents() throws Exception {
        try (NumberFeed feed = new NumberFeed(0)) {
            handOver("server-sent events", NumberFeed.reader(feed.uri(), number -> {}));
        }
    }

    @Test
    void handOverOfAChangeStream() {
        try (MongoReplicaSet server = MongoReplicaSet.start(1);
                MongoClient mongo = server.newClient()) {
            mongo.getDatabase("shop").createCollection("orders");
            handOver("change stream", new OrderChanges(mongo, change -> {}));
        }
    }

    @Test
    void handOverOfAReadThatIgnoresCloseAndInterrupt() {
        CompletableFuture<Boolean> measured = new CompletableFuture<>();
        handOver("ignores close and interrupt", reading -> measured.join());
        measured.complete(true);
    }

    /** Measures from {@code stepDown()} until the successor's {@code read} is called. */
    private static void handOver(String name, LeaderStream silent) {
        BlockingQueue<Long> readsNs = new LinkedBlockingQueue<>();
        ApplicationContextRunner instance = application(reading -> {
            readsNs.add(System.nanoTime());
            silent.read(reading);
        });
        instance.run(first -> {
            readsNs.take();
            instance.run(second -> {
                List<Double> millis = new ArrayList<>();
                for (int round = 0; round < HAND_OVERS; round++) {
                    // Different pauses, so that the step-downs meet different phases of a polling source.
                    Waits.pollWhile(() -> true, Duration.ofMillis(1_000 + 30L * round));
                    LeaderLease leader = (round % 2 == 0 ? first : second).getBean(LeaderLease.class);
                    assertThat(leader.isHeld()).isTrue();
                    assertThat(readsNs).isEmpty();
                    long begunNs = System.nanoTime();
                    leader.stepDown();
                    millis.add((readsNs.take() - begunNs) / 1e6);
                }
                print("Hand-over in ms, " + name, millis);
            });
        });
    }

    /** Instances of a new lease, with the default ttl. */
    private static ApplicationContextRunner application(LeaderStream stream) {
        return Applications.with("jdbc", "transaction")
                .withPropertyValues(
                        "spring.datasource.url=" + PostgresServer.url(),
                        "spring.datasource.username=postgres",
                        "lease.name=" + UUID.randomUUID(),
                        "lease.ttl=30s",
                        "lease.store=jdbc",
                        "lease.jdbc.initialize-schema=always")
                .withBean("events", LeaderStream.class, () -> stream);
    }

    private static void pause() {
        Waits.pollWhile(() -> true, Duration.ofSeconds(1));
    }

    private static void print(String name, List<Double> figures) {
        Collections.sort(figures);
        System.out.printf(
                Locale.ROOT,
                "%s: %,.0f (%,.0f - %,.0f)%n",
                name,
                figures.get(figures.size() / 2),
                figures.get(0),
                figures.get(figures.size() - 1));
    }
}
