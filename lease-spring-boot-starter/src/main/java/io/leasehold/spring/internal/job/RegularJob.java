package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.spring.JobStatus;
import io.leasehold.spring.internal.LeaseJobs;
import java.time.Clock;
import java.time.Instant;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.Trigger;

/** A job without {@code catchUp}. The scheduler calls it on every instance, as it would without the starter. Thread-safe. */
final class RegularJob implements LeaseJobs.Entry {
    private final JobHistory history;
    private final JobTask task;
    private final Clock clock;

    /** The cron times that the trigger has returned, and the scheduler hasn't called yet. */
    private final Queue<Instant> triggered = new ConcurrentLinkedQueue<>();

    /** The times of the calls that haven't returned. */
    private final Queue<Instant> called = new ConcurrentLinkedQueue<>();

    private volatile @Nullable ScheduledFuture<?> future;

    RegularJob(JobHistory history, JobTask task, Clock clock) {
        this.history = history;
        this.task = task;
        this.clock = clock;
    }

    /** A call can come early or late, so only the trigger knows its time. */
    Trigger observe(Trigger trigger) {
        return context -> {
            Instant time = trigger.nextExecution(context);
            if (time != null) {
                triggered.add(time);
            }
            return time;
        };
    }

    void schedule(Function<Runnable, @Nullable ScheduledFuture<?>> scheduler) {
        future = scheduler.apply(task.forScheduler(this::run));
    }

    @Nullable
    ScheduledFuture<?> future() {
        return future;
    }

    private void run() {
        Instant time = Objects.requireNonNullElseGet(triggered.poll(), clock::instant);
        called.add(time);
        try {
            task.run(new ScheduledRun(history, time, null));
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
        try {
            JobRecord record = history.open(term, first);
            if (record.next().isBefore(first) && record.next().isBefore(clock.instant()) && history.isStored()) {
                history.missed(term, record.next(), "To run it late, set catchUp in its @LeaderOnly");
            }
        } catch (NotHolderException ended) {
            // The next term reads the record.
        }
    }

    private @Nullable Instant nextRun() {
        ScheduledFuture<?> scheduled = future;
        Instant time = triggered.peek();
        if (time != null || scheduled == null) {
            return time;
        }
        return clock.instant().plusMillis(scheduled.getDelay(TimeUnit.MILLISECONDS));
    }

    @Override
    public boolean isCancelled() {
        ScheduledFuture<?> scheduled = future;
        return scheduled != null && scheduled.isCancelled();
    }

    @Override
    public JobStatus status() {
        // During a call, the scheduler hasn't chosen the next time yet.
        return history.status(called.isEmpty() ? nextRun() : triggered.peek());
    }
}
