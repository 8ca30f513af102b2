package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.WithWork;
import io.leasehold.spring.internal.job.NightlyJobs.Once;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/** A release adds a job that is due once, two hours after the start, and its instances start as standbys. */
@NullMarked
class OneTimeJobTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    static class ForTheFleet extends WithWork {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(initialDelayString = "2h")
        @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
        public void run() throws Exception {
            work.run();
        }
    }

    static class AtTheStartAndNightly extends WithWork {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(initialDelay = 0)
        @Scheduled(cron = "0 0 2 * * *")
        public void run() throws Exception {
            work.run();
        }
    }

    static class Queued extends WithWork {
        @LeaderOnly
        @Scheduled(initialDelay = 0)
        @Async
        public void run() throws Exception {
            work.run();
        }
    }

    private Instance deploy(Class<?> job) {
        Instance old = cluster.lead("01 00:00", NewJobTest.NoJob.class);
        Instance next = cluster.standBy("01 00:00", job).runUntil("01 03:00");
        assertThat(cluster.attempts()).isEmpty();
        old.stop();
        return next.awaitLeading().runUntil("01 03:00");
    }

    private void failEachRun() {
        cluster.inEachRun(() -> {
            throw new IllegalStateException();
        });
    }

    @ParameterizedTest
    @ValueSource(classes = {Once.class, ForTheFleet.class})
    void itRunsWhenItsInstanceFirstLeads(Class<?> job) {
        Instance leader = deploy(job);
        assertThat(cluster.runs()).hasSize(1);
        assertThat(leader.job().nextRun()).isNull();
        leader.rest().resume().runUntil("02 12:00");
        assertThat(cluster.attempts()).hasSize(1);
        assertThat(leader.job().overdue()).isZero();
        leader.stop();

        Instance next = cluster.lead("02 12:00", job).runUntil("03 12:00");

        assertThat(cluster.attempts()).hasSize(job == Once.class ? 2 : 1);
        assertThat(next.job().missed()).isZero();
    }

    @ParameterizedTest
    @ValueSource(classes = {Once.class, ForTheFleet.class})
    void itWaitsForItsDelayAndForTheEndOfAPause(Class<?> job) {
        Instance leader = cluster.lead("01 00:00", job).runUntil("01 01:59");
        leader.lifecycle().pause(NightlyJobs.NAME);
        leader.runUntil("01 03:00");
        assertThat(cluster.attempts()).isEmpty();

        leader.lifecycle().resume(NightlyJobs.NAME);
        leader.runUntil("01 04:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void withoutCatchUpAFailedRunIsNotRepeated() {
        failEachRun();

        deploy(Once.class).rest().resume().runUntil("01 12:00");

        assertThat(cluster.attempts()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void withCatchUpEachTermRetriesItWithinTheLimit(boolean inTime) {
        failEachRun();
        deploy(ForTheFleet.class).runUntil("01 08:00").stop();
        cluster.inEachRun(() -> {});

        Instance next = cluster.lead(inTime ? "01 09:00" : "01 09:01", ForTheFleet.class)
                .runUntil("02 00:00");

        assertThat(cluster.attempts()).hasSize(inTime ? 2 : 1);
        assertThat(next.job().missed()).isEqualTo(inTime ? 0 : 1);
        next.lifecycle().runJob(NightlyJobs.NAME);
        next.runUntil("02 00:01");
        assertThat(next.job().overdue()).isZero();
    }

    @Test
    void besideAnotherScheduleItBelongsToEachStartAndIsNumberedLast() {
        cluster.lead("01 00:00", AtTheStartAndNightly.class)
                .runUntil("01 03:00")
                .stop();

        Instance next = cluster.lead("01 04:00", AtTheStartAndNightly.class).runUntil("01 05:00");

        assertThat(cluster.runs()).containsExactly(at("01 00:00"), at("01 02:00"), at("01 04:00"));
        assertThat(next.jobs())
                .extracting(job -> job.name() + " " + job.schedule())
                .containsExactly("job.run cron 0 0 2 * * *", "job.run#2 once");
    }

    @Test
    void aCallThatIsQueuedInTwoTermsRunsOnce() {
        Instance leader = cluster.lead("01 00:00", Queued.class, NightlyJobs.BusyExecutor.class)
                .runUntil("01 00:01");
        leader.rest().resume().runUntil("01 00:02");

        leader.context().getBean(NightlyJobs.BusyExecutor.class).runAll();

        assertThat(cluster.attempts()).hasSize(1);
    }
}
