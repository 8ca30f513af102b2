package io.leasehold.spring.internal.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.JobStatus;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.WithWork;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.scheduling.annotation.Scheduled;

/** A running service obeys the remedy for a job that listens to the application's start. */
@NullMarked
@Tag("slow")
class RunAtStartupTest {
    static Stream<Arguments> releases() {
        return Stream.of(
                Arguments.of(NightlyJobs.Cron.class, Cron.class),
                Arguments.of(NightlyJobs.CaughtUpCron.class, CaughtUpCron.class),
                Arguments.of(NightlyJobs.Rate.class, Rate.class),
                Arguments.of(NightlyJobs.CaughtUpRate.class, CaughtUpRate.class));
    }

    @ParameterizedTest
    @MethodSource("releases")
    void aSecondScheduleRunsWhenTheInstanceFirstLeadsAndTheJobKeepsItsRecord(Class<?> before, Class<?> after) {
        try (JobCluster cluster = new JobCluster()) {
            Instance old = cluster.lead("01 00:00", before).runUntil("01 03:00");
            JobStatus recorded = old.job();
            Instance next = cluster.standBy("01 03:00", after).runUntil("01 03:01");
            assertThat(cluster.runs()).hasSize(1);

            old.stop();
            next.awaitLeading().runUntil("01 03:10");

            assertThat(cluster.runs()).hasSize(2);
            assertThat(next.jobs())
                    .filteredOn(job -> job.name().equals(NightlyJobs.NAME))
                    .singleElement()
                    .satisfies(job -> {
                        assertThat(job.schedule()).isEqualTo(recorded.schedule());
                        assertThat(job.lastRun()).isNotNull().isEqualTo(recorded.lastRun());
                    });

            next.rest().resume().runUntil("01 04:00");
            assertThat(cluster.runs()).hasSize(2);
        }
    }

    static class Cron extends WithWork {
        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        @Scheduled(initialDelay = 0)
        public void run() throws Exception {
            work.run();
        }
    }

    static class CaughtUpCron extends WithWork {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(initialDelay = 0)
        @Scheduled(cron = "0 0 2 * * *")
        public void run() throws Exception {
            work.run();
        }
    }

    static class Rate extends WithWork {
        @LeaderOnly
        @Scheduled(initialDelay = 0)
        @Scheduled(fixedRateString = "24h", initialDelayString = "2h")
        public void run() throws Exception {
            work.run();
        }
    }

    static class CaughtUpRate extends WithWork {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(fixedRateString = "24h", initialDelayString = "2h")
        @Scheduled(initialDelay = 0)
        public void run() throws Exception {
            work.run();
        }
    }
}
