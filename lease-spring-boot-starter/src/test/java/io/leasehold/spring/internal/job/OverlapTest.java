package io.leasehold.spring.internal.job;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.leasehold.NotHolderException;
import io.leasehold.TestClock;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.Step;
import io.leasehold.spring.internal.job.JobCluster.Work;
import io.leasehold.state.LeaderState;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.event.EventListener;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** A job runs once at a time, whatever calls it. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class OverlapTest {
    private final JobCluster cluster = new JobCluster();
    private final CompletableFuture<Boolean> proceed = new CompletableFuture<>();

    /** The checkpoint that each run has begun with. A repeated one means orders that are stored twice. */
    private final List<Integer> checkpoints = new CopyOnWriteArrayList<>();

    @AfterEach
    void close() {
        proceed.complete(true);
        cluster.close();
    }

    @Transactional
    abstract static class Job implements Runnable {
        @Autowired
        @SuppressWarnings("NullAway.Init")
        Work work;

        void work() {
            try {
                work.run();
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        }
    }

    static class Cron extends Job {
        @Override
        @LeaderOnly
        @Scheduled(cron = "${cron:0 0 * * * *}")
        @EventListener(String.class)
        public void run() {
            work();
        }
    }

    static class Rate extends Job {
        @Override
        @LeaderOnly
        @Scheduled(fixedRateString = "${rate:1h}", initialDelayString = "${delay:30m}")
        public void run() {
            work();
        }
    }

    static class CaughtUp extends Job {
        @Override
        @LeaderOnly(catchUp = "30m")
        @Scheduled(cron = "0 0 * * * *")
        public void run() {
            work();
        }
    }

    static class AsyncCron extends Cron {
        @Override
        @Scheduled(cron = "0 0 * * * *")
        @Async
        public void run() {
            work();
        }
    }

    static class AsyncCaughtUp extends CaughtUp {
        @Override
        @Scheduled(cron = "0 0 * * * *")
        @Async
        public void run() {
            work();
        }
    }

    static class Retried extends Cron {
        @Override
        @Scheduled(cron = "0 0 * * * *")
        @Retryable(delay = 0)
        public void run() {
            work();
        }
    }

    @LeaderOnly
    static class TwoSchedules extends Job {
        @Override
        @Scheduled(cron = "0 0 2 * * *")
        @Scheduled(cron = "0 0 2 1 * *")
        public void run() {
            work();
        }
    }

    static class Overlapping extends Job {
        @Override
        @LeaderOnly(allowOverlap = true)
        @Scheduled(cron = "0 0 * * * *")
        public void run() {
            work();
        }
    }

    static class NotScheduled extends Job {
        @Override
        @LeaderOnly(onStandby = SKIP)
        public void run() {
            work();
        }
    }

    private static Job job(Instance instance) {
        return instance.context().getBean("job", Job.class);
    }

    private void inNextRun(Step step) {
        cluster.inEachRun(() -> {
            cluster.inEachRun(() -> {});
            step.run();
        });
    }

    private static FutureTask<Boolean> start(Runnable call) {
        FutureTask<Boolean> task = new FutureTask<>(call, true);
        new Thread(task).start();
        return task;
    }

    /** Returns once the call is in the job's body, where it stays until {@link #proceed} completes. */
    private FutureTask<Boolean> hold(Runnable call) {
        CompletableFuture<Boolean> begun = new CompletableFuture<>();
        inNextRun(() -> {
            begun.complete(true);
            proceed.join();
        });
        FutureTask<Boolean> task = start(call);
        await().until(begun::isDone);
        return task;
    }

    /** Returns once the call waits for a future, or has ended. */
    private static FutureTask<Boolean> enqueue(Runnable call) {
        FutureTask<Boolean> task = new FutureTask<>(call, true);
        Thread thread = new Thread(task);
        thread.start();
        await().until(() -> task.isDone()
                || LockSupport.getBlocker(thread) instanceof CompletableFuture.AsynchronousCompletionTask);
        return task;
    }

    private void finish(Future<Boolean> call) throws Exception {
        proceed.complete(true);
        assertThat(call.get()).isTrue();
    }

    private void countInCheckpoint(Instance leader) {
        LeaderState state = leader.context().getBean(LeaderState.class);
        cluster.inEachRun(() -> {
            int last = state.get("last").map(Integer::parseInt).orElse(0);
            checkpoints.add(last);
            proceed.join();
            state.commit("last", Integer.toString(last + 1));
        });
    }

    @Test
    void callsByHandAndByEventsBeginAtTheCheckpointOfThePreviousRun() throws Exception {
        Instance leader = cluster.lead("01 01:30", Cron.class);
        countInCheckpoint(leader);
        List<Future<Boolean>> calls = new ArrayList<>(List.of(enqueue(() -> leader.runUntil("01 02:00"))));
        calls.add(enqueue(() -> leader.context().publishEvent("ready")));
        for (int i = 0; i < 5; i++) {
            calls.add(enqueue(job(leader)));
        }

        for (Future<Boolean> call : calls) {
            finish(call);
        }

        assertThat(checkpoints).containsExactly(0, 1, 2, 3, 4, 5, 6);
    }

    @Test
    void aRunLastsUntilTheTransactionOfItsCallerHasEnded() throws Exception {
        Instance leader = cluster.lead("01 01:30", Cron.class);
        countInCheckpoint(leader);
        proceed.complete(true);

        Future<Boolean> other = leader.context()
                .getBean(TransactionTemplate.class)
                .execute(status -> {
                    job(leader).run();
                    job(leader).run();
                    return enqueue(job(leader));
                });
        finish(Objects.requireNonNull(other));

        assertThat(checkpoints).containsExactly(0, 1, 2);
    }

    /** Spring Boot uses this scheduler for virtual threads. */
    @ParameterizedTest
    @ValueSource(classes = {Cron.class, Rate.class})
    void aSchedulerWithAThreadForEachCallBeginsNoSecondRun(Class<?> type) {
        cluster.set("cron=* * * * * *", "rate=20ms", "delay=0s");
        cluster.inEachRun(proceed::join);
        AnnotationConfigApplicationContext context = cluster.prepare(type);
        context.registerBean("taskScheduler", SimpleAsyncTaskScheduler.class, () -> {
            SimpleAsyncTaskScheduler scheduler = new SimpleAsyncTaskScheduler();
            scheduler.setVirtualThreads(true);
            return scheduler;
        });
        context.refresh();
        LeaderLifecycle lifecycle = context.getBean(LeaderLifecycle.class);
        await().until(() -> !cluster.attempts().isEmpty());
        long skipped = lifecycle.listeners().skippedCalls();

        await().until(() -> lifecycle.listeners().skippedCalls() > skipped
                || cluster.attempts().size() > 1);
        assertThat(cluster.attempts()).hasSize(1);

        proceed.complete(true);
        await().until(() -> cluster.runs().size() > 1);
    }

    @ParameterizedTest
    @ValueSource(classes = {Cron.class, Rate.class})
    void aTimeDuringARunIsSkippedAndIsOverdueOnlyUntilThatRunEnds(Class<?> type, CapturedOutput log) throws Exception {
        Instance leader = cluster.lead("01 01:30", type);
        Future<Boolean> byHand = hold(job(leader));

        assertThat(leader.runUntil("01 03:10").job().overdue()).isEqualTo(Duration.ofMinutes(70));
        finish(byHand);
        assertThat(leader.job().overdue()).isZero();

        leader.stop();
        Instance next = cluster.lead("01 03:30", type).runUntil("01 04:00");
        assertThat(next.job().missed()).isZero();
        assertThat(cluster.runs()).hasSize(2).endsWith(at("01 04:00"));
        assertThat(log).contains("is still running, so its run for 2030-06-01T02:00:00Z is skipped");
    }

    @Test
    void theSchedulesOfOneMethodExcludeEachOther() throws Exception {
        Instance leader = cluster.lead("01 01:30", TwoSchedules.class);
        leader.scheduler().clock().skipTo(at("01 02:00"));
        Future<Boolean> first = hold(() -> leader.scheduler().dispatchNext(Runnable::run));

        leader.runUntil("01 02:10");
        finish(first);

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
        assertThat(leader.jobs()).hasSize(2).allMatch(job -> job.overdue().isZero());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void withCatchUpATimeDuringARunFollowsItUnlessItIsTooLate(boolean inTime) throws Exception {
        Instance leader = cluster.lead("01 01:30", CaughtUp.class);
        Future<Boolean> byHand = hold(job(leader));
        leader.runUntil(inTime ? "01 02:30" : "01 02:31");
        assertThat(cluster.attempts()).hasSize(1);

        finish(byHand);
        leader.runUntil("01 03:00");

        assertThat(cluster.runs().stream().skip(1))
                .isEqualTo(inTime ? List.of(at("01 02:00"), at("01 03:00")) : List.of(at("01 03:00")));
        assertThat(leader.job().missed()).isEqualTo(inTime ? 0 : 1);
    }

    @Test
    void theNextLeaderCatchesUpATimeThatWasWaitingAtTheHandOver() throws Exception {
        Instance leader = cluster.lead("01 01:30", CaughtUp.class);
        Future<Boolean> byHand = hold(job(leader));
        leader.runUntil("01 02:00").lease().rest(Duration.ofDays(1));
        finish(byHand);
        leader.runUntil("01 02:05").stop();
        assertThat(cluster.attempts()).hasSize(1);

        cluster.lead("01 02:10", CaughtUp.class).runUntil("01 02:20");

        assertThat(cluster.runs()).hasSize(2).endsWith(at("01 02:00"));
    }

    private static Queue<Runnable> asyncCalls(Instance leader) {
        return leader.context().getBean(StoreFailureTest.Queued.class).calls;
    }

    private static void runAsyncCalls(Instance leader, String until) {
        Queue<Runnable> calls = asyncCalls(leader.runUntil(until));
        while (!calls.isEmpty()) {
            calls.remove().run();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anAsynchronousJobFollowsTheSameRules(boolean catchUp) throws Exception {
        Instance leader = cluster.lead(
                "01 01:30", catchUp ? AsyncCaughtUp.class : AsyncCron.class, StoreFailureTest.Queued.class);
        Future<Boolean> first = hold(asyncCalls(leader.runUntil("01 02:00")).remove());
        runAsyncCalls(leader, "01 04:10");

        finish(first);
        runAsyncCalls(leader, "01 05:00");

        assertThat(cluster.runs())
                .isEqualTo(
                        catchUp
                                ? List.of(at("01 02:00"), at("01 04:00"), at("01 05:00"))
                                : List.of(at("01 02:00"), at("01 05:00")));
    }

    @Test
    void aTimeThatIsStillInTheExecutorsQueueIsNotAlsoCaughtUp() throws Exception {
        Instance leader = cluster.lead("01 01:30", AsyncCaughtUp.class, StoreFailureTest.Queued.class);
        Queue<Runnable> calls = asyncCalls(leader.runUntil("01 04:10"));
        Future<Boolean> first = hold(calls.remove());
        calls.remove().run();

        finish(first);
        runAsyncCalls(leader, "01 05:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("01 04:00"), at("01 05:00"));
    }

    @Test
    void aRetryWaitsForTheCallThatHasComeBetweenItsAttempts() throws Exception {
        Instance leader = cluster.lead("01 01:30", Retried.class, RunOutcomeTest.SpringsRetry.class);
        inNextRun(() -> {
            inNextRun(proceed::join);
            assertThat(enqueue(job(leader))).isNotDone();
            throw new IOException();
        });

        finish(enqueue(() -> leader.runUntil("01 02:00")));

        assertThat(cluster.runs()).hasSize(2).endsWith(at("01 02:00"));
    }

    @Test
    void aWaitingCallStillRunsInAPlannedStop() throws Exception {
        Instance leader = cluster.lead("01 01:30", Cron.class);
        Future<Boolean> first = hold(job(leader));
        Future<Boolean> second = enqueue(job(leader));

        leader.lease().rest(Duration.ofDays(1));
        finish(first);
        finish(second);

        assertThat(cluster.runs()).hasSize(2);
    }

    @Test
    void aRunThatHangsPastItsTermBlocksNeitherItsCallersNorTheNextLeader() {
        Instance leader = cluster.lead("01 01:30", Cron.class);
        Future<Boolean> hanging = hold(job(leader));
        Future<Boolean> waiting = enqueue(job(leader));

        leader.context().getBean(TestClock.class).advance(Duration.ofHours(2));
        assertThatThrownBy(waiting::get).hasCauseInstanceOf(NotHolderException.class);

        cluster.expireLease();
        cluster.lead("01 01:40", Cron.class).runUntil("01 02:00");
        assertThatThrownBy(() -> finish(hanging)).hasCauseInstanceOf(NotHolderException.class);
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void aLongWaitIsReported(CapturedOutput log) throws Exception {
        Instance leader = cluster.lead("01 01:30", Cron.class);
        Future<Boolean> first = hold(job(leader));
        Future<Boolean> second = enqueue(job(leader));

        leader.context().getBean(TestClock.class).advance(Duration.ofMinutes(1));
        await().until(() -> second.isDone() || log.toString().contains("has waited"));

        assertThat(second).isNotDone();
        finish(first);
        finish(second);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aJobMayCallItself(boolean onOtherThread) {
        Instance leader = cluster.lead("01 01:30", Cron.class);
        inNextRun(
                onOtherThread
                        ? () -> start(ListenerContainer.partOfWork(job(leader))).get()
                        : job(leader)::run);

        leader.runUntil("01 03:00");

        assertThat(cluster.runs()).hasSize(3);
    }

    @Test
    void twoTransactionsThatCallEachOthersJobBothCommit() {
        cluster.stopLeaseClocks();
        Instance leader = cluster.lead("01 01:30", Cron.class, Rate.class);
        Job other = leader.context().getBean(Rate.class);
        TransactionTemplate transactions = leader.context().getBean(TransactionTemplate.class);
        CyclicBarrier both = new CyclicBarrier(2, () -> cluster.inEachRun(() -> {}));
        cluster.inEachRun(both::await);

        List<FutureTask<Boolean>> calls = Stream.of(List.of(job(leader), other), List.of(other, job(leader)))
                .map(jobs -> start(() -> transactions.executeWithoutResult(status -> jobs.forEach(Job::run))))
                .toList();

        assertThat(calls.stream().flatMap(call -> Stream.ofNullable(catchThrowable(call::get))))
                .isEmpty();
        await().until(() -> cluster.runs().size() == 4);
    }

    @Test
    void oneJobFailsIfTwoWaitForEachOther() {
        cluster.stopLeaseClocks();
        Instance leader = cluster.lead("01 01:30", Cron.class, Rate.class);
        List<Job> jobs = List.of(job(leader), leader.context().getBean(Rate.class));
        Map<Thread, Job> callees = new ConcurrentHashMap<>();
        CyclicBarrier both = new CyclicBarrier(2, () -> cluster.inEachRun(() -> {}));
        cluster.inEachRun(() -> {
            both.await();
            Objects.requireNonNull(callees.get(Thread.currentThread())).run();
        });

        List<FutureTask<Boolean>> calls = Stream.of(0, 1)
                .map(index -> start(() -> {
                    callees.put(Thread.currentThread(), jobs.get(1 - index));
                    jobs.get(index).run();
                }))
                .toList();

        assertThat(calls.stream().flatMap(call -> Stream.ofNullable(catchThrowable(call::get))))
                .singleElement()
                .asString()
                .contains("would deadlock");
        assertThat(cluster.runs()).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(classes = {Overlapping.class, NotScheduled.class})
    void otherMethodsStayConcurrent(Class<?> type) throws Exception {
        Instance leader = cluster.lead("01 01:30", type);
        Future<Boolean> first = hold(job(leader));

        job(leader).run();
        leader.runUntil("01 02:00");

        assertThat(cluster.runs()).hasSize(type == Overlapping.class ? 2 : 1);
        finish(first);
    }

    @Test
    void twoBeansOfOneClassAreTwoJobs() throws Exception {
        Instance leader = cluster.lead("01 01:30", Cron.class, Cron.class);
        Future<Boolean> first = hold(job(leader));

        leader.runUntil("01 02:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
        finish(first);
    }

    @Test
    void aStandbyWarnsOnceOfACallByHandAndNeverOfAScheduledOne(CapturedOutput log) {
        cluster.lead("01 01:30", Cron.class);
        Instance standby = cluster.standBy("01 01:30", Cron.class).runUntil("01 03:00");
        assertThat(log).doesNotContain("was skipped");

        job(standby).run();
        job(standby).run();

        assertThat(log).containsOnlyOnce("Cron.run was skipped");
    }
}
