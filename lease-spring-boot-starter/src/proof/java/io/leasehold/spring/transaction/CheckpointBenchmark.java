package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.jdbc.PostgresServer;
import io.leasehold.state.LeaderState;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.IntConsumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Measures Spring transactions with an insert and a checkpoint on a durable PostgreSQL. Runs only when it is named.
 *
 * <p>The baseline is a hand-written fence: {@code update ... where name = ? and epoch = ?}. The variants alternate on
 * one thread for 41 rounds of 250 ms, after 30 rounds of warm-up.
 */
@NullMarked
class CheckpointBenchmark {
    private static final int ROUNDS = Integer.getInteger("leasehold.bench.rounds", 41);
    private static final int WARM_UP_ROUNDS = 30;
    private static final Duration ROUND = Duration.ofMillis(250);

    private record Variant(String name, IntConsumer transaction, List<Double> rates) {
        Variant(String name, IntConsumer transaction) {
            this(name, transaction, new ArrayList<>());
        }
    }

    private int lastOrder;

    @Test
    void transactionsPerSecond() throws Exception {
        try (EmbeddedPostgres server = PostgresServer.builder()
                .setServerConfig("fsync", "on")
                .setServerConfig("synchronous_commit", "on")
                .start()) {
            new JdbcTemplate(server.getPostgresDatabase()).execute("create database tenants");
            lead(
                    runner(server.getJdbcUrl("postgres", "postgres")),
                    leader -> lead(
                            runner(server.getJdbcUrl("postgres", "tenants")),
                            withTenants -> compare(leader, withTenants)));
        }
    }

    private void compare(OrderApplication leader, OrderApplication withTenants) {
        withTenants.inTransaction(() -> withTenants.jdbc().execute("set local search_path = tenant"));
        List<Variant> variants = List.of(
                new Variant("By hand", byHand(leader)),
                new Variant("Leasehold", withCheckpoint(leader)),
                new Variant("Leasehold, with a separate check", withCheckpoint(withTenants)));
        List<Variant> order = new ArrayList<>(variants);
        for (int round = -WARM_UP_ROUNDS; round < ROUNDS; round++) {
            Collections.rotate(order, 1);
            for (Variant variant : order) {
                double rate = rate(variant.transaction());
                if (round >= 0) {
                    variant.rates().add(rate);
                }
            }
        }
        variants.forEach(variant -> print(variant, variants.get(0)));
        assertThat(leader.health()).isEqualTo("fenced");
        assertThat(withTenants.health()).startsWith("partly fenced");
    }

    private static IntConsumer byHand(OrderApplication application) {
        JdbcTemplate jdbc = application.jdbc();
        jdbc.execute("create table checkpoint (name text primary key, epoch bigint, last text)");
        jdbc.execute("insert into checkpoint values ('orders', 1, '')");
        TransactionTemplate transactions = application.context().getBean(TransactionTemplate.class);
        String fence = "update checkpoint set last = ? where name = ? and epoch = ?";
        return number -> transactions.executeWithoutResult(status -> {
            jdbc.update("insert into orders values (?)", number);
            if (jdbc.update(fence, Integer.toString(number), "orders", 1L) != 1) {
                status.setRollbackOnly();
            }
        });
    }

    private static IntConsumer withCheckpoint(OrderApplication application) {
        JdbcTemplate jdbc = application.jdbc();
        OrderApplication.Job job = application.context().getBean(OrderApplication.Job.class);
        LeaderState state = application.state();
        return number -> job.run(() -> {
            jdbc.update("insert into orders values (?)", number);
            state.commit("last", Integer.toString(number));
        });
    }

    private double rate(IntConsumer transaction) {
        int before = lastOrder;
        long begunNs = System.nanoTime();
        while (System.nanoTime() - begunNs < ROUND.toNanos()) {
            transaction.accept(++lastOrder);
        }
        return (lastOrder - before) * 1e9 / (System.nanoTime() - begunNs);
    }

    private static void print(Variant variant, Variant baseline) {
        List<Double> shares = new ArrayList<>();
        for (int round = 0; round < ROUNDS; round++) {
            shares.add(100 * variant.rates().get(round) / baseline.rates().get(round));
        }
        System.out.printf("%s: %s per second, %s %%%n", variant.name(), summary(variant.rates()), summary(shares));
    }

    private static String summary(List<Double> figures) {
        List<Double> sorted = figures.stream().sorted().toList();
        return String.format(
                Locale.ROOT, "%,.0f (%,.0f - %,.0f)", sorted.get(ROUNDS / 2), sorted.get(0), sorted.get(ROUNDS - 1));
    }
}
