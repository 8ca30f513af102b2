package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.spring.JobStatus;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.WithWork;
import io.leasehold.spring.internal.job.JobCluster.Work;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.state.LeaderState;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/** Jobs without {@code catchUp}. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class RegularJobTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    static class Nightly extends WithWork {
        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        public void run() throws Exception {
            work.run();
        }
    }

    static class Polling extends WithWork {
        @LeaderOnly
        @Scheduled(fixedDelayString = "${delay:1m}")
        public void run() throws Exception {
            work.run();
        }
    }

    static class Twice extends WithWork {
        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        @Scheduled(cron = "0 0 */2 * * *")
        public void run() throws Exception {
            work.run();
        }
    }

    static class ReadOnly extends WithWork {
        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional(readOnly = true)
        public void run() throws Exception {
            work.run();
        }
    }

    @Test
    void aCompletedTimeDoesNotRunAgainOnAStandbyWhoseSchedulerWasBusy() {
        Instance leader = cluster.lead("01 01:00", Nightly.class);
        Instance standby = cluster.start(new ManualScheduler(at("01 01:00")), Nightly.class);
        standby.scheduler().clock().skipTo(at("01 02:00:03"));

        leader.runUntil("01 02:00").stop();
        standby.awaitLeading().runUntil("02 02:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
        assertThat(standby.job().missed()).isZero();
    }

    @Test
    void aLateCallRunsIfNoInstanceHasCompletedItsTime() {
        cluster.lead("01 01:00", Nightly.class).runUntil("01 03:00").stop();
        Instance leader = cluster.lead("02 01:00", Nightly.class);
        Instance standby = cluster.start(new ManualScheduler(at("02 01:00")), Nightly.class);
        standby.scheduler().clock().skipTo(at("02 02:00:03"));

        leader.stop();
        standby.awaitLeading().scheduler().runDue();

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
        assertThat(standby.job().missed()).isZero();
    }

    @Test
    void aCompletedTimeDoesNotRunAgainOnALeaderWhoseClockIsBehind() {
        cluster.lead("01 01:00", Nightly.class).runUntil("01 02:00").stop();

        cluster.lead("01 01:50", Nightly.class).runUntil("02 02:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
    }

    @Test
    void aRecordFromAClockThatWasFarAheadDoesNotBlockTheJob(CapturedOutput log) {
        cluster.lead("20 01:00", Nightly.class).runUntil("20 02:00").stop();

        cluster.lead("01 01:00", Nightly.class).runUntil("01 02:00");

        assertThat(cluster.runs()).containsExactly(at("20 02:00"), at("01 02:00"));
        assertThat(log).contains("more than a day in the future");
    }

    @Test
    void aMissedTimeIsReportedAndNotRun(CapturedOutput log) {
        cluster.lead("01 01:00", Nightly.class).runUntil("01 02:00").stop();

        Instance next = cluster.lead("02 02:16", Nightly.class).runUntil("02 03:00");

        assertThat(log).contains("the job job.run has no completed run for 2030-06-02T02:00:00Z");
        assertThat(next.job())
                .isEqualTo(new JobStatus(
                        "job.run",
                        "cron 0 0 2 * * *",
                        at("01 02:00"),
                        false,
                        at("03 02:00"),
                        false,
                        Duration.ofHours(1),
                        0,
                        0,
                        1));
        assertThat(next.runUntil("03 02:00").job().overdue()).isZero();
        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("03 02:00"));
    }

    @Test
    void aFirstRunThatIsKilledIsReported(CapturedOutput log) {
        cluster.killInRun(cluster.lead("01 01:00", Nightly.class), "01 02:00");

        Instance next = cluster.lead("01 02:01", Nightly.class).runUntil("01 03:00");

        assertThat(log).contains("the job job.run has no completed run for 2030-06-01T02:00:00Z");
        assertThat(next.job().missed()).isOne();
        assertThat(next.job().overdue()).isEqualTo(Duration.ofHours(1));
        assertThat(cluster.attempts()).hasSize(1);
    }

    @Test
    void aFirstTimeThatPassesWithoutALeaderIsReported() {
        cluster.lead("01 01:00", Nightly.class).stop();

        assertThat(cluster.lead("01 02:16", Nightly.class).job().missed()).isOne();
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease.state.store=none", "lease.job-records=false", "lease.job-records=true"})
    void aTimeBetweenTwoTermsOfOneInstanceIsReportedOnce(String property) {
        cluster.set(property);
        Instance leader = cluster.lead("01 01:00", Nightly.class);

        leader.rest().runUntil("01 02:16").resume().rest().resume();

        assertThat(leader.job().missed()).isOne();
    }

    @Test
    void withoutARecordATimeInTheTermOfAnotherInstanceIsNotReported() {
        cluster.set("lease.job-records=false");
        Instance first = cluster.lead("01 01:00", Nightly.class).rest();
        cluster.lead("01 01:00", Nightly.class).runUntil("01 03:00").stop();

        assertThat(first.runUntil("01 03:00").resume().job().missed()).isZero();
    }

    @Test
    void aCallByTheApplicationAlwaysRunsAndIsNotRecorded() throws Exception {
        Instance leader = cluster.lead("01 01:00", Nightly.class).runUntil("01 02:00");
        Map<String, String> stored = leader.stored();

        leader.context().getBean(Nightly.class).run();

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), Instant.EPOCH);
        assertThat(leader.stored()).isEqualTo(stored);
    }

    @Test
    void aFrequentIntervalJobWritesNothingAndHasAStatus() {
        cluster.set("delay=20s");
        Instance leader = cluster.lead("01 01:00", Polling.class).runUntil("01 01:00:50");

        assertThat(leader.stored()).isEmpty();
        assertThat(leader.lease().counts().commits().values()).allMatch(count -> count == 0);
        assertThat(leader.job())
                .isEqualTo(new JobStatus(
                        "job.run",
                        "fixed delay PT20S",
                        at("01 01:00:40"),
                        false,
                        at("01 01:01"),
                        false,
                        Duration.ZERO,
                        3,
                        0,
                        0));
    }

    @Test
    void aJobIsOverdueIfItsSchedulerIsBusyOrItsRunHangs() {
        Instance leader = cluster.lead("01 01:00", Polling.class).runUntil("01 01:00");
        leader.scheduler().clock().skipTo(at("01 01:11"));
        assertThat(leader.job().overdue()).isEqualTo(Duration.ofMinutes(10));
        List<JobStatus> during = new ArrayList<>();
        cluster.inEachRun(() -> {
            during.add(leader.job());
            leader.scheduler().clock().skipTo(at("01 02:32"));
            during.add(leader.job());
        });

        leader.scheduler().runDue();

        assertThat(during)
                .allMatch(JobStatus::running)
                .extracting(JobStatus::overdue)
                .containsExactly(Duration.ZERO, Duration.ofMinutes(20));
        assertThat(leader.rest().job().overdue()).isZero();
    }

    @Test
    void aJobThatKeepsFailingIsOverdue() {
        Instance leader = cluster.lead("01 01:00", Polling.class).runUntil("01 01:00");
        cluster.inEachRun(() -> {
            throw new IllegalStateException();
        });

        JobStatus status = leader.runUntil("01 01:05").job();

        assertThat(status.overdue()).isEqualTo(Duration.ofMinutes(4));
        assertThat(status.lastRunFailed()).isTrue();
        assertThat(status.failures()).isEqualTo(5);
        assertThat(leader.scheduler().failures()).hasSize(5);
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease.state.store=none", "lease.job-records=false"})
    void aCronJobRunsWithoutRecords(String property) {
        cluster.set(property);

        Instance leader = cluster.lead("01 01:00", Nightly.class).runUntil("02 02:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
        assertThat(leader.lease().counts().commits().values()).allMatch(count -> count == 0);
    }

    @Test
    void eachScheduleOfAMethodHasItsOwnRecord() {
        Instance leader = cluster.lead("01 01:00", Twice.class).runUntil("01 02:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("01 02:00"));
        assertThat(leader.jobs()).extracting(JobStatus::name).containsExactly("job.run", "job.run#2");
    }

    static class Base extends WithWork {
        @Scheduled(cron = "0 0 2 * * *")
        public void run() throws Exception {
            work.run();
        }
    }

    @LeaderOnly
    static class Annotated extends Base {}

    @Configuration(proxyBeanMethods = false)
    static class SharedMethod {
        @Bean
        Annotated east() {
            return new Annotated();
        }

        @Bean
        Annotated west() {
            return new Annotated();
        }

        @Bean
        @Lazy
        Annotated late(Work work) {
            return new Annotated();
        }
    }

    @Test
    void beansThatShareAMethodAreSeparateJobs() {
        Instance leader = cluster.lead("01 01:00", Base.class, SharedMethod.class);
        assertThat(leader.context().getBean("late")).isNotNull();

        leader.runUntil("01 02:00");

        assertThat(cluster.runs())
                .containsExactlyInAnyOrder(Instant.EPOCH, at("01 02:00"), at("01 02:00"), at("01 02:00"));
        assertThat(leader.jobs())
                .allMatch(job -> job.successes() == 1)
                .extracting(JobStatus::name)
                .containsExactly("east.run", "late.run", "west.run");
    }

    @Test
    void aReadOnlyTransactionIsRecordedAfterIt() {
        cluster.lead("01 01:00", ReadOnly.class).runUntil("01 02:00").stop();

        cluster.lead("01 01:59", ReadOnly.class).runUntil("01 02:00");

        assertThat(cluster.attempts()).containsExactly(at("01 02:00"));
    }

    @Test
    void theRecordsAreHiddenAndSurviveAnImport() {
        Instance leader = cluster.lead("01 01:00", Nightly.class).runUntil("01 02:00");
        LeaderState state = leader.context().getBean(LeaderState.class);
        String key = "@leasehold/job/job.run";
        state.commit("own", "1");
        assertThat(leader.stored()).containsOnlyKeys("own", key);
        assertThat(state.entries()).isEqualTo(Map.of("own", "1"));
        assertThat(state.get(key)).isEmpty();
        assertThatThrownBy(() -> state.remove(key)).hasMessageContaining("reserved");
        assertThatThrownBy(() -> state.commit(key, "")).hasMessageContaining("reserved");

        leader.lease().replaceState(Map.of("imported", "2", key, "from an export of an earlier release"));
        leader.stop();

        Instance next = cluster.lead("01 01:59", Nightly.class).runUntil("01 02:00");
        assertThat(next.lease().state().entries()).isEqualTo(Map.of("imported", "2"));
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }
}
