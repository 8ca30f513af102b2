package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.NightlyJobs.CaughtUpCron;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.scheduling.annotation.Scheduled;

/** What the manual says about jobs when the state moves without their records. */
@NullMarked
@Tag("slow")
class MovedJobTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    static class Daily extends JobCluster.WithWork {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(fixedRateString = "24h")
        public void run() throws Exception {
            work.run();
        }
    }

    @Test
    void anIntervalJobRunsAgainAtOnce() {
        cluster.lead("01 00:00", Daily.class).runUntil("01 01:00").stop();

        cluster.set("lease.name=moved");
        cluster.lead("01 01:00", Daily.class).runUntil("01 01:01");

        assertThat(cluster.runs()).containsExactly(at("01 00:00"), at("01 01:00"));
    }

    @ParameterizedTest
    @CsvSource({"false, 2", "true, 1"})
    void aRollbackRepeatsANightUnlessTheOldPlaceIsEmptied(boolean emptied, int runs) {
        cluster.lead("01 00:00", CaughtUpCron.class).runUntil("01 01:00").stop();
        cluster.set("lease.name=moved");
        cluster.lead("01 01:00", CaughtUpCron.class).runUntil("01 03:00").stop();
        if (emptied) {
            cluster.jdbc().update("delete from lease where name = 'jobs'");
            cluster.jdbc().update("delete from lease_state where name = 'jobs'");
        }

        cluster.set("lease.name=jobs");
        cluster.lead("01 03:00", CaughtUpCron.class).runUntil("01 04:00");

        assertThat(cluster.runs()).hasSize(runs).containsOnly(at("01 02:00"));
    }
}
