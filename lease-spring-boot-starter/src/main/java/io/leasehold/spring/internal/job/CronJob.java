package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import java.time.Clock;
import java.time.Instant;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.support.SimpleTriggerContext;

/** A cron job without {@code catchUp}. The scheduler calls it on every instance, as it would without the starter. Thread-safe. */
final class CronJob extends ScheduledJob {
    private static final String REMEDY = "To run it late, set catchUp in its @LeaderOnly";

    private final FirstTime firstTime;

    /** The times of the calls that are postponed or running. */
    private final Queue<Instant> called = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean postponed = new AtomicBoolean();

    CronJob(JobControl control, FirstTime firstTime, TaskScheduler scheduler, Clock clock) {
        super(control, scheduler, clock);
        this.firstTime = firstTime;
    }

    void start() {
        Trigger trigger = ((Schedule.Cron) control.schedule()).trigger();
        scheduleOne(trigger, trigger.nextExecution(new SimpleTriggerContext(clock)));
    }

    /**
     * Each time gets a task of its own, because a call can come early, late or not at all. The scheduler asks the task's trigger
     * again when it would ask Spring's trigger, and that schedules the next task.
     */
    private synchronized void scheduleOne(Trigger trigger, @Nullable Instant time) {
        if (time == null || timer.isCancelled()) {
            timer.setNext(null, null);
            return;
        }
        AtomicBoolean followed = new AtomicBoolean();
        timer.setNext(time, scheduler.schedule(task.forScheduler(() -> call(time)), context -> {
            if (context.lastScheduledExecution() == null) {
                return time;
            }
            if (!followed.getAndSet(true)) {
                scheduleOne(trigger, trigger.nextExecution(context));
            }
            return null;
        }));
    }

    /** During the preparation of a term, postpones the first call and skips the others, as Spring does during a run. */
    private void call(Instant time) {
        CompletableFuture<Void> prepared = task.endOfPreparation();
        if (prepared == null) {
            called.add(time);
            run(time);
        } else if (!postponed.getAndSet(true)) {
            called.add(time);
            CompletableFuture<Void> unused = prepared.thenRun(() -> resume(time));
        }
    }

    private void resume(Instant time) {
        postponed.set(false);
        try {
            Future<?> unused = scheduler.schedule(task.forScheduler(() -> run(time)), time);
        } catch (RejectedExecutionException shuttingDown) {
            // The record then shows the time as missed.
            called.remove(time);
        }
    }

    private void run(Instant time) {
        try {
            if (!isCancelled()) {
                control.runWithoutCatchUp(time, term -> true);
            }
        } finally {
            called.remove(time);
        }
    }

    @Override
    public void onTerm(@Nullable Lease term) {
        if (term == null || isCancelled()) {
            return;
        }
        Instant first =
                Objects.requireNonNullElse(called.peek(), Objects.requireNonNullElse(timer.next(), Schedule.NEVER));
        Instant missed = firstTime.missedBefore(first, term);
        // Before the first epoch, the application was only starting.
        if (missed != null && term.epoch() > 1) {
            recorder.missed(term, missed, REMEDY);
        }
        JobRecord record = recorder.beginTerm(term, first, null);
        if (record != null && record.next().isBefore(first) && record.next().isBefore(clock.instant())) {
            recorder.missed(term, record.next(), REMEDY);
        }
    }
}
