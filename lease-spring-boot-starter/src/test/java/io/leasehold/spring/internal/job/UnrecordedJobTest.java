package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.NightlyJobs.CaughtUpCron;
import io.leasehold.spring.internal.job.NightlyJobs.Cron;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.transaction.interceptor.TransactionAspectSupport;

/** A job's record is turned off, and later on again. */
@NullMarked
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class UnrecordedJobTest {
    private static final String WARNING = "has a record that isn't updated";

    @AutoClose
    private final JobCluster cluster = new JobCluster();

    private void recordTheFirstDay() {
        cluster.lead("01 00:00", Cron.class).runUntil("01 03:00").stop();
        cluster.set("lease.job-records=false");
    }

    @Test
    void anOldRecordIsReportedOnce(CapturedOutput log) {
        recordTheFirstDay();
        assertThat(log).doesNotContain(WARNING);

        cluster.lead("02 00:00", Cron.class).runUntil("02 03:00").rest().resume();

        assertThat(log).containsOnlyOnce("the job job.run " + WARNING);
    }

    @Test
    void theStepsOfTheManualRepeatNothingInRollingUpdates() {
        Instance recorded = cluster.lead("01 00:00", Cron.class);
        cluster.set("lease.job-records=false");
        Instance unrecorded = replace(recorded, "01 03:00", Cron.class);
        cluster.set("lease.job-records=true");
        Instance recordedAgain = replace(unrecorded, "02 03:00", Cron.class);
        Instance caughtUp =
                replace(recordedAgain, "03 03:00", CaughtUpCron.class).runUntil("04 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"), at("03 02:00"), at("04 02:00"));
        assertThat(caughtUp.job().missed()).isZero();
    }

    private Instance replace(Instance leader, String time, Class<?> job) {
        Instance next = cluster.standBy(time, job);
        leader.runUntil(time).stop();
        return next.awaitLeading();
    }

    @ParameterizedTest
    @ValueSource(strings = {"02 01:00", "02 02:30"})
    void aRunThatTheUnrecordedJobHasFailedOrMissedIsStillCaughtUp(String start) {
        recordTheFirstDay();
        cluster.inEachRun(() -> {
            throw new IllegalStateException("The run fails");
        });
        cluster.lead(start, Cron.class).runUntil("02 03:00").stop();
        cluster.inEachRun(() -> {});

        cluster.lead("02 03:00", CaughtUpCron.class).runUntil("02 04:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"missed", "failed", "rolled back"})
    void anIncompleteRunAfterAnUnrecordedOneIsStillCaughtUp(String outcome) {
        recordTheFirstDay();
        Instance leader = cluster.lead("02 00:00", Cron.class).runUntil("03 01:00");
        cluster.inEachRun(() -> {
            if (outcome.equals("failed")) {
                throw new IllegalStateException("The run fails");
            }
            TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
        });
        leader.runUntil(outcome.equals("missed") ? "03 01:30" : "03 02:30").stop();
        cluster.inEachRun(() -> {});

        cluster.lead("03 03:00", CaughtUpCron.class).runUntil("03 04:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"), at("03 02:00"));
    }

    @Test
    void aJobThatNeverHadARecordWritesAndReportsNothing(CapturedOutput log) {
        cluster.set("lease.job-records=false");
        Instance leader = cluster.lead("01 00:00", Cron.class).runUntil("02 03:00");

        assertThat(cluster.runs()).hasSize(2);
        assertThat(leader.rest().stored()).isEmpty();
        assertThat(log).doesNotContain(WARNING);
    }

    /** Applications turn the records off because their writes fail transactions at repeatable read. */
    @Test
    void anOldRecordIsNotWrittenAfterTheStartOfTheFirstTerm() {
        recordTheFirstDay();
        Instance leader = cluster.lead("02 00:00", Cron.class);
        Map<String, String> before = leader.stored();

        leader.runUntil("03 03:00").rest().resume();

        assertThat(leader.rest().stored()).isEqualTo(before);
    }

    @Test
    void anUnrecordedRunIsNotRepeatedOnceTheRecordsAreOnAgain() {
        recordTheFirstDay();
        Instance unrecorded = cluster.lead("02 00:00", Cron.class);
        cluster.set("lease.job-records=true");

        replace(unrecorded, "02 02:01", Cron.class).runUntil("02 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
    }
}
