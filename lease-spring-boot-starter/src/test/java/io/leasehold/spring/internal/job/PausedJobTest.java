package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static io.leasehold.spring.internal.job.NightlyJobs.NAME;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.TestClock;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.NightlyJobs.BusyExecutor;
import io.leasehold.spring.internal.job.NightlyJobs.CaughtUpCron;
import io.leasehold.spring.internal.job.NightlyJobs.CaughtUpRate;
import io.leasehold.spring.internal.job.NightlyJobs.Cron;
import io.leasehold.spring.internal.job.NightlyJobs.Once;
import io.leasehold.spring.internal.job.NightlyJobs.Queued;
import io.leasehold.spring.internal.job.NightlyJobs.Rate;
import io.leasehold.spring.internal.job.NightlyJobs.Twice;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

@NullMarked
@Tag("slow")
class PausedJobTest {

    private final JobCluster cluster = new JobCluster();

    @AfterEach
    void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @MethodSource(NightlyJobs.ALL)
    void aPauseSurvivesATakeoverAndCatchUpAppliesAfterIt(Class<?> job) {
        Instance first = cluster.lead("01 00:00", job);
        assertThat(first.lifecycle().pause(NAME)).isTrue();
        first.stop();
        Instance next = cluster.lead("01 00:00", job).runUntil("01 05:00");
        assertThat(cluster.attempts()).isEmpty();
        assertThat(next.job().overdue()).isZero();

        next.lifecycle().resume(NAME);
        next.runUntil("02 03:00");

        boolean catchesUp = job == CaughtUpCron.class || job == CaughtUpRate.class;
        assertThat(cluster.runs())
                .isEqualTo(catchesUp ? List.of(at("01 02:00"), at("02 02:00")) : List.of(at("02 02:00")));
        assertThat(next.job().missed()).isEqualTo(catchesUp ? 0 : 1);
    }

    @ParameterizedTest
    @MethodSource(NightlyJobs.ALL)
    void aPausedJobRunsOnRequestAndNotAgainAfterThePause(Class<?> job) {
        Instance leader = cluster.lead("01 00:00", job);
        leader.lifecycle().pause(LeaderLifecycle.ALL_WORK);
        leader.runUntil("02 03:00").lifecycle().runJob(NAME);
        leader.runUntil("02 04:00").lifecycle().resume(LeaderLifecycle.ALL_WORK);
        leader.runUntil("03 03:00");

        assertThat(cluster.attempts()).containsExactly(at("02 02:00"), at("03 02:00"));
        assertThat(leader.job().missed()).as("the run of the first day").isOne();
    }

    @Test
    void aTimeBeyondCatchUpIsMissed() {
        Instance leader = cluster.lead("01 00:00", CaughtUpCron.class);
        leader.lifecycle().pause(NAME);
        leader.runUntil("01 09:00").lifecycle().resume(NAME);
        leader.runUntil("02 03:00");

        assertThat(cluster.runs()).containsExactly(at("02 02:00"));
        assertThat(leader.job().missed()).isOne();
    }

    @Test
    void aRunningJobFinishesAndTheAnswerSaysSo() {
        Instance leader = cluster.lead("01 00:00", Cron.class);
        cluster.inEachRun(() -> assertThat(ManagedLease.ACCESSOR
                        .get(leader.lifecycle())
                        .operations()
                        .pause(NAME, Duration.ZERO))
                .isFalse());
        leader.runUntil("02 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
        assertThat(leader.lifecycle().pause(NAME)).isTrue();
    }

    @Test
    void aCallInAnExecutorsQueueWaitsForTheEndOfThePause() {
        Instance leader =
                cluster.lead("01 00:00", Queued.class, BusyExecutor.class).runUntil("01 02:01");
        BusyExecutor executor = leader.context().getBean(BusyExecutor.class);
        assertThat(leader.lifecycle().pause(NAME)).isTrue();
        executor.runAll();
        assertThat(cluster.attempts()).isEmpty();

        leader.lifecycle().resume(NAME);
        leader.runUntil("01 03:00");
        executor.runAll();
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void theNameOfAMethodPausesAllItsSchedulesAndNoOtherJob() {
        Instance leader = cluster.lead("01 00:00", Twice.class, Cron.class);
        leader.lifecycle().pause(NAME);
        leader.runUntil("01 04:00").lifecycle().resume(NAME);
        leader.runUntil("02 04:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"), at("02 02:00"), at("02 03:00"));
    }

    @Test
    void anInstanceThatStartsPausedRunsNoKindOfJob() {
        cluster.set("lease.start-paused=true");
        cluster.lead("01 00:00", Cron.class, CaughtUpCron.class, Rate.class, Once.class)
                .runUntil("01 05:00");

        assertThat(cluster.attempts()).isEmpty();
    }

    @Test
    @Tag("slow")
    @ExtendWith(OutputCaptureExtension.class)
    void onlyAPauseThatMatchesNoWorkGetsAWarning(CapturedOutput log) {
        Instance old = cluster.lead("01 00:00", NightlyJobs.Twice.class);
        old.lifecycle().pause(NAME);
        old.lifecycle().pause(LeaderLifecycle.ALL_WORK);
        old.stop();

        // The second schedule is gone, as a renamed job would be.
        Instance leader = cluster.lead("01 00:00", NightlyJobs.Cron.class);
        leader.context()
                .getBean(TestClock.class)
                .advanceUntil(Duration.ofSeconds(1), () -> log.getAll().contains("match no job"));

        assertThat(log).containsOnlyOnce("the pauses [job.run#2] match no job, stream or listener");
    }
}
