package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.internal.term.Terms;
import io.leasehold.spring.internal.work.DueTimes;
import io.leasehold.spring.internal.work.LateRuns.Reason;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.scheduling.TaskScheduler;

/**
 * A cron job without {@code catchUp}. The scheduler calls it on every instance, as it would without the starter. The leader
 * records each time before its run begins, and a new leader runs the latest time that nobody began. Thread-safe.
 */
final class CronJob extends ScheduledJob {
    private static final String SCHEDULER_LOCK = "net.javacrumbs.shedlock.spring.annotation.SchedulerLock";
    private static final String REMEDY = "To run it late, set catchUp in its @LeaderOnly";

    /** How old a time may be when a new leader finds it, unless an orderly stop has passed it on. */
    private static final Duration LATEST_START = Duration.ofMinutes(15);

    private final FirstTime firstTime;

    /** Beside ShedLock, an instance without the starter may have run a time. */
    private final boolean runsLate;

    /** The times of the calls that are waiting or running. */
    private final Queue<Instant> called = new ConcurrentLinkedQueue<>();

    /** The times of the calls that wait for earlier runs, for their record or for the term. Whoever removes a time calls it. */
    private final NavigableSet<Instant> waiting = new ConcurrentSkipListSet<>();

    /** The term whose record the job has read. */
    private volatile @Nullable Lease term;

    CronJob(JobControl control, FirstTime firstTime, TaskScheduler scheduler, Clock clock) {
        super(control, scheduler, clock);
        this.firstTime = firstTime;
        this.runsLate = recorder.isStored()
                && !MergedAnnotations.from(task.definition().method().method(), SearchStrategy.TYPE_HIERARCHY)
                        .isPresent(SCHEDULER_LOCK);
    }

    void start() {
        scheduleAfter(clock.instant());
    }

    /**
     * Each time gets a task of its own, because a call can come early, late or not at all. The scheduler asks the task's trigger
     * again when it would ask Spring's trigger, and that schedules the next task.
     */
    private synchronized void scheduleAfter(Instant last) {
        Instant time = control.schedule().first(last);
        if (time.equals(Schedule.NEVER) || timer.isCancelled()) {
            timer.setNext(null, null);
            return;
        }
        AtomicBoolean followed = new AtomicBoolean();
        timer.setNext(time, scheduler.schedule(task.forScheduler(() -> call(time)), context -> {
            if (context.lastScheduledExecution() == null) {
                return time;
            }
            if (!followed.getAndSet(true)) {
                Instant ended = Objects.requireNonNullElseGet(context.lastCompletion(), clock::instant);
                scheduleAfter(ended.isAfter(time) ? ended : time);
            }
            return null;
        }));
    }

    /** While a term begins, only the first call waits, and the others are skipped, as Spring skips them during a run. */
    private void call(Instant time) {
        if (isTermBeginning()) {
            if (waiting.isEmpty()) {
                called.add(time);
                postpone(time, Reason.LATE);
            }
            return;
        }
        called.add(time);
        try {
            // A call waits only until the next time. From then on, no other leader would run it.
            Instant overdue = waiting.pollFirst();
            if (overdue != null) {
                begin(overdue, true, false);
            }
        } finally {
            if (control.lateCalls().precede(time)) {
                postpone(time, Reason.FOLLOWS);
            } else {
                run(time, false);
            }
        }
    }

    /** Whether the listeners of {@code LeadershipAcquired} are running, or {@link #onTerm} is yet to follow them. */
    private boolean isTermBeginning() {
        return task.endOfPreparation() != null || (term == null && !task.isStandby());
    }

    private void postpone(Instant time, Reason reason) {
        waiting.add(time);
        control.lateCalls().add(time, reason, () -> waiting.remove(time) ? run(time, true) : null);
    }

    /** Returns null if the call has to wait. */
    private @Nullable ScheduledRun run(Instant time, boolean isLate) {
        Lease leading = task.isStandby() ? null : term;
        boolean announces = leading != null && isAboutToBegin(leading, time);
        if (isTermBeginning() || (announces && !announce(Objects.requireNonNull(leading), time))) {
            postpone(time, Reason.RETRY);
            return null;
        }
        return begin(time, isLate, announces);
    }

