package io.leasehold.spring.test;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.NotHolderException;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ScheduledTime;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.LeaderState;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** A test holds the schedules back, and runs a job for a time of its choice. */
class TestJobsTest {
    private static final Instant START = Instant.parse("2026-03-01T12:00:00Z");
    private static final Instant TIME = Instant.parse("2020-02-29T22:00:00Z");
    private static final Duration DAY = Duration.ofDays(1);

    private final Set<String> ran = ConcurrentHashMap.newKeySet();
    private final List<Instant> times = new CopyOnWriteArrayList<>();
    private final ManualScheduler scheduler = new ManualScheduler(START);
    private final DataSource database =
            new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    private final JdbcTemplate jdbc = new JdbcTemplate(database);
    private volatile Callable<?> body = () -> null;

    private final ApplicationContextRunner unscheduled = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withPropertyValues("lease.name=reports", "lease.renew-interval=100ms")
            .withUserConfiguration(TestLeaseConfiguration.class, Advice.class)
            .withBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(database))
            .withBean(Report.class, Report::new);
    private final ApplicationContextRunner scheduled = unscheduled
            .withUserConfiguration(Scheduling.class)
            .withBean(ManualScheduler.class, () -> scheduler)
            .withBean(Jobs.class, Jobs::new);

    @Test
    void byDefaultTheSchedulerRunsEveryJob() {
        scheduled.run(context -> {
            context.getBean(TestLease.class).grant();

            scheduler.runUntil(START.plus(DAY));

            assertThat(ran).containsOnly("delay", "rate", "cron", "once", "catchUp", "everywhere");
        });
    }

    @Test
    void heldSchedulesRunNoJobOfTheLeaseUntilTheNextTest() {
        scheduled.run(context -> {
            TestLease lease = context.getBean(TestLease.class);
            lease.holdSchedules();
            lease.grant();
            scheduler.runUntil(START.plus(DAY));
            // The new term finds a time to catch up.
            lease.revoke();
            lease.grant();
            scheduler.runUntil(START.plus(DAY.multipliedBy(2)));
            assertThat(ran).containsOnly("everywhere");

            lease.reset();
            lease.grant();
            scheduler.runUntil(START.plus(DAY.multipliedBy(3)));
            assertThat(ran).containsOnly("delay", "rate", "cron", "once", "catchUp", "everywhere");
        });
    }

    @Test
    void onlyTheLeaderRunsAJobForEachGivenTimeAndRecordsNone() {
        scheduled.run(context -> {
            TestLease lease = context.getBean(TestLease.class);
            Report report = context.getBean(Report.class);
            lease.holdSchedules();
            lease.runJob(START, report::send);

            lease.grant();
            Map<String, String> records = lease.stateStore().snapshot();
            lease.runJob(TIME, report::send);
            lease.runJob(TIME, report::send);
            lease.runJob(TIME.minus(DAY), report::send);

            assertThat(times).containsExactly(TIME, TIME, TIME.minus(DAY));
            assertThat(lease.stateStore().snapshot()).isEqualTo(records);
            assertThat(ScheduledTime.current()).isEmpty();
        });
    }

    @Test
    void aRunCommitsItsRowsAndCheckpointUnlessItIsFenced() {
        jdbc.execute("create table reports (number int)");
        unscheduled.run(context -> {
            TestLease lease = context.getBean(TestLease.class);
            Report report = context.getBean(Report.class);
            LeaderState state = lease.grant().state();
            body = () -> {
                jdbc.update("insert into reports values (?)", times.size());
                state.commit("last", Integer.toString(times.size()));
                if (times.size() == 2) {
                    lease.fence();
                }
                return null;
            };

            lease.runJob(TIME, report::send);
            assertThatThrownBy(() -> lease.runJob(TIME, report::send)).isInstanceOf(NotHolderException.class);

            assertThat(jdbc.queryForList("select number from reports", Integer.class))
                    .containsExactly(1);
            assertThat(lease.stateStore().snapshot()).containsEntry("last", "1");
        });
    }

    @Test
    void theTestGetsTheExceptionOfTheJob() {
        IOException failure = new IOException("The printer is out of paper");
        body = () -> {
            throw failure;
        };
        unscheduled.run(context -> {
            TestLease lease = context.getBean(TestLease.class);
            lease.grant();

            assertThatThrownBy(() -> lease.runJob(TIME, context.getBean(Report.class)::send))
                    .isSameAs(failure);
        });
    }

    @Test
    void anAsynchronousRunKeepsItsTimeAndTheNextRunWaitsForIt() {
        CompletableFuture<Void> done = new CompletableFuture<>();
        body = done::join;
        unscheduled.run(context -> {
            TestLease lease = context.getBean(TestLease.class);
            Report report = context.getBean(Report.class);
            lease.grant();
            try {
                lease.runJob(TIME, report::sendLater);
                await().until(() -> times.size() == 1);
                lease.runJob(START, report::sendLater);
                await().until(TestJobsTest::aCallWaitsForItsPermit);
            } finally {
                done.complete(null);
            }
            await().untilAsserted(() -> assertThat(times).containsExactly(TIME, START));
        });
    }

    private static boolean aCallWaitsForItsPermit() {
        return Thread.getAllStackTraces().values().stream()
                .flatMap(Stream::of)
                .anyMatch(frame -> frame.getClassName().contains("JobPermits")
                        && frame.getMethodName().equals("acquire"));
    }

    @Test
    void aCallThatReachesNoJobIsRefused() {
        unscheduled.run(context -> {
            TestLease lease = context.getBean(TestLease.class);
            Report report = context.getBean(Report.class);
            lease.grant();

            assertThatIllegalArgumentException()
                    .isThrownBy(() -> lease.runJob(TIME, report::preview))
                    .withMessageContaining("@Scheduled");

            report.send();
            assertThat(times).isEmpty();
        });
    }

    class Report {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 22 1 1 *", zone = "UTC")
        @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
        void send() throws Exception {
            ScheduledTime.current().ifPresent(times::add);
            body.call();
        }

        @LeaderOnly
        @Scheduled(cron = "0 0 22 1 1 *", zone = "UTC")
        @Async
        void sendLater() throws Exception {
            send();
        }

        @LeaderOnly(onStandby = SKIP)
        void preview() {}
    }

    class Jobs {
        @LeaderOnly
        @Scheduled(fixedDelayString = "PT6H")
        void delay() {
            ran.add("delay");
        }

        @LeaderOnly
        @Scheduled(fixedRateString = "PT6H")
        void rate() {
            ran.add("rate");
        }

        @LeaderOnly
        @Scheduled(cron = "0 0 22 * * *", zone = "UTC")
        void cron() {
            ran.add("cron");
        }

        @LeaderOnly
        @Scheduled(initialDelayString = "PT1H")
        void once() {
            ran.add("once");
        }

        @LeaderOnly(catchUp = "1d")
        @Scheduled(cron = "0 0 22 * * *", zone = "UTC")
        void catchUp() {
            ran.add("catchUp");
        }

        @Scheduled(fixedRateString = "PT6H")
        void everywhere() {
            ran.add("everywhere");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement(proxyTargetClass = true)
    @EnableAsync(proxyTargetClass = true)
    static class Advice {}

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    static class Scheduling {}
}
