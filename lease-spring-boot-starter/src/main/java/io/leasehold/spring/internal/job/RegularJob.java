package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.spring.JobStatus;
import io.leasehold.spring.internal.LeaseJobs;
import java.time.Clock;
import java.time.Instant;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.support.SimpleTriggerContext;

/** A job without {@code catchUp}. The scheduler calls it on every instance, as it would without the starter. Thread-safe. */
final class RegularJob implements LeaseJobs.Entry {
    private final JobHistory history;
    private final JobTask task;
    private final Clock clock;

    /** The times of the calls that haven't returned. */
    private final Queue<Instant> called = new ConcurrentLinkedQueue<>();

    private volatile @Nullable ScheduledFuture<?> future;

    RegularJob(JobHistory history, JobTask task, Clock clock) {
        this.history = history;
        this.task = task;
        this.clock = clock;
    }

    void scheduleInterval(Function<Runnable, ? extends @Nullable ScheduledFuture<?>> scheduler) {
        future = scheduler.apply(task.forScheduler(() -> run(clock.instant())));
    }

    void scheduleCron(TaskScheduler scheduler, Trigger trigger) {
        JobFuture all = new JobFuture(clock);
        future = all;
        scheduleOne(scheduler, trigger, all, trigger.nextExecution(new SimpleTriggerContext(clock)));
    }

    /**
     * Each time gets a task of its own, because a call can come early, late or not at all. The scheduler asks the task's trigger
     * again when it would ask Spring's trigger, and that schedules the next task.
     */
    private synchronized void scheduleOne(
            TaskScheduler scheduler, Trigger trigger, JobFuture all, @Nullable Instant time) {
        if (time == null || all.isCancelled()) {
            all.setNext(null, null);
            return;
        }
        AtomicBoolean followed = new AtomicBoolean();
        all.setNext(time, scheduler.schedule(task.forScheduler(() -> run(time)), context -> {
            if (context.lastScheduledExecution() == null) {
                return time;
            }
            if (!followed.getAndSet(true)) {
                scheduleOne(scheduler, trigger, all, trigger.nextExecution(context));
            }
            return null;
        }));
    }

    @Nullable
    ScheduledFuture<?> future() {
        return future;
    }

    private void run(Instant time) {
        if (isCancelled()) {
            return;
        }
        called.add(time);
        try {
            task.run(new ScheduledRun(history, time, null, this::isCancelled));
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
                Objects.requireNonNullElse(called.peek(), Objects.requireNonNullElse(nextRun(), Schedule.NEVER));
        JobRecord record = history.beginTerm(term, first);
        if (record != null && record.next().isBefore(first) && record.next().isBefore(clock.instant())) {
            history.missed(term, record.next(), "To run it late, set catchUp in its @LeaderOnly");
        }
    }

    private @Nullable Instant nextRun() {
        ScheduledFuture<?> scheduled = future;
        if (scheduled instanceof JobFuture cron) {
            return cron.next();
        }
        return scheduled == null ? null : clock.instant().plusMillis(scheduled.getDelay(TimeUnit.MILLISECONDS));
    }

    @Override
    public boolean isCancelled() {
        ScheduledFuture<?> scheduled = future;
        return scheduled != null && scheduled.isCancelled();
    }

    @Override
    public LeaseJobs.History history() {
        return history;
    }

    @Override
    public JobStatus status() {
        return history.status(nextRun());
    }
}