    private ScheduledRun begin(Instant time, boolean isLate, boolean announced) {
        ScheduledRun run = control.cronRun(time, isLate, took -> runAfterOther(time, took));
        try {
            if (!isCancelled()) {
                control.run(run);
            }
            return run;
        } finally {
            // A hand-over or a shutdown can begin between the record and the call.
            if (announced && !run.hasBegun() && (task.isStandby() || isCancelled())) {
                recorder.writer().takeBack(time);
            }
            called.remove(time);
        }
    }

    /** Runs that are shorter than the interval catch up, so none of them has to displace the next time. */
    private void runAfterOther(Instant time, Duration took) {
        boolean catchesUp = time.plus(took).isBefore(control.schedule().first(time));
        control.submit(() -> {
            called.add(time);
            run(time, catchesUp);
        });
    }

    /** Whether the time is due, and nothing is known that would skip its call. A time in a pause is recorded as skipped. */
    private boolean isAboutToBegin(Lease leading, Instant time) {
        Instant due = recorder.dueIn(leading);
        if (!runsLate || due == null || due.isAfter(time) || isCancelled()) {
            return false;
        }
        if (control.isPaused()) {
            recorder.writer().skip(leading, time);
            return false;
        }
        return task.endOfRunningCall() == null
                && !task.definition().lease().jobs().areHeldBack();
    }

    /** Returns whether the run may begin. Once no other leader would run the time, it no longer needs the record. */
    private boolean announce(Lease leading, Instant time) {
        return isTooLate(time) || recorder.writer().pass(leading, time);
    }

    private boolean isTooLate(Instant time) {
        return clock.instant().isAfter(time.plus(LATEST_START));
    }

    @Override
    public void onTerm(@Nullable Lease current) {
        if (current != null && !isCancelled()) {
            beginTerm(current);
        }
        term = current;
    }

    private void beginTerm(Lease current) {
        Instant own = Stream.concat(called.stream(), Stream.ofNullable(timer.next()))
                .min(Comparator.naturalOrder())
                .orElse(Schedule.NEVER);
        Instant missed = firstTime.missedBefore(own, current);
        // Before the first epoch, the application was only starting.
        if (missed != null && current.epoch() > 1) {
            recorder.missed(current, missed, REMEDY);
        }
        JobRecord record = recorder.beginTerm(current, own, null);
        if (record == null) {
            return;
        }
        Instant handedOver = runsLate ? DueTimes.leftTo(current, recorder.name(), clock.instant()) : null;
        Instant left = leftByPredecessor(record, handedOver, own);
        Instant first = Objects.requireNonNullElse(left, own);
        recorder.beginAt(current, first);
        if (record.next().isBefore(first) && record.next().isBefore(clock.instant())) {
            recorder.missed(current, record.next(), REMEDY);
        }
        if (left != null) {
            called.add(left);
            control.lateCalls().add(left, Reason.LATE, () -> runLeftTime(current, left, handedOver != null));
        }
    }

    /** The latest time that nobody has begun. Null if there is none, it is too old, or this instance's own call is due. */
    private @Nullable Instant leftByPredecessor(JobRecord record, @Nullable Instant handedOver, Instant own) {
        Instant now = clock.instant();
        Instant since = handedOver != null ? handedOver : record.due();
        if (!runsLate || control.isPaused() || !own.isAfter(now) || since == null || since.isAfter(now)) {
            return null;
        }
        Instant time = control.schedule().latest(since, now);
        return time.isBefore(record.next()) || time.equals(record.last()) || (handedOver == null && isTooLate(time))
                ? null
                : time;
    }

    /**
     * A later run may have taken the time's place. And the record knows nothing of a leader that had the job under another
     * name, which only shows now that all jobs are registered.
     */
    private @Nullable ScheduledRun runLeftTime(Lease current, Instant time, boolean handedOver) {
        Instant due = recorder.dueIn(current);
        if ((due != null && due.isAfter(time)) || (!handedOver && firstTime.ranUnderOtherName(current, time))) {
            recorder.writer().skip(current, time);
            called.remove(time);
            return null;
        }
        return run(time, true);
    }

    @Override
    public DueTimes.@Nullable Due dueAfter(Lease ending) {
        Instant since = recorder.dueIn(ending);
        Instant until = clock.instant().plus(Terms.of(ending).settings().ttl());
        return runsLate && since != null && !since.isAfter(until) && !control.isPaused()
                ? new DueTimes.Due(since, until)
                : null;
    }
}
