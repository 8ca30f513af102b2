package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.Work;
import io.leasehold.spring.support.ManualScheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.transaction.annotation.Transactional;

/** Interval jobs without {@code catchUp}, across deploys and hand-overs. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class IntervalJobTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    static class Rate {
        private final Work work;

        Rate(Work work) {
            this.work = work;
        }

        @LeaderOnly
        @Scheduled(fixedRateString = "${interval:1h}", initialDelayString = "${initial:0}")
        public void run() throws Exception {
            work.run();
        }
    }

    static class Delay {
        private final Work work;

        Delay(Work work) {
            this.work = work;
        }

        @LeaderOnly
        @Scheduled(fixedDelayString = "${interval:1h}", initialDelayString = "${initial:0}")
        @Transactional
        public void run() throws Exception {
            work.run();
        }
    }

    /** The new instance is a standby for five seconds. */
    private Instance deploy(Instance old, int second, Class<?> job) {
        Instance next = cluster.standBy(after(second - 5), job).runUntil(after(second));
        old.runUntil(after(second)).stop();
        return next.awaitLeading().runUntil(after(second));
    }

    private static String after(int seconds) {
        return "01 01:%02d:%02d".formatted(seconds / 60, seconds % 60);
    }

    @ParameterizedTest
    @ValueSource(classes = {Rate.class, Delay.class})
    void theIntervalContinuesThroughDeploysThatAreMoreFrequent(Class<?> job) {
        cluster.set("interval=45s");
        Instance leader = cluster.lead(after(0), job).runUntil(after(0));

        for (int second = 25; second <= 100; second += 25) {
            leader = deploy(leader, second, job);
        }

        assertThat(cluster.runs()).containsExactly(at(after(0)), at(after(45)), at(after(90)));
        assertThat(leader.job().nextRun()).isEqualTo(at(after(135)));
    }

    @ParameterizedTest
    @ValueSource(classes = {Rate.class, Delay.class})
    void anInitialDelayThatEndsOnAStandbyDoesNotLoseTheRun(Class<?> job) {
        cluster.set("interval=45s", "initial=2s");
        Instance first = cluster.start(new ManualScheduler(at(after(0))), Object.class);
        first.awaitLeading();

        deploy(first, 25, job).runUntil(after(80));

        assertThat(cluster.runs()).containsExactly(at(after(25)), at(after(70)));
    }

    @Test
    void anInstanceThatLeadsFromItsStartBeginsWithARun() {
        cluster.lead("01 01:00", Rate.class).runUntil("01 01:00").stop();

        cluster.lead("01 01:10", Rate.class).runUntil("01 02:10");

        assertThat(cluster.runs()).containsExactly(at("01 01:00"), at("01 01:10"), at("01 02:10"));
    }

    @Test
    void noRunBeginsWithinTheInitialDelayAndTheJobIsOverdueMeanwhile() {
        cluster.set("initial=50m");
        cluster.lead("01 01:00", Rate.class).runUntil("01 01:40").stop();

        Instance next = cluster.lead("01 01:40", Rate.class).runUntil("01 02:20");

        assertThat(cluster.runs()).isEmpty();
        assertThat(next.job().overdue()).isEqualTo(Duration.ofMinutes(30));
        assertThat(next.runUntil("01 02:30").job().overdue()).isZero();
    }

    @ParameterizedTest
    @ValueSource(classes = {Rate.class, Delay.class})
    void theNextLeaderRepeatsARunThatWasKilled(Class<?> job) {
        Instance first = cluster.lead("01 01:00", job);
        Instance standby = cluster.standBy("01 01:00", job).runUntil("01 01:01");

        cluster.killInRun(first, "01 01:00");
        standby.awaitLeading().runUntil("01 02:01");

        assertThat(cluster.attempts()).containsExactly(at("01 01:00"), at("01 01:01"), at("01 02:01"));
    }

    @Test
    void theNextLeaderRepeatsAKilledRunThatARestartHadBegunEarly() {
        cluster.lead("01 01:00", Rate.class).runUntil("01 01:00").stop();
        Instance restarted = cluster.lead("01 01:10", Rate.class);
        Instance standby = cluster.standBy("01 01:10", Rate.class).runUntil("01 01:11");

        cluster.killInRun(restarted, "01 01:10");
        standby.awaitLeading().runUntil("01 01:30");

        assertThat(cluster.attempts()).containsExactly(at("01 01:00"), at("01 01:10"), at("01 01:11"));
    }

    @Test
    void aRunThatHasThrownIsReportedAndNotRepeated(CapturedOutput log) {
        cluster.inEachRun(() -> {
            throw new IllegalStateException();
        });
        Instance first = cluster.lead(after(0), Rate.class).runUntil(after(0));

        Instance next = deploy(first, 25, Rate.class).runUntil("01 02:00");

        assertThat(cluster.attempts()).containsExactly(at("01 01:00"), at("01 02:00"));
        assertThat(next.job().missed()).isOne();
        assertThat(log).contains("has no completed run for 2030-06-01T01:00:00Z");
    }

    @Test
    void aRecordFromAClockThatIsAheadDelaysTheJobByOneIntervalAtMost() {
        Instance ahead = cluster.lead("01 20:00", Rate.class).runUntil("01 20:00");
        Instance standby = cluster.standBy("01 01:00", Rate.class);

        ahead.stop();
        standby.awaitLeading().runUntil("01 02:00");

        assertThat(cluster.runs()).containsExactly(at("01 20:00"), at("01 02:00"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease.state.store=none", "lease.job-records=false", "interval=29s"})
    void withoutARecordOnlyTheFirstTermOfAnInstanceBeginsWithARun(String property) {
        cluster.set(property);
        Instance first = cluster.lead(after(0), Rate.class).runUntil(after(0));
        Instance second = cluster.standBy(after(1), Rate.class).rest().runUntil(after(5));

        for (int round = 0; round < 2; round++) {
            first.runUntil(after(5)).rest();
            second.resume().runUntil(after(5)).rest();
            first.resume().runUntil(after(5));
        }

        assertThat(cluster.runs()).containsExactly(at(after(0)), at(after(5)));
        assertThat(first.lease().counts().commits().values()).allMatch(count -> count == 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease.state.store=none", "lease.job-records=true"})
    void aCallBetweenTwoTermsOfOneInstanceIsMadeUp(String property) {
        cluster.set(property);
        Instance leader = cluster.lead("01 01:00", Rate.class).runUntil("01 01:30");

        leader.rest().runUntil("01 01:40").resume().runUntil("01 01:59");
        leader.rest().runUntil("01 02:01").resume().runUntil("01 03:01");

        assertThat(cluster.runs()).containsExactly(at("01 01:00"), at("01 02:01"), at("01 03:01"));
    }

    @Test
    void springCanCancelAJobAfterAHandOver() {
        Instance leader = deploy(cluster.lead(after(0), Rate.class).runUntil(after(0)), 25, Rate.class);

        for (ScheduledTask task :
                leader.context().getBean(ScheduledTaskHolder.class).getScheduledTasks()) {
            task.cancel();
        }

        assertThat(leader.runUntil("01 05:00").jobs()).isEmpty();
        assertThat(cluster.runs()).hasSize(1);
    }

    /** Returns how overdue the job was at the end of each run. */
    private List<Duration> overdueInRunsOf(Class<?> job, int... minutes) {
        Instance leader = cluster.lead("01 01:00", job);
        ManualScheduler scheduler = leader.scheduler();
        List<Duration> overdue = new ArrayList<>();
        cluster.inEachRun(() -> {
            scheduler.clock().skipTo(scheduler.clock().instant().plus(Duration.ofMinutes(minutes[overdue.size()])));
            overdue.add(leader.job().overdue());
        });
        while (overdue.size() < minutes.length) {
            scheduler.runUntil(scheduler.clock().instant().plusSeconds(30));
        }
        return overdue;
    }

    static class CaughtUpDelay {
        private final Work work;

        CaughtUpDelay(Work work) {
            this.work = work;
        }

        @LeaderOnly(catchUp = "1h")
        @Scheduled(fixedDelayString = "${interval}")
        public void run() throws Exception {
            work.run();
        }
    }

    @ParameterizedTest
    @ValueSource(classes = {Delay.class, CaughtUpDelay.class})
    void aRunThatTakesLongerThanItsFixedDelayIsNotOverdue(Class<?> job) {
        cluster.set("interval=1m");

        assertThat(overdueInRunsOf(job, 55, 2, 100)).containsOnly(Duration.ZERO);
    }

    @Test
    void aRunThatTakesLongerThanItsFixedRateIsOverdue() {
        assertThat(overdueInRunsOf(Rate.class, 70)).containsExactly(Duration.ofMinutes(10));
    }
}
