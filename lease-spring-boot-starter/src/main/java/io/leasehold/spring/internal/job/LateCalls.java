package io.leasehold.spring.internal.job;

import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.work.LateRuns;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.Async;

/** One job's part in the {@link LateRuns} of its lease. Thread-safe. */
final class LateCalls implements LateRuns.Job {
    private final JobTask task;
    private final JobTimer timer;
    private final TaskScheduler scheduler;
    private final Clock clock;
    private final LateRuns runs;

    LateCalls(JobTask task, JobTimer timer, TaskScheduler scheduler, Clock clock) {
        this.task = task;
        this.timer = timer;
        this.scheduler = scheduler;
        this.clock = clock;
        this.runs = task.definition().lease().jobs().lateRuns();
    }

    /** @param call returns the run that it has called; null if there is none */
    void add(Instant time, LateRuns.Reason reason, Supplier<@Nullable ScheduledRun> call) {
        runs.add(this, time, reason, () -> {
            ScheduledRun run = call.get();
            return run != null && isAsync() ? run.firstAttempt() : CompletableFuture.completedFuture(null);
        });
    }

    /** Whether a call for this time has to be added, because an earlier run of the lease hasn't begun. */
    boolean precede(Instant time) {
        return runs.hasEarlier(time);
    }

    boolean awaitThread() {
        return runs.isSubmitted(this);
    }

    @Override
    public void submit(Runnable call, Duration delay) {
        Future<?> unused =
                SingleCall.schedule(scheduler, task, call, clock.instant().plus(delay));
    }

    private boolean isAsync() {
        JobMethod job = task.definition().method();
        return AnnotatedElementUtils.hasAnnotation(job.method(), Async.class)
                || AnnotatedElementUtils.hasAnnotation(AopUtils.getTargetClass(job.bean()), Async.class);
    }

    @Override
    public boolean isCancelled() {
        return timer.isCancelled();
    }

    @Override
    public LeaseRuntime runtime() {
        return task.definition().lease().runtime();
    }
}
