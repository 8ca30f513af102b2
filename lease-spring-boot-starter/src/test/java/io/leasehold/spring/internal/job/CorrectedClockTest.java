package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static io.leasehold.spring.internal.job.NightlyJobs.NAME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.leasehold.spring.JobRun.Outcome;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.WithWork;
import io.leasehold.spring.internal.job.NightlyJobs.CaughtUpCron;
import io.leasehold.spring.internal.job.NightlyJobs.Cron;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.scheduling.annotation.Scheduled;

/** A clock that is set back by more than a day repeats no run, and a job that has to wait says so. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class CorrectedClockTest {
    private static final Duration LEAD = Duration.ofHours(55);
    private static final String WARNING = "more than a day in the future";

    @AutoClose
    private final JobCluster cluster = new JobCluster();

    static class DailyDelay extends WithWork {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(fixedDelayString = "24h")
        public void run() throws Exception {
            work.run();
        }
    }

    static class Renamed extends WithWork {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *")
        public void other() throws Exception {
            work.run();
        }
    }

    /** A scheduler waits for a duration, so the call for 4 June comes on 1 June at 19:00. */
    private Instance runEarly(Class<?> job) {
        Instance leader = cluster.lead("03 08:00", job);
        leader.scheduler().setClockBack(LEAD);
        return leader.runUntil("01 20:00");
    }

    @ParameterizedTest
    @ValueSource(classes = {Cron.class, CaughtUpCron.class})
    void aRunThatComesDaysEarlyIsReportedByEachLeaderAndNotRepeated(Class<?> job, CapturedOutput log) {
        runEarly(job).stop();
        assertThat(log).containsOnlyOnce("has completed its run for 2030-06-04T02:00:00Z");

        cluster.lead("01 20:00", job).runUntil("05 03:00");

        assertThat(log.getAll().lines().filter(line -> line.contains(WARNING))).hasSize(2);
        assertThat(cluster.runs()).containsExactly(at("04 02:00"), at("05 02:00"));
    }

    @Test
    void aRenamedJobDoesNotWait() {
        runEarly(CaughtUpCron.class).stop();

        cluster.lead("01 20:00", Renamed.class).runUntil("04 03:00");

        assertThat(cluster.runs()).containsExactly(at("04 02:00"), at("02 02:00"), at("03 02:00"), at("04 02:00"));
    }

    @Test
    void aClockThatIsWronglyBehindNeitherLosesNorRepeatsARun() {
        Instance leader = cluster.lead("03 00:00", CaughtUpCron.class).runUntil("04 08:00");
        leader.scheduler().setClockBack(LEAD);
        leader.runUntil("03 05:00").stop();

        cluster.lead("05 12:00", CaughtUpCron.class).runUntil("06 03:00");

        assertThat(cluster.runs()).containsExactly(at("03 02:00"), at("04 02:00"), at("05 02:00"), at("06 02:00"));
    }

    @Test
    void aFixedDelayKeepsItsIntervals() {
        Instance leader = cluster.lead("05 00:00", DailyDelay.class).runUntil("05 08:00");

        leader.scheduler().setClockBack(LEAD);
        leader.runUntil("04 17:00");

        assertThat(cluster.runs()).containsExactly(at("05 00:00"), at("06 00:00"), at("04 17:00"));
    }

    @Test
    void aTestsRunForAFutureTimeGetsNoWarning(CapturedOutput log) throws Exception {
        Instance leader = cluster.lead("01 00:00", Cron.class);
        Instant future = Instant.now().plus(Duration.ofDays(7));

        TestRuns.begin(future);
        try {
            leader.context().getBean(Cron.class).run();
        } finally {
            TestRuns.end();
        }

        assertThat(cluster.runs()).containsExactly(future);
        assertThat(log).doesNotContain(WARNING);
    }

    @Test
    void aSmallerCorrectionRepeatsNothing(CapturedOutput log) {
        Instance leader = cluster.lead("02 01:00", CaughtUpCron.class);

        leader.scheduler().setClockBack(Duration.ofHours(23));
        leader.runUntil("01 04:00").stop();
        cluster.lead("01 04:00", CaughtUpCron.class).runUntil("03 03:00");

        assertThat(cluster.runs()).containsExactly(at("02 02:00"), at("03 02:00"));
        assertThat(log).doesNotContain(WARNING);
    }

    @ParameterizedTest
    @MethodSource(NightlyJobs.ALL)
    void aRequestForAFutureTimeRepeatsNothing(Class<?> job, CapturedOutput log) {
        Instance leader = cluster.lead("01 00:00", job).runUntil("01 05:00");
        Instance standby = cluster.standBy("01 00:00", job).runUntil("01 05:00");

        assertThatIllegalArgumentException().isThrownBy(() -> leader.lifecycle().runJob(NAME, at("04 02:00")));
        leader.lifecycle().runJob(NAME, at("01 05:00:59"));
        leader.runUntil("01 05:00").stop();
        standby.awaitLeading();

        assertThat(standby.lifecycle().runJob(NAME, at("01 05:00:59")).outcome())
                .isEqualTo(Outcome.ALREADY_COMPLETED);
        standby.runUntil("02 03:00");
        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("01 05:00"), at("02 02:00"));
        assertThat(log).doesNotContain(WARNING);
    }
}
