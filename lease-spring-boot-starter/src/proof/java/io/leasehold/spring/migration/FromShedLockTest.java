package io.leasehold.spring.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.TestClock;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.support.ManualScheduler;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import javax.sql.DataSource;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.provider.jdbctemplate.JdbcTemplateLockProvider;
import net.javacrumbs.shedlock.spring.annotation.EnableSchedulerLock;
import net.javacrumbs.shedlock.spring.annotation.SchedulerLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.target.SingletonTargetSource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** A nightly job on Spring's scheduling. The test sets the time, and decides in which order the instances reach it. */
@Tag("full")
class FromShedLockTest {
    private final TestClock clock = TestClock.stoppedAt(Instant.parse("2030-01-01T12:00:00Z"));
    private final Fleet fleet = new Fleet();
    private final List<Instance> runs = new CopyOnWriteArrayList<>();
    private final AtomicReference<Runnable> duringTheRun = new AtomicReference<>(() -> {});

    @BeforeEach
    void prepareShedLock() {
        ClockProvider.setClock(clock.withZone(ZoneOffset.UTC));
        fleet.jdbc().sql("""
                create table shedlock (name varchar(64) primary key, lock_until timestamp not null,
                    locked_at timestamp not null, locked_by varchar(255) not null)
                """).update();
    }

    @AfterEach
    void close() {
        fleet.close();
        ClockProvider.setClock(Clock.systemUTC());
    }

    @Test
    void withoutTheFirstStepAnOldAndANewInstanceRunTheJobAtOnce() {
        Instance old = start(Release.OLD);
        Instance leader = start(Release.FINAL).awaitLead();

        assertThat(overlappingNight(old, leader)).containsExactly(old, leader);
    }

    @Test
    void inTheFirstStepARunningJobExcludesTheOtherRelease() {
        Instance old = start(Release.OLD);
        Instance leader = start(Release.BOTH).awaitLead();

        assertThat(overlappingNight(old, leader)).containsExactly(old);
        assertThat(overlappingNight(leader, old)).containsExactly(leader);
    }

    @Test
    void inTheFirstStepLockAtLeastForExcludesALateInstance() {
        Instance old = start(Release.OLD);
        Instance leader = start(Release.BOTH).awaitLead();

        assertThat(night(old, leader)).containsExactly(old);
        assertThat(night(leader, old)).containsExactly(leader);
    }

    /** With the lock, a standby would keep all other instances from running the job. */
    @Test
    void aStandbyDoesNotTakeTheLockEvenIfShedLocksAdviceHasTheHighestPrecedence() {
        Instance leader = start(Release.BOTH).awaitLead();
        Instance standby = start(Release.BOTH);
        Instance reordered = start(Release.BOTH_WITH_SHEDLOCK_FIRST);

        assertThat(night(standby, reordered, leader)).containsExactly(leader);
    }

    /** In that mode ShedLock takes the lock of the method that the scheduler's task names. */
    @Test
    void withTheSchedulerProxyOnlyTheLeaderCompetesForTheLock() {
        Instance old = start(Release.OLD);
        Instance leader = start(Release.BOTH_WITH_SCHEDULER_PROXY).awaitLead();
        Instance standby = start(Release.BOTH_WITH_SCHEDULER_PROXY);

        assertThat(overlappingNight(old, leader)).containsExactly(old);
        assertThat(night(standby, leader, old)).containsExactly(leader);
    }

    @ParameterizedTest
    @CsvSource({"BOTH, FINAL", "FINAL, BOTH"})
    void inTheSecondStepOnlyTheLeaderRunsTheJob(Release ofLeader, Release ofStandby) {
        Instance leader = start(ofLeader).awaitLead();
        Instance standby = start(ofStandby);

        assertThat(night(standby, leader)).containsExactly(leader);
        assertThat(overlappingNight(leader, standby)).containsExactly(leader);
    }

    @Test
    void theJobRunsOnceANightDuringBothStepsAndTheirRollback() {
        List<Instance> running = new ArrayList<>(List.of(start(Release.OLD), start(Release.OLD)));
        for (Release next : List.of(Release.BOTH, Release.FINAL, Release.BOTH, Release.OLD)) {
            for (int replaced = 0; replaced < 2; replaced++) {
                running.add(start(next));
                running.remove(0).context().close();
                fleet.advanceUntil(() -> running.stream().anyMatch(Instance::leads)
                        || running.stream().allMatch(instance -> instance.release() == Release.OLD));

                assertThat(night(running.get(0), running.get(1))).hasSize(1);
                assertThat(night(running.get(1), running.get(0))).hasSize(1);
            }
        }
    }

    /** Release 2 has no {@code lockAtLeastFor}. */
    @Test
    void inTheSecondStepALateSuccessorDoesNotRepeatTheRun() {
        Instance leader = start(Release.BOTH).awaitLead();
        Instance successor = start(Release.FINAL);
        night(leader);

        leader.context().close();
        successor.awaitLead().runDueTasks();

        assertThat(runs).containsExactly(leader);
    }

    @Test
    void aRunThatTheLeaderLeftToAnOldInstanceIsNotCaughtUp() {
        Instance old = start(Release.OLD);
        Instance leader = start(Release.BOTH).awaitLead();
        night(old, leader);
        leader.context().close();

        catchUpAfter(Duration.ofHours(1));

        assertThat(runs).containsExactly(old);
    }

    @ParameterizedTest
    @CsvSource({"PT5H, 2", "PT7H, 1"})
    void anUnrecordedRunOfAnOldInstanceIsRepeatedOnlyWithinTheCatchUpTime(Duration later, int expectedRuns) {
        Instance old = start(Release.OLD);
        Instance leader = start(Release.BOTH).awaitLead();
        night(leader, old);
        leader.context().close();
        night(old);
        old.context().close();

        catchUpAfter(later);

        assertThat(runs).hasSize(expectedRuns);
    }

