package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.TestClock;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;

/** PostgreSQL's primary goes silent within the transaction of the README's job, and its replica is promoted. */
@NullMarked
@Tag("servers")
@Tag("full")
@ExtendWith(OutputCaptureExtension.class)
class SilentPrimaryTest {
    private static final Duration TTL = Duration.ofHours(1);
    private static final Duration HANG = Duration.ofMinutes(5);

    private final TestClock clock = TestClock.running();
    private final AtomicBoolean silenceInNextRun = new AtomicBoolean();
    private final CountDownLatch silent = new CountDownLatch(1);

    @TempDir
    Path directory;

    private interface Scenario {
        void run(ReplicatedPostgres database, ApplicationContext first, ApplicationContext second) throws Exception;
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    static class Scheduling {}

    @Test
    void afterALatePromotionTheStandbyTakesOverBeforeTheStepDownTimeout(CapturedOutput log) throws Exception {
        silenceDuringTheJob("", (database, first, second) -> {
            LeaderLease leader = first.getBean(LeaderLease.class);
            LeaderLease standby = second.getBean(LeaderLease.class);
            clock.advance(TTL.minus(leader.settings().drainTimeout()));
            await().until(() -> leader.status().phase() == Phase.DRAINING);

            database.promoteReplica();
            long last = lastOrder(database);
            awaitRenewal(leader);
            Instant limit = clock.instant().plus(TTL.multipliedBy(5));
            // Small steps leave the leader time to renew, if it still does.
            clock.advanceUntil(
                    Duration.ofSeconds(30),
                    () -> standby.isHeld() || clock.instant().isAfter(limit));

            assertThat(leader.isHeld()).isFalse();
            assertWorkResumes(database, last);
            assertThat(standby.requireEpoch()).isEqualTo(2);
            assertThat(log).contains("epoch 1 ends: no renewal was confirmed in time");
            assertThat(gauge(first, "lease.calls.hanging")).isOne();
        });
    }

    @Test
    void afterAnEarlyPromotionTheTermGoesOnAndTheHangingJobIsReported(CapturedOutput log) throws Exception {
        silenceDuringTheJob("", (database, first, second) -> {
            LeaderLease leader = first.getBean(LeaderLease.class);
            database.promoteReplica();
            long last = lastOrder(database);
            awaitRenewal(leader);

            clock.advance(HANG);
            await().untilAsserted(() -> assertThat(log.getAll())
                    .containsPattern(
                            "(?s)readOrders.* hasn't finished.*socketTimeout.*Stack trace of.*org.postgresql"));
            awaitRenewal(leader);

            assertThat(gauge(first, "lease.calls.hanging")).isOne();
            assertThat(gauge(first, "lease.calls.oldest")).isGreaterThanOrEqualTo((double) HANG.toSeconds());
            assertThat(gauge(second, "lease.calls.hanging")).isZero();
            assertThat(leader.requireEpoch()).isOne();
            assertThat(lastOrder(database)).isEqualTo(last);
        });
    }

    @Test
    void afterAnEarlyPromotionASocketTimeoutResumesTheJobInTheSameTerm() throws Exception {
        silenceDuringTheJob("&socketTimeout=10", (database, first, second) -> {
            long last = lastOrder(database);
            database.promoteReplica();

            assertWorkResumes(database, last);
            assertThat(first.getBean(LeaderLease.class).requireEpoch()).isOne();
            assertThat(gauge(first, "lease.calls.hanging")).isZero();
        });
    }

    private void silenceDuringTheJob(String urlParameters, Scenario scenario) throws Exception {
        try (ReplicatedPostgres database = new ReplicatedPostgres(directory, urlParameters)) {
            new JdbcTemplate(database.address()).execute(Manual.readme().code("sql", "orders"));
            ApplicationContextRunner instance = instance(database);
            instance.run(first -> {
                await().ignoreExceptions().until(() -> lastOrder(database) > 0);
                instance.run(second -> {
                    try {
                        silenceInNextRun.set(true);
                        await().until(() -> silent.getCount() == 0);
                        scenario.run(database, first, second);
                    } finally {
                        database.cutOldConnections();
                    }
                });
            });
        }
    }

    private ApplicationContextRunner instance(ReplicatedPostgres database) {
        OrderFeed feed = last -> {
            if (silenceInNextRun.getAndSet(false)) {
                database.silencePrimary();
                silent.countDown();
            }
            return List.of(new Order(last + 1, "tea"));
        };
        return Applications.configured(
                        Applications.with("autoconfigure.aop", "autoconfigure.task", "jdbc", "transaction"),
                        Manual.readme().code("yaml", "store: jdbc"))
                .withPropertyValues("lease.renew-interval=3s")
                .withInitializer(clock::applyTo)
                .withBean(HikariDataSource.class, () -> pool(database))
                .withBean(OrderFeed.class, () -> feed)
                .withUserConfiguration(Scheduling.class, OrderReader.class);
    }

    /** The pool tests each idle connection to the old primary in real time. */
    private static HikariDataSource pool(ReplicatedPostgres database) {
        HikariDataSource pool = new HikariDataSource();
        pool.setDataSource(database.address());
        pool.setMinimumIdle(0);
        pool.setValidationTimeout(1000);
        return pool;
    }

    private void awaitRenewal(LeaderLease leader) {
        Instant now = clock.instant();
        await().untilAsserted(() -> assertThat(leader.status().lastConfirmed()).isAfter(now));
    }

    private static void assertWorkResumes(ReplicatedPostgres database, long last) {
        await().until(() -> lastOrder(database) > last);
        List<Long> orders = database.onReplica().queryForList("select number from orders order by number", Long.class);
        assertThat(orders)
                .isEqualTo(LongStream.rangeClosed(1, orders.size()).boxed().toList());
    }

    private static long lastOrder(ReplicatedPostgres database) {
        return database.onReplica()
                .queryForList("select coalesce(max(number), 0) from orders", Long.class)
                .get(0);
    }

    private static double gauge(ApplicationContext context, String name) {
        MeterRegistry registry = new SimpleMeterRegistry();
        context.getBean("leaseMetrics", MeterBinder.class).bindTo(registry);
        return registry.get(name).gauge().value();
    }
}
