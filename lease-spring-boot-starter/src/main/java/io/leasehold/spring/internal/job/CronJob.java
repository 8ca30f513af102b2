package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.internal.term.Terms;
import io.leasehold.spring.internal.work.DueTimes;
import java.time.Clock;
import java.time.Instant;
import java.util.Comparator;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BinaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.support.SimpleTriggerContext;

/** A cron job without {@code catchUp}. The scheduler calls it on every instance, as it would without the starter. Thread-safe. */
final class CronJob extends ScheduledJob {
    private static final String SCHEDULER_LOCK = "net.javacrumbs.shedlock.spring.annotation.SchedulerLock";
    private static final String REMEDY = "To run it late, set catchUp in its @LeaderOnly";

    private final FirstTime firstTime;

    /** The times of the calls that are postponed or running. */
    private final Queue<Instant> called = new ConcurrentLinkedQueue<>();

    private final AtomicBoolean postponed = new AtomicBoolean();

    /** The first time that this instance has neither begun nor deliberately skipped. It counts only in {@link #dueIn}. */
    private final AtomicReference<Instant> due = new AtomicReference<>(Instant.MIN);

    private volatile @Nullable Lease dueIn;

    /** The time that was postponed during the latest preparation, until that term's {@link #onTerm}. */
    private final AtomicReference<@Nullable Instant> duringPreparation = new AtomicReference<>();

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
            duringPreparation.set(time);
            called.add(time);
            CompletableFuture<Void> unused = prepared.thenRun(() -> resume(time));
        }
    }

    private void resume(Instant time) {
        postponed.set(false);
        submit(time);
    }

    private void submit(Instant time) {
        try {
            Future<?> unused = scheduler.schedule(task.forScheduler(() -> run(time)), time);
        } catch (RejectedExecutionException shuttingDown) {
            // The record then shows the time as missed.
            called.remove(time);
        }
    }

    private void run(Instant time) {
        boolean leads = !isCancelled() && !task.isStandby();
        try {
            if (!isCancelled()) {
                control.runWithoutCatchUp(time, term -> {
                    pass(time);
                    return true;
                });
            }
        } finally {
            if (leads) {
                pass(time);
            }
            called.remove(time);
        }
    }

    /** Also passes the times since then, which Spring skips during a run. */
    private void pass(Instant time) {
        Instant now = clock.instant();
        raiseDue(control.schedule().first(now.isAfter(time) ? now : time));
    }

    private void raiseDue(Instant time) {
        due.accumulateAndGet(time, BinaryOperator.maxBy(Comparator.naturalOrder()));
    }

    @Override
    public void onTerm(@Nullable Lease term) {
        if (term == null || isCancelled()) {
            return;
        }
        // If the preparation has failed, the postponed call may already have been skipped.
        Instant own = Stream.of(duringPreparation.getAndSet(null), called.peek(), timer.next())
                .flatMap(Stream::ofNullable)
                .findFirst()
                .orElse(Schedule.NEVER);
        Instant missed = firstTime.missedBefore(own, term);
        // Before the first epoch, the application was only starting.
        if (missed != null && term.epoch() > 1) {
            recorder.missed(term, missed, REMEDY);
        }
        JobRecord record = recorder.beginTerm(term, own, null);
        Instant left = record == null ? null : leftByPredecessor(term, record, own);
        Instant first = Objects.requireNonNullElse(left, own);
        raiseDue(first);
        dueIn = term;
        if (record != null && record.next().isBefore(first) && record.next().isBefore(clock.instant())) {
            recorder.missed(term, record.next(), REMEDY);
        }
        if (left != null) {
            called.add(left);
            submit(left);
        }
    }

    /** The last time that has passed during an orderly hand-over. Null if there is none, or this instance's own call is due. */
    private @Nullable Instant leftByPredecessor(Lease term, JobRecord record, Instant own) {
        Instant now = clock.instant();
        if (!handsOver() || !own.isAfter(now)) {
            return null;
        }
        Instant since = DueTimes.leftTo(term, recorder.name(), now);
        if (since == null || since.isAfter(now)) {
            return null;
        }
        Instant time = control.schedule().latest(since, now);
        return time.isBefore(record.next()) || time.equals(record.last()) ? null : time;
    }

    /** Beside ShedLock, an instance without the starter may have run the time. */
    private boolean handsOver() {
        return recorder.isStored()
                && !control.isPaused()
                && !MergedAnnotations.from(task.definition().method().method(), SearchStrategy.TYPE_HIERARCHY)
                        .isPresent(SCHEDULER_LOCK);
    }

    @Override
    public DueTimes.@Nullable Due dueAfter(Lease term) {
        Instant since = Objects.requireNonNull(due.get());
        Instant until = clock.instant().plus(Terms.of(term).settings().ttl());
        return term.equals(dueIn) && !since.isAfter(until) && handsOver() ? new DueTimes.Due(since, until) : null;
    }
}
