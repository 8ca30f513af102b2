package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.NightlyJobs.Cron;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** A cron job without {@code catchUp} is due at 02:00, while the leader stops. The ttl is an hour. */
@NullMarked
class DueDuringHandOverTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    private Instance leadUntil(String time) {
        return cluster.lead("01 01:00", Cron.class).runUntil(time);
    }

    private Instance takeOver(Instance old, String time) {
        Instance next = cluster.standBy("01 01:00", Cron.class).runUntil(time);
        old.stop();
        return next.awaitLeading();
    }

    @Test
    void theStandbyRunsItOnce() {
        Instance next = takeOver(leadUntil("01 01:59:59"), "01 02:00:02").runUntil("01 02:01");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
        assertThat(next.job().missed()).isZero();
        takeOver(next, "01 02:02").runUntil("01 03:00");
        assertThat(cluster.attempts()).hasSize(1);
    }

    @Test
    void aRestartedInstanceRunsIt() {
        leadUntil("01 01:59:59").stop();

        cluster.lead("01 02:00:20", Cron.class).runUntil("01 02:01");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void aTimeThatWaitedForABusySchedulerIsLeftToo() {
        Instance old = leadUntil("01 01:59");
        old.scheduler().clock().skipTo(at("01 05:00"));

        takeOver(old, "01 05:00").runUntil("01 05:01");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void aSuccessorThatStopsAtOncePassesItOn() {
        Instance second = takeOver(leadUntil("01 01:59:59"), "01 02:00:02");

        takeOver(second, "01 02:00:05").runUntil("01 02:01");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void aStandbyWhoseClockIsBehindRunsItOnce() {
        takeOver(leadUntil("01 01:59:59"), "01 01:59:50").runUntil("01 03:00");

        assertThat(cluster.attempts()).containsExactly(at("01 02:00"));
    }

    @Test
    void aRunThatHasBegunIsNotRepeatedEvenIfItFailed() {
        cluster.inEachRun(() -> {
            throw new IllegalStateException();
        });

        takeOver(leadUntil("01 02:00:01"), "01 02:00:02").runUntil("01 03:00");

        assertThat(cluster.attempts()).hasSize(1);
    }

    @Test
    void aTimeThatAPauseHasSkippedStaysSkipped() {
        Instance old = leadUntil("01 01:59");
        old.lifecycle().pause(NightlyJobs.NAME);
        old.runUntil("01 02:01").lifecycle().resume(NightlyJobs.NAME);

        takeOver(old, "01 02:02").runUntil("01 03:00");

        assertThat(cluster.attempts()).isEmpty();
    }

    @Test
    void aPausedJobIsNotRun() {
        Instance old = leadUntil("01 01:59:59");
        old.lifecycle().pause(NightlyJobs.NAME);
        Instance next = takeOver(old, "01 02:00:02");

        next.lifecycle().resume(NightlyJobs.NAME);
        next.runUntil("01 03:00");

        assertThat(cluster.attempts()).isEmpty();
    }

    @Test
    void afterATtlItIsMissed() {
        leadUntil("01 01:59:59").stop();

        Instance next = cluster.lead("01 03:00", Cron.class).runUntil("01 04:00");

        assertThat(cluster.attempts()).isEmpty();
        assertThat(next.job().missed()).isOne();
    }

    @Test
    void aStopLongBeforeTheTimeStoresNothing() {
        Instance old = cluster.lead("01 00:00", Cron.class).rest();

        assertThat(old.stored().keySet()).noneMatch(key -> key.contains("/due/"));
    }
}
