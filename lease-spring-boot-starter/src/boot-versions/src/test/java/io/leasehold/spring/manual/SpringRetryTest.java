package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.NotHolderException;
import io.leasehold.TestClock;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.Work;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Recover;
import org.springframework.retry.annotation.Retryable;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/** Spring Boot 3.5 takes {@code @Retryable} from Spring Retry. */
@NullMarked
class SpringRetryTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    @EnableRetry
    static class Retries {}

    static class Report {
        private final Work work;

        Report(Work work) {
            this.work = work;
        }

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *", zone = "UTC")
        @Retryable(backoff = @Backoff(delay = 1))
        @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
        public void send() throws Exception {
            work.run();
        }
    }

    static class RecoveredReport extends Report {
        private final List<Exception> recovered = new ArrayList<>();

        RecoveredReport(Work work) {
            super(work);
        }

        @Recover
        public void recover(Exception failure) {
            recovered.add(failure);
        }

        public List<Exception> recovered() {
            return recovered;
        }
    }

    @Test
    void theLeaderRetriesInANewTransactionAndTheNextOneDoesNotRepeatTheRun() {
        Instance leader = cluster.lead("01 01:00", Report.class, Retries.class);
        failOnce(() -> {});

        assertThat(leader.runUntil("01 02:00").job().successes()).isOne();
        leader.stop();
        cluster.lead("01 03:00", Report.class, Retries.class).runUntil("01 03:00");

        assertThat(cluster.attempts()).hasSize(2);
        assertThat(cluster.runs()).containsExactly(JobCluster.at("01 02:00"));
    }

    @Test
    void anAttemptAfterTheTermThrows() {
        Instance leader = loseTheTermInTheFirstAttempt(Report.class);

        assertThat(cluster.attempts()).hasSize(1);
        assertThat(leader.scheduler().failures()).singleElement().isInstanceOf(NotHolderException.class);
    }

    @Test
    void aRecoverMethodGetsThatExceptionAndTheNextLeaderStillCatchesUp() {
        Instance leader = loseTheTermInTheFirstAttempt(RecoveredReport.class);
        assertThat(leader.context().getBean(RecoveredReport.class).recovered())
                .singleElement()
                .isInstanceOf(NotHolderException.class);
        leader.stop();
        cluster.expireLease();

        cluster.lead("01 03:00", RecoveredReport.class, Retries.class).runUntil("01 03:00");

        assertThat(cluster.runs()).containsExactly(JobCluster.at("01 02:00"));
    }

    private Instance loseTheTermInTheFirstAttempt(Class<?> job) {
        Instance leader = cluster.lead("01 01:00", job, Retries.class);
        failOnce(() -> {
            cluster.expireLease();
            leader.context()
                    .getBean(TestClock.class)
                    .advanceUntil(Duration.ofSeconds(20), () -> !leader.lease().isHeld());
        });
        return leader.runUntil("01 02:00");
    }

    private void failOnce(Runnable before) {
        cluster.inEachRun(() -> {
            cluster.inEachRun(() -> {});
            before.run();
            throw new IllegalStateException("The server is busy");
        });
    }
}
