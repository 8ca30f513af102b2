package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.spring.JobStatus;
import java.time.Clock;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.TaskScheduler;

/** A one-time job without {@code catchUp}. It runs once on each instance, as soon as it is due and the instance leads. Thread-safe. */
final class OneTimeJob extends ScheduledJob implements RunPolicy {
    private final Instant time;
    private volatile boolean due;

    /** The only run that may begin. A call can be repeated while an earlier one waits in an executor's queue. */
    private @Nullable ScheduledRun admitted;

    OneTimeJob(JobControl control, Instant time, TaskScheduler scheduler, Clock clock) {
        super(control, scheduler, clock);
        this.time = time;
    }

    void start() {
        timer.setNext(time, SingleCall.schedule(scheduler, task, this::call, time));
    }

    private void call() {
        due = true;
        // A preparation is followed by onTerm, which repeats the call.
        if (isOpen() && task.endOfPreparation() == null) {
            control.run(new ScheduledRun(recorder, control, time, this));
        }
    }

    private synchronized boolean isOpen() {
        return admitted == null && !isCancelled();
    }

    @Override
    public void onTerm(@Nullable Lease term) {
        if (term != null && !isCancelled()) {
            JobRecord unused = recorder.beginTerm(term, isOpen() ? time : Schedule.NEVER, null);
            callAgain();
        }
    }

    private void callAgain() {
        try {
            if (due && isOpen()) {
                start();
            }
        } catch (RejectedExecutionException shuttingDown) {
            timer.setNext(null, null);
        }
    }

    @Override
    public synchronized boolean mayRunIn(ScheduledRun run, Lease term) {
        if (admitted == null) {
            admitted = run;
        }
        return run.equals(admitted);
    }

    @Override
    public void onOverlap(ScheduledRun run, CompletableFuture<Void> otherRun) {
        CompletableFuture<Void> unused = otherRun.thenRun(this::callAgain);
    }

    @Override
    public void onPause(ScheduledRun run, CompletableFuture<Void> end) {
        synchronized (this) {
            if (run.equals(admitted) && !run.hasBegun()) {
                admitted = null;
            }
        }
        onOverlap(run, end);
    }

    @Override
    public JobStatus status() {
        return recorder.status(due ? null : time, control.isPaused());
    }
}
