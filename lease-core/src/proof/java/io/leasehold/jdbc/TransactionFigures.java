package io.leasehold.jdbc;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.internal.sql.CombinedCheck;
import io.leasehold.state.StateSession;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/**
 * Measures transactions per second on a durable PostgreSQL, with and without the fence. Runs only when named.
 *
 * <p>Each transaction has three statements. The result is the mean of 30 alternating rounds of 300 ms.
 */
class TransactionFigures {
    private static final Duration ROUND = Duration.ofMillis(300);
    private static final int WARM_UP = 10;
    private static final int ROUNDS = 30;

    private enum Kind {
        PLAIN,
        FENCED,
        CHECKPOINT
    }

    @Test
    void figures() throws Exception {
        try (EmbeddedPostgres server = EmbeddedPostgres.builder()
                        .setOverrideWorkingDirectory(
                                Path.of("target", "embedded-postgres").toFile())
                        .setServerConfig("fsync", "on")
                        .setServerConfig("synchronous_commit", "on")
                        .setServerConfig("full_page_writes", "on")
                        .start();
                HikariDataSource pool = pool(server)) {
            try (Connection connection = pool.getConnection();
                    Statement statement = connection.createStatement()) {
                for (String sql : TestDatabase.POSTGRESQL.statements("lease", "lease_state")) {
                    statement.execute(sql);
                }
                statement.execute("create table work (id bigserial primary key, name text)");
            }
            StateSession session = new JdbcStores(pool, JdbcStores.Options.DEFAULTS)
                    .state("orders")
                    .open(1, "a", "lease");
            for (int threads : new int[] {1, 16}) {
                Map<Kind, Long> sums = new EnumMap<>(Kind.class);
                for (int round = -WARM_UP; round < ROUNDS; round++) {
                    for (Kind kind : Kind.values()) {
                        long done = transactions(pool, session, kind, threads);
                        sums.merge(kind, round < 0 ? 0 : done, Long::sum);
                    }
                }
                long plain = Objects.requireNonNull(sums.get(Kind.PLAIN));
                sums.forEach((kind, sum) -> {
                    System.out.printf(
                            "%2d threads, %-10s %6d transactions a second, %3d %%%n",
                            threads, kind, sum * 1000 / ROUNDS / ROUND.toMillis(), 100 * sum / plain);
                });
            }
        }
    }

    private static HikariDataSource pool(EmbeddedPostgres server) {
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl(PostgresServer.url(server.getPort()));
        config.setUsername("postgres");
        config.setMaximumPoolSize(20);
        return new HikariDataSource(config);
    }

    private static long transactions(HikariDataSource pool, StateSession session, Kind kind, int threads)
            throws Exception {
        ExecutorService executor = Executors.newFixedThreadPool(threads);
        long untilNs = System.nanoTime() + ROUND.toNanos();
        LongAdder done = new LongAdder();
        List<Future<?>> all = new ArrayList<>();
        for (int thread = 0; thread < threads; thread++) {
            String key = "key" + thread;
            all.add(executor.submit(() -> {
                while (System.nanoTime() - untilNs < 0) {
                    transaction(pool, session, kind, key);
                    done.increment();
                }
                return null;
            }));
        }
        for (Future<?> one : all) {
            one.get();
        }
        executor.shutdown();
        return done.sum();
    }

    /** A typical transaction of an order service: a query, two rows, and a commit. */
    private static void transaction(HikariDataSource pool, StateSession session, Kind kind, String key)
            throws Exception {
        try (Connection connection = pool.getConnection()) {
            connection.setAutoCommit(false);
            if (kind != Kind.PLAIN) {
                session.tag(connection);
            }
            try (Statement statement = connection.createStatement()) {
                statement.execute("select count(*) from work where id = "
                        + ThreadLocalRandom.current().nextInt(1000));
                statement.execute("insert into work (name) values ('order')");
                statement.execute("insert into work (name) values ('item')");
            }
            StateSession.Joined joined = committed -> committed;
            if (kind != Kind.PLAIN) {
                String number = Long.toString(System.nanoTime());
                Supplier<StateSession.Joined> join = () -> session.join(
                        connection, Duration.ofSeconds(10), kind == Kind.FENCED ? null : before -> Map.of(key, number));
                joined = Objects.requireNonNull(((CombinedCheck) session).withCheck(connection, join));
            }
            connection.commit();
            boolean unused = joined.ended(true);
            connection.setAutoCommit(true);
        }
    }
}