    private void catchUpAfter(Duration time) {
        clock.skip(time);
        Instance leader = start(Release.CATCHING_UP);
        fleet.advanceUntil(() -> leader.leads() && leader.scheduler().hasTasks());
        leader.runDueTasks();
    }

    /** The instances reach two o'clock one after the other. Returns those that ran the job. */
    private List<Instance> night(Instance... order) {
        runs.clear();
        clock.skipTo(clock.instant().truncatedTo(ChronoUnit.DAYS).plus(Duration.ofHours(26)));
        List.of(order).forEach(Instance::runDueTasks);
        return List.copyOf(runs);
    }

    /** The second instance reaches two o'clock while the first runs the job, and after {@code lockAtLeastFor}. */
    private List<Instance> overlappingNight(Instance first, Instance second) {
        duringTheRun.set(() -> {
            clock.skip(Duration.ofMinutes(10));
            second.runDueTasks();
        });
        return night(first);
    }

    private Instance start(Release release) {
        var started = new AtomicReference<Instance>();
        var scheduler = new ManualScheduler(clock, ZoneOffset.UTC);
        // As a SchedulingConfigurer, the scheduler would register itself instead of ShedLock's proxy.
        TaskScheduler plainScheduler = ProxyFactory.getProxy(TaskScheduler.class, new SingletonTargetSource(scheduler));
        Reports reports = () -> {
            runs.add(started.get());
            duringTheRun.getAndSet(() -> {}).run();
        };
        Consumer<AnnotationConfigApplicationContext> beans = context -> {
            context.registerBean("taskScheduler", TaskScheduler.class, () -> plainScheduler);
            context.registerBean(Reports.class, () -> reports);
            context.registerBean("reportJob", release.job);
            context.register(release.configuration);
        };
        var context = release == Release.OLD
                ? fleet.startWithoutLeasehold(beans)
                : fleet.start(beans.andThen(leasehold -> leasehold.register(LeaderProbe.class)));
        var instance = new Instance(release, context, scheduler, fleet);
        started.set(instance);
        return instance;
    }

    private record Instance(
            Release release, ConfigurableApplicationContext context, ManualScheduler scheduler, Fleet fleet) {
        /** Waits for the tasks. Each has its own thread, because both libraries remember a thread's running call. */
        void runDueTasks() {
            scheduler.runDueOn(task -> new Thread(task).start());
            assertThat(scheduler.failures()).isEmpty();
        }

        boolean leads() {
            return release != Release.OLD
                    && context.getBean(LeaderProbe.class).call().isPresent();
        }

        Instance awaitLead() {
            fleet.advanceUntil(this::leads);
            return this;
        }

        @Override
        public String toString() {
            return release + " " + context.getId();
        }
    }

    enum Release {
        OLD(OldJob.class, ShedLock.class),
        BOTH(JobWithBoth.class, ShedLock.class),
        BOTH_WITH_SHEDLOCK_FIRST(JobWithBoth.class, ShedLockFirst.class),
        BOTH_WITH_SCHEDULER_PROXY(JobWithBoth.class, SchedulerProxy.class),
        FINAL(FinalJob.class, Scheduling.class),
        CATCHING_UP(JobWithCatchUp.class, Scheduling.class);

        final Class<?> job;
        final Class<?> configuration;

        Release(Class<?> job, Class<?> configuration) {
            this.job = job;
            this.configuration = configuration;
        }
    }

    interface Reports {
        void send();
    }

    /** {@code isHeld()} is true before calls are admitted. */
    static class LeaderProbe {
        @LeaderOnly
        Optional<Boolean> call() {
            return Optional.of(true);
        }
    }

    @EnableScheduling
    static class Scheduling {}

    static class Locks extends Scheduling {
        @Bean
        LockProvider lockProvider(DataSource database) {
            return new JdbcTemplateLockProvider(database);
        }
    }

    @EnableSchedulerLock(defaultLockAtMostFor = "1h")
    static class ShedLock extends Locks {}

    @EnableSchedulerLock(defaultLockAtMostFor = "1h", order = Ordered.HIGHEST_PRECEDENCE)
    static class ShedLockFirst extends Locks {}

    @SuppressWarnings("removal")
    @EnableSchedulerLock(defaultLockAtMostFor = "1h", interceptMode = EnableSchedulerLock.InterceptMode.PROXY_SCHEDULER)
    static class SchedulerProxy extends Locks {}

    static class OldJob {
        private final Reports reports;

        OldJob(Reports reports) {
            this.reports = reports;
        }

        @Scheduled(cron = "0 0 2 * * *")
        @SchedulerLock(name = "report", lockAtMostFor = "30m", lockAtLeastFor = "1m")
        public void sendReport() {
            reports.send();
        }
    }

    static class JobWithBoth {
        private final Reports reports;

        JobWithBoth(Reports reports) {
            this.reports = reports;
        }

        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        @SchedulerLock(name = "report", lockAtMostFor = "30m", lockAtLeastFor = "1m")
        public void sendReport() {
            reports.send();
        }
    }

    static class FinalJob {
        private final Reports reports;

        FinalJob(Reports reports) {
            this.reports = reports;
        }

        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        public void sendReport() {
            reports.send();
        }
    }

    static class JobWithCatchUp {
        private final Reports reports;

        JobWithCatchUp(Reports reports) {
            this.reports = reports;
        }

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *")
        public void sendReport() {
            reports.send();
        }
    }
}
