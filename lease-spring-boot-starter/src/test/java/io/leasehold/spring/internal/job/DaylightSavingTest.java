package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.TestClock;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.WithWork;
import io.leasehold.spring.support.ManualScheduler;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.scheduling.annotation.Scheduled;

/** In Berlin, the clocks go forward on 31 March 2030, and back on 27 October, each at 01:00 UTC. */
@NullMarked
class DaylightSavingTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    static class Nightly extends WithWork {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 30 2 * * *", zone = "${zone:Europe/Berlin}")
        public void run() throws Exception {
            work.run();
        }
    }

    static class WithoutCatchUp extends WithWork {
        @LeaderOnly
        @Scheduled(cron = "0 30 2 * * *", zone = "${zone:Europe/Berlin}")
        public void run() throws Exception {
            work.run();
        }
    }

    private Class<?> job = Nightly.class;

    private Instance lead(Instant time, String zone) {
        return cluster.start(new ManualScheduler(TestClock.stoppedAt(time), ZoneId.of(zone)), job)
                .awaitLeading();
    }

    @ParameterizedTest
    @CsvSource({
        "true, Europe/Berlin, UTC, 2030-03-31T01:00:00Z, 2030-04-01T00:30:00Z",
        "true, '', Europe/Berlin, 2030-03-31T01:00:00Z, 2030-04-01T00:30:00Z",
        "true, Europe/Berlin, UTC, 2030-10-27T00:30:00Z, 2030-10-28T01:30:00Z",
        "false, Europe/Berlin, UTC, 2030-03-31T01:00:00Z, 2030-04-01T00:30:00Z",
        "false, '', Europe/Berlin, 2030-03-31T01:00:00Z, 2030-04-01T00:30:00Z",
        "false, Europe/Berlin, UTC, 2030-10-27T00:30:00Z, 2030-10-28T01:30:00Z"
    })
    void aJobRunsOnceOnEachDay(boolean catchUp, String zone, String ofScheduler, Instant first, Instant second) {
        job = catchUp ? Nightly.class : WithoutCatchUp.class;
        cluster.set("zone=" + zone);
        Instance old = lead(first.minusSeconds(7200), ofScheduler);
        old.scheduler().runUntil(first.plusSeconds(2400));
        old.stop();

        lead(first.plusSeconds(2400), ofScheduler).scheduler().runUntil(second);

        assertThat(cluster.runs()).containsExactly(first, second);
    }

    static class AtNight extends WithWork {
        @LeaderOnly
        @Scheduled(cron = "0 0,30 0-5 * * *", zone = "Europe/Berlin")
        public void run() throws Exception {
            work.run();
        }
    }

    @Test
    void aRangeOfHoursHasNoGap() {
        Instant change = Instant.parse("2030-10-27T01:00:00Z");
        job = AtNight.class;

        lead(change.minusSeconds(60), "UTC").scheduler().runUntil(change.plusSeconds(3600));

        assertThat(cluster.runs()).containsExactly(change, change.plusSeconds(1800), change.plusSeconds(3600));
    }

    static class InThreeZones extends WithWork {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 1 * * *", zone = "America/New_York")
        @Scheduled(cron = "0 0 2 * * *", zone = "Asia/Tokyo")
        @Scheduled(cron = "0 0 3 * * *")
        public void run() throws Exception {
            work.run();
        }
    }

    @Test
    void eachScheduleKeepsItsZone() {
        cluster.lead("01 00:00", InThreeZones.class).runUntil("02 00:00");

        assertThat(cluster.runs()).containsExactly(at("01 03:00"), at("01 05:00"), at("01 17:00"));
    }

    @Test
    void aSkippedTimeIsCaughtUp() {
        Instant change = Instant.parse("2030-03-31T01:00:00Z");
        lead(change.minusSeconds(3600), "UTC").stop();

        lead(change.plusSeconds(3600), "UTC").scheduler().runDue();

        assertThat(cluster.runs()).containsExactly(change);
    }

    @ParameterizedTest
    @ValueSource(strings = {"0 30 * * * *", "0 */15 2 * * *", "0 0 0/1 * * *", "0 0 0-23 * * *", "@hourly"})
    void anIntervalFollowsTheChange(String cron) {
        assertThat(WallClockTimes.of(cron, ZoneId.of("Europe/Berlin"), true)).isNull();
    }

    /** There, the clocks skip midnight. */
    @Test
    void aMacroIsDueOnEachDay() {
        WallClockTimes times = Objects.requireNonNull(WallClockTimes.of("@daily", ZoneId.of("America/Havana"), false));

        assertThat(times.first(Instant.parse("2024-03-09T12:00:00Z"))).isEqualTo("2024-03-10T05:00:00Z");
    }
}
