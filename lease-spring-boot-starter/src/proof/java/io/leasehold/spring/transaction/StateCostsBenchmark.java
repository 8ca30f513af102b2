package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static io.leasehold.spring.transaction.RoundTripsTest.counted;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaderLease;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateStoreException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.support.TransactionTemplate;
import tools.jackson.databind.json.JsonMapper;

/**
 * Measures how the costs of a state grow with its size, each beside a baseline. Runs only when it is named.
 *
 * <p>The state is in PostgreSQL without {@code fsync}, unless a measurement names MariaDB. Each measurement alternates
 * with its baseline for 11 rounds of 150 ms, after 5 rounds of warm-up. A start has 5 rounds, after one of warm-up.
 */
@NullMarked
class StateCostsBenchmark {
    private static final int ROUNDS = 11;
    private static final int WARM_UP_ROUNDS = 5;
    private static final Duration ROUND = Duration.ofMillis(150);

    private final Random random = new Random(1);
    private final AtomicInteger numbers = new AtomicInteger();

    static class Job {
        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        public void run() {}
    }

    private Map<String, String> entries(int keys, int valueLength) {
        Map<String, String> entries = new HashMap<>();
        while (entries.size() < keys) {
            entries.put(new UUID(random.nextLong(), 0).toString().substring(0, 18), "v".repeat(valueLength));
        }
        return entries;
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 10_000})
    void readInATransaction(int keys) throws SQLException {
        lead(runner(Database.POSTGRESQL.create()), leader -> {
            LeaderState state = leader.state();
            state.commit(entries(keys, 6));
            Runnable reads = () -> {
                for (int read = 0; read < 1_000; read++) {
                    numbers.addAndGet(state.get("last").orElseThrow().length());
                }
            };
            state.commit("last", "1");
            compare(
                    "1,000 reads in a transaction with a checkpoint, " + keys + " keys",
                    () -> {
                        double[] micros = new double[1];
                        leader.store(numbers.incrementAndGet(), () -> micros[0] = micros(reads));
                        return micros[0];
                    },
                    () -> micros(reads));
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 10_000})
    void commitOfOneKey(int keys) throws SQLException {
        lead(counted(Database.POSTGRESQL.create()), leader -> {
            Map<String, String> entries = new TreeMap<>(entries(keys, 6));
            leader.state().commit(entries);
            leader.jdbc().execute("create table checkpoint as select 1 as epoch, '' as entries");
            Runnable commit = () -> leader.state().commitValue("last", numbers.incrementAndGet());
            Runnable byHand = () -> {
                entries.put("last", String.valueOf(numbers.incrementAndGet()));
                String text = JsonMapper.shared().writeValueAsString(entries);
                leader.jdbc().update("update checkpoint set entries = ? where epoch = 1", text);
            };
            compare("A commit of one key, " + keys + " keys", () -> micros(commit), () -> micros(byHand));
            print("  bytes: %,d, baseline %,d", RoundTrips.bytesSent(commit), RoundTrips.bytesSent(byHand));
        });
    }

    /** The baseline is the same start without records. */
    @ParameterizedTest
    @ValueSource(ints = {100, 1_000})
    void firstStart(int jobs) {
        compare("The first start, " + jobs + " jobs", 5, 1, () -> start(jobs, true), () -> start(jobs, false));
    }

    private static double start(int jobs, boolean records) {
        String url = create();
        try (JobCluster cluster = new JobCluster()) {
            cluster.set("lease.job-records=" + records);
            AnnotationConfigApplicationContext context = cluster.prepare(Job.class);
            for (int job = 1; job < jobs; job++) {
                context.registerBean("job" + job, Job.class);
            }
            ManualScheduler scheduler = new ManualScheduler(JobCluster.at("01 01:00"));
            context.registerBean(DataSource.class, () -> RoundTrips.pool(url));
            context.registerBean("taskScheduler", ManualScheduler.class, () -> scheduler);
            long begunNs = System.nanoTime();
            long bytes = RoundTrips.bytesSent(context::refresh);
            double micros = (System.nanoTime() - begunNs) / 1e3;
            assertThat(context.getBean(LeaderLease.class).isHeld()).isTrue();
            print(
                    "  %s commits, %,d bytes",
                    jdbc(url).queryForList("select sequence from lease_state", Long.class), bytes);
            return micros;
        }
    }

    private static String create() {
        try {
            return Database.POSTGRESQL.create();
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    private static JdbcTemplate jdbc(String url) {
        return new JdbcTemplate(new DriverManagerDataSource(url));
    }

    @Test
    void runWithCatchUp() {
        String url = create();
        jdbc(url)
                .execute(
                        "create table runs (time varchar(40)); create table checkpoint as select 1 as epoch, 0 as last");
        try (JobCluster cluster = new JobCluster()) {
            AnnotationConfigApplicationContext context = cluster.prepare(JobRetriesOnServersTest.Nightly.class);
            ManualScheduler scheduler = new ManualScheduler(JobCluster.at("01 01:00"));
            context.registerBean(DataSource.class, () -> RoundTrips.pool(url));
            context.registerBean("taskScheduler", ManualScheduler.class, () -> scheduler);
            context.refresh();
            JobCluster.Instance unused = new JobCluster.Instance(context, scheduler).awaitLeading();
            JdbcTemplate jdbc = new JdbcTemplate(context.getBean(DataSource.class));
            TransactionTemplate transactions = context.getBean(TransactionTemplate.class);
            compareTransactions(
                    "A run with catchUp",
                    () -> {
                        cluster.attempts().clear();
                        scheduler.runUntil(scheduler.clock().instant().plus(Duration.ofDays(1)));
                    },
                    () -> transactions.executeWithoutResult(status -> {
                        jdbc.update("insert into runs values (?)", "now");
                        jdbc.update("update checkpoint set last = ? where epoch = 1", numbers.incrementAndGet());
                    }));
        }
    }

    @Test
    void fencedTransactionOnMariaDb() throws SQLException {
        lead(counted(Database.MARIADB.create()), leader -> {
            TransactionTemplate plain = leader.context().getBean(TransactionTemplate.class);
            compareTransactions(
                    "A fenced transaction on MariaDB",
                    () -> leader.inTransaction(() -> leader.insert(numbers.incrementAndGet())),
                    () -> plain.executeWithoutResult(status -> leader.insert(numbers.incrementAndGet())));
        });
    }

    private static void compareTransactions(String name, Runnable measured, Runnable baseline) {
        compare(name, () -> micros(measured), () -> micros(baseline));
        print("  round trips: %d, baseline %d", RoundTrips.of(measured), RoundTrips.of(baseline));
    }

    /** Run it with a small heap. A full state takes commits, and one that is four times too large is refused. */
    @ParameterizedTest
    @CsvSource({"file, 1, 16777000", "file, 99999, 143", "jdbc, 1, 16777000", "jdbc, 99999, 143"})
    void fullState(String store, int keys, int valueLength, @TempDir Path directory) throws SQLException {
        String[] properties = {"lease.store=" + store, "lease.file.path=" + directory};
        lead(runner(Database.POSTGRESQL.create()).withPropertyValues(properties), leader -> {
            leader.state().commit(entries(keys, valueLength));
            double commit = micros(() -> leader.state().commitValue("last", numbers.incrementAndGet()));
            leader.store(1, () -> {});
            assertThat(leader.storedState().size()).isEqualTo(keys + 1);

            Map<String, String> more = keys == 1 ? entries(1, 3 * valueLength) : entries(3 * keys, 1);
            double refusal = micros(() ->
                    assertThatThrownBy(() -> leader.state().commit(more)).isInstanceOf(StateStoreException.class));
            print(
                    "A full state, %s, %,d keys, heap of %,d MiB: a commit %,.0f ms, a refusal %,.0f ms",
                    store, keys, Runtime.getRuntime().maxMemory() >> 20, commit / 1e3, refusal / 1e3);
        });
    }

    /** The mean time of the calls in one round. */
    private static double micros(Runnable work) {
        long begunNs = System.nanoTime();
        int calls = 0;
        do {
            work.run();
            calls++;
        } while (System.nanoTime() - begunNs < ROUND.toNanos());
        return (System.nanoTime() - begunNs) / 1e3 / calls;
    }

    private static void compare(String name, Supplier<Double> measured, Supplier<Double> baseline) {
        compare(name, ROUNDS, WARM_UP_ROUNDS, measured, baseline);
    }

    private static void compare(
            String name, int rounds, int warmUps, Supplier<Double> measured, Supplier<Double> baseline) {
        List<Double> own = new ArrayList<>();
        List<Double> other = new ArrayList<>();
        for (int round = 0; round < warmUps + rounds; round++) {
            own.add(measured.get());
            other.add(baseline.get());
        }
        print("%s: %s us, baseline %s", name, summary(own, warmUps), summary(other, warmUps));
    }

    private static String summary(List<Double> figures, int warmUps) {
        List<Double> sorted = figures.stream().skip(warmUps).sorted().toList();
        return String.format(
                Locale.ROOT,
                "%,.0f (%,.0f - %,.0f)",
                sorted.get(sorted.size() / 2),
                sorted.getFirst(),
                sorted.getLast());
    }

    @SuppressWarnings("AnnotateFormatMethod")
    private static void print(String format, Object... values) {
        System.out.println(String.format(Locale.ROOT, format, values));
    }
}
