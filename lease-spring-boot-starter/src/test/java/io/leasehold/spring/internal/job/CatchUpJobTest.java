package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.TestClock;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.WithWork;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.state.StateStore;
import io.leasehold.state.Transactions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Jobs with {@code catchUp}. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class CatchUpJobTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    static class Nightly extends WithWork {
        @LeaderOnly(catchUp = "${late:6h}")
        @Scheduled(cron = "${cron:0 0 2 * * *}", zone = "${zone:}")
        public void run() throws Exception {
            work.run();
        }
    }

    static class InTransaction extends WithWork {
        @LeaderOnly(catchUp = "${late:6h}")
        @Scheduled(cron = "${cron:0 0 2 * * *}", zone = "${zone:}")
        @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
        public void run() throws Exception {
            work.run();
        }
    }

    static class Renamed extends WithWork {
        @LeaderOnly(catchUp = "${late:6h}")
        @Scheduled(cron = "${cron:0 0 2 * * *}", zone = "${zone:}")
        public void other() throws Exception {
            work.run();
        }
    }

    static class Retried extends WithWork {
        @LeaderOnly(catchUp = "${late:6h}")
        @Scheduled(cron = "${cron:0 0 2 * * *}", zone = "${zone:}")
        @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
        @Async
        @Retryable(delay = 0)
        public void run() throws Exception {
            work.run();
        }
    }

    static class Rate extends WithWork {
        @LeaderOnly(catchUp = "20m")
        @Scheduled(fixedRateString = "${rate:1h}", initialDelayString = "10m")
        public void run() throws Exception {
            work.run();
        }
    }

    static class Delay extends WithWork {
        @LeaderOnly(catchUp = "20m")
        @Scheduled(fixedDelayString = "1h")
        public void run() throws Exception {
            work.run();
        }
    }

    private static void fail() {
        throw new IllegalStateException("The job has failed");
    }

    @Test
    void onlyTheLastOfSeveralMissedTimesRuns() {
        cluster.lead("01 01:00", Nightly.class).stop();

        cluster.lead("05 08:00", Nightly.class).runUntil("05 09:00");

        assertThat(cluster.runs()).containsExactly(at("05 02:00"));
    }

    @Test
    void aTimeThatALongRunMakesTheLeaderSkipIsReported(CapturedOutput log) {
        Instance leader = cluster.lead("01 01:00", Nightly.class);
        cluster.inEachRun(() -> leader.scheduler().clock().skipTo(at("03 03:00")));

        leader.runUntil("03 04:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("03 02:00"));
        assertThat(leader.job().missed()).isOne();
        assertThat(log).contains("has no completed run for 2030-06-02T02:00:00Z");
    }

    @Test
    void aRunThatIsTooLateIsReportedAndSkipped(CapturedOutput log) {
        cluster.lead("01 01:00", Nightly.class).stop();

        Instance next = cluster.lead("01 08:00:01", Nightly.class);

        assertThat(log).contains("has no completed run for 2030-06-01T02:00:00Z", "exceeds its catchUp of PT6H");
        assertThat(next.job().missed()).isOne();
        assertThat(next.job().overdue()).isGreaterThan(Duration.ofHours(6));
        next.runUntil("02 02:00");
        assertThat(cluster.runs()).containsExactly(at("02 02:00"));
    }

    @ParameterizedTest
    @ValueSource(classes = {RegularJobTest.Nightly.class, Nightly.class})
    void addingOrLengtheningCatchUpRunsATimeThatWasAlreadyReportedAsMissed(Class<?> before, CapturedOutput log) {
        cluster.set("late=1m");
        cluster.lead("01 01:00", before).stop();
        cluster.lead("01 02:16", before).runUntil("01 03:00").stop();
        assertThat(log).contains("has no completed run for 2030-06-01T02:00:00Z");
        assertThat(cluster.runs()).isEmpty();

        cluster.set("late=6h");
        cluster.lead("01 07:00", Nightly.class).runUntil("01 07:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void aJobThatThrowsIsRepeatedByTheNextLeaderOnly() {
        cluster.inEachRun(CatchUpJobTest::fail);
        Instance first = cluster.lead("01 01:00", InTransaction.class).runUntil("01 04:00");
        assertThat(first.scheduler().failures()).hasSize(1);
        first.stop();
        cluster.inEachRun(() -> {});

        Instance next = cluster.lead("01 04:00", InTransaction.class);
        assertThat(next.job().lastRunFailed()).isTrue();
        next.runUntil("01 05:00");

        assertThat(cluster.attempts()).containsExactly(at("01 02:00"), at("01 02:00"));
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
        assertThat(next.job().lastRunFailed()).isFalse();
    }

    @Test
    void aTransactionThatCommitsDespiteACheckedExceptionIsNotRepeated() {
        cluster.inEachRun(() -> {
            throw new IOException();
        });
        cluster.lead("01 01:00", InTransaction.class).runUntil("01 02:00").stop();

        Instance next = cluster.lead("01 03:00", InTransaction.class).runUntil("01 04:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
        assertThat(next.job().lastRunFailed()).isTrue();
    }

    @Test
    void aTransactionThatRollsBackWithoutAnExceptionIsRepeated() {
        cluster.inEachRun(
                () -> TransactionAspectSupport.currentTransactionStatus().setRollbackOnly());
        Instance first = cluster.lead("01 01:00", InTransaction.class).runUntil("01 02:00");
        assertThat(first.job().failures()).isOne();
        first.stop();
        cluster.inEachRun(() -> {});

        cluster.lead("01 03:00", InTransaction.class).runUntil("01 04:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Configuration(proxyBeanMethods = false)
    static class WithoutTransactions {
        @Bean
        Transactions transactions() {
            return Transactions.NONE;
        }
    }

    @Test
    void aStateThatKnowsNoTransactionsRecordsNoRunThatRollsBack() {
        cluster.inEachRun(CatchUpJobTest::fail);
        cluster.lead("01 01:00", InTransaction.class, WithoutTransactions.class)
                .runUntil("01 02:00")
                .stop();
        cluster.inEachRun(() -> {});

        cluster.lead("01 03:00", InTransaction.class, WithoutTransactions.class).runUntil("01 04:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    /** Ends the term of a leader, as the start of a successor's term does. */
    private static void replace(Instance leader) {
        leader.context().getBean(StateStore.class).open(2, "successor", "jdbc:lease/jobs");
    }

    private Instance successor(Instance replaced, Class<?> job) {
        cluster.inEachRun(() -> {});
        replaced.stop();
        cluster.expireLease();
        return cluster.lead("01 03:00", job).runUntil("01 04:00");
    }

    @Test
    void aLeaderThatIsReplacedRightAfterItsCommitHasRecordedTheRun() {
        Instance leader = cluster.lead("01 01:00", InTransaction.class);
        cluster.inEachRun(
                () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        replace(leader);
                    }
                }));

        successor(leader.runUntil("01 02:00"), InTransaction.class);

        assertThat(cluster.attempts()).containsExactly(at("01 02:00"));
    }

    @Test
    void withoutATransactionARunThatIsCutOffIsRepeated(CapturedOutput log) {
        Instance leader = cluster.lead("01 01:00", Nightly.class);
        cluster.inEachRun(() -> replace(leader));

        successor(leader.runUntil("01 02:00"), Nightly.class);

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("01 02:00"));
        assertThat(log).contains("can't be recorded, so the next leader may repeat it");
    }

    @Test
    void aStateInAnotherStoreIsWrittenAfterTheTransaction(@TempDir Path directory) {
        cluster.set("lease.state.path=" + directory);
        cluster.lead("01 01:00", InTransaction.class).stop();

        cluster.lead("01 03:00", InTransaction.class).runUntil("01 03:00").stop();
        cluster.lead("01 04:00", InTransaction.class).runUntil("01 04:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAsync
    @EnableResilientMethods
    static class AsyncAndRetries {}

    @Test
    void anAsynchronousRunKeepsItsTimeThroughItsRetries() {
        AtomicInteger failures = new AtomicInteger(2);
        cluster.inEachRun(() -> {
            if (failures.getAndDecrement() > 0) {
                fail();
            }
        });
        Instance leader =
                cluster.lead("01 01:00", Retried.class, AsyncAndRetries.class).runUntil("01 02:00");
        await().until(() -> leader.job().successes() == 1);
        leader.stop();

        Instance next = cluster.lead("01 03:00", Retried.class, AsyncAndRetries.class);

        assertThat(next.job().nextRun()).isEqualTo(at("02 02:00"));
        assertThat(cluster.attempts()).hasSize(3).containsOnly(at("01 02:00"));
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAsync(order = Ordered.HIGHEST_PRECEDENCE + 10)
    static class AsyncInside {}

    @Test
    void adviceThatMovesTheRecordedCallToAnotherThreadIsReported(CapturedOutput log) {
        cluster.lead("01 01:00", Retried.class, AsyncInside.class).runUntil("01 02:00");

        await().until(() -> log.toString().contains("it is recorded before its work is done"));
    }

    @Test
    void clocksThatDifferNeitherLoseNorRepeatATime() {
        cluster.lead("01 01:00", Nightly.class).runUntil("01 02:00").stop();
        cluster.lead("01 01:55", Nightly.class).runUntil("02 01:55").stop();
        cluster.lead("02 02:05", Nightly.class).runUntil("02 02:06").stop();
        cluster.lead("02 01:57", Nightly.class).runUntil("02 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
    }

    @Test
    void aChangedExpressionCatchesUpNothingFromBeforeTheChange(CapturedOutput log) {
        cluster.lead("01 01:00", Nightly.class).runUntil("01 02:00").stop();
        cluster.set("cron=0 0 3 * * *");

        cluster.lead("01 04:00", Nightly.class).runUntil("02 02:30").stop();
        cluster.lead("02 04:00", Nightly.class).runUntil("02 04:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 03:00"));
        assertThat(log).containsOnlyOnce("has another schedule or time zone");
    }

    @Test
    void aRenamedMethodIsANewJobAndTheOldRecordStays(CapturedOutput log) {
        cluster.lead("01 01:00", Nightly.class).runUntil("01 02:00").stop();

        Instance renamed = cluster.lead("01 03:00", Renamed.class).runUntil("02 02:00");

        assertThat(log).contains("the job job.other is new");
        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
        assertThat(renamed.stored()).containsOnlyKeys("@leasehold/job/job.run", "@leasehold/job/job.other");
    }

    @Test
    void theZoneOfTheAnnotationAppliesOnEveryInstance(CapturedOutput log) {
        cluster.set("zone=Asia/Kolkata");
        cluster.lead("01 12:00", Nightly.class).stop();

        cluster.start(
                        new ManualScheduler(TestClock.stoppedAt(at("01 21:00")), ZoneId.of("America/Chicago")),
                        Nightly.class)
                .awaitLeading()
                .runUntil("01 22:00");

        assertThat(cluster.runs()).containsExactly(at("01 20:30"));
        assertThat(log).doesNotContain("another schedule");
    }

    @Test
    void instancesInDifferentDefaultZonesAreReported(CapturedOutput log) {
        cluster.lead("01 12:00", Nightly.class).stop();

        cluster.start(
                        new ManualScheduler(TestClock.stoppedAt(at("01 13:00")), ZoneId.of("America/Chicago")),
                        Nightly.class)
                .awaitLeading();

        assertThat(log).contains("has another schedule or time zone");
    }

    /** Three nights each: Spring skips a time that doesn't exist, and runs one that exists twice both times. */
    @ParameterizedTest
    @ValueSource(strings = {"2030-03-29T23:00:00Z", "2030-10-25T13:30:00Z"})
    void aroundADaylightSavingChangeEachDayHasOneRun(Instant start) {
        cluster.set("cron=0 30 2 * * *", "zone=Europe/Berlin");

        for (int term = 0; term < 5; term++) {
            Instance leader =
                    cluster.start(new ManualScheduler(start.plus(Duration.ofHours(13L * term))), Nightly.class);
            Instant end = leader.scheduler().clock().instant().plus(Duration.ofHours(11));
            leader.awaitLeading().scheduler().runUntil(end);
            leader.stop();
        }

        assertThat(cluster.runs())
                .map(time -> time.atZone(ZoneId.of("Europe/Berlin")).toLocalDate())
                .hasSize(3)
                .doesNotHaveDuplicates();
    }

    @Test
    void aFixedRateKeepsItsRhythmAcrossRestarts() {
        cluster.lead("01 01:00", Rate.class).runUntil("01 01:05").stop();
        cluster.lead("01 01:06", Rate.class).runUntil("01 01:30").stop();
        cluster.lead("01 01:31", Rate.class).runUntil("01 02:05").stop();
        cluster.lead("01 02:25", Rate.class).runUntil("01 03:15").stop();
        cluster.lead("01 06:31", Rate.class).runUntil("01 07:15");

        assertThat(cluster.runs()).containsExactly(at("01 01:10"), at("01 02:10"), at("01 03:10"), at("01 07:10"));
    }

    @Test
    void aChangedRateContinuesFromTheLastRun() {
        cluster.lead("01 01:00", Rate.class).runUntil("01 01:30").stop();
        cluster.set("rate=2h");

        cluster.lead("01 01:31", Rate.class).runUntil("01 04:00");

        assertThat(cluster.runs()).containsExactly(at("01 01:10"), at("01 03:10"));
    }

    @Test
    void aFixedDelayCountsFromTheEndOfTheLastRunOnAnyInstance() {
        Instance first = cluster.lead("01 01:00", Delay.class);
        cluster.inEachRun(() -> first.scheduler().clock().skipTo(at("01 01:15")));
        first.runUntil("01 01:30").stop();

        cluster.lead("01 01:31", Delay.class).runUntil("01 02:30");

        assertThat(cluster.runs()).containsExactly(at("01 01:00"), at("01 02:15"));
    }

    @Test
    void aStandbyAndAFormerLeaderRunNothing() {
        Instance leader = cluster.lead("01 01:00", Delay.class).runUntil("01 01:00");

        leader.rest().runUntil("01 05:00");

        assertThat(cluster.runs()).hasSize(1);
        assertThat(leader.job().nextRun()).isNull();
    }

    @Test
    void springListsTheTaskOnceAndCanCancelIt() {
        Instance leader = cluster.lead("01 01:00", Nightly.class);
        Set<ScheduledTask> tasks =
                leader.context().getBean(ScheduledTaskHolder.class).getScheduledTasks();
        assertThat(tasks)
                .singleElement()
                .extracting(ScheduledTask::nextExecution)
                .isNotNull();

        tasks.forEach(ScheduledTask::cancel);

        assertThat(leader.runUntil("02 03:00").jobs()).isEmpty();
        assertThat(cluster.runs()).isEmpty();
    }

    @Test
    void aDamagedRecordCountsAsNone(CapturedOutput log) {
        Instance first = cluster.lead("01 01:00", Nightly.class);
        ((TransactionalState) first.lease().current().orElseThrow().state())
                .commitAlone(Map.of("@leasehold/job/job.run", "next=;;="), Set.of());
        first.stop();

        cluster.lead("01 03:00", Nightly.class).runUntil("02 02:00");

        assertThat(log).contains("the record of the job job.run is damaged");
        assertThat(cluster.runs()).containsExactly(at("02 02:00"));
    }
}
