package io.leasehold.spring.internal.job;

import io.leasehold.spring.internal.Admission;
import io.leasehold.spring.internal.job.JobHistory.Mode;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.support.CronTrigger;

/** Creates a job for each schedule of a {@code @LeaderOnly} method, and passes all other tasks on unchanged. Thread-safe. */
final class JobScheduler implements TaskScheduler {
    private final TaskScheduler delegate;
    private final BiFunction<Runnable, Object, @Nullable JobMethod> methods;
    private final boolean recordsCron;

    /** @param methods finds the {@code @LeaderOnly} method of a task, given a key for its schedule */
    JobScheduler(
            TaskScheduler delegate, BiFunction<Runnable, Object, @Nullable JobMethod> methods, boolean recordsCron) {
        this.delegate = delegate;
        this.methods = methods;
        this.recordsCron = recordsCron;
    }

    @Override
    public Clock getClock() {
        return delegate.getClock();
    }

    @Override
    public @Nullable ScheduledFuture<?> schedule(Runnable task, Trigger trigger) {
        JobMethod method = trigger instanceof CronTrigger ? methods.apply(task, trigger) : null;
        if (method == null) {
            return delegate.schedule(task, trigger);
        }
        return add(
                method,
                task,
                clock -> new Schedule.Cron((CronTrigger) trigger, clock.getZone()),
                job -> job.scheduleCron(delegate, trigger));
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, Instant startTime) {
        return delegate.schedule(task, startTime);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Instant startTime, Duration period) {
        return interval(task, startTime, period, true, run -> delegate.scheduleAtFixedRate(run, startTime, period));
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Duration period) {
        return interval(task, Instant.MIN, period, true, run -> delegate.scheduleAtFixedRate(run, period));
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Instant startTime, Duration delay) {
        return interval(task, startTime, delay, false, run -> delegate.scheduleWithFixedDelay(run, startTime, delay));
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Duration delay) {
        return interval(task, Instant.MIN, delay, false, run -> delegate.scheduleWithFixedDelay(run, delay));
    }

    /** Passes on the null of a mocked scheduler, which Spring accepts. */
    @SuppressWarnings("NullAway")
    private ScheduledFuture<?> interval(
            Runnable task,
            Instant start,
            Duration period,
            boolean isFixedRate,
            Function<Runnable, ScheduledFuture<?>> scheduler) {
        Schedule schedule = new Schedule.Interval(start, period, isFixedRate);
        JobMethod method = methods.apply(task, schedule.id());
        return method == null
                ? scheduler.apply(task)
                : add(method, task, clock -> schedule, job -> job.scheduleInterval(scheduler));
    }

    private @Nullable ScheduledFuture<?> add(
            JobMethod method, Runnable springTask, Function<Clock, Schedule> times, Consumer<RegularJob> scheduler) {
        Admission lease = Objects.requireNonNull(method.lease()).get();
        JobTask task = new JobTask(springTask, method);
        Clock clock = clockOf(task);
        Schedule schedule = times.apply(clock);
        Duration catchUp = method.catchUp();
        if (catchUp != null) {
            return lease.jobs()
                    .add(method.name(), name -> {
                        JobHistory history = new JobHistory(new RecordEntry(name), schedule, Mode.CAUGHT_UP, clock);
                        return new CatchUpJob(history, task, schedule, catchUp, delegate, clock);
                    })
                    .future();
        }
        boolean isRecorded = recordsCron && schedule instanceof Schedule.Cron && lease.keepsState();
        RegularJob added = lease.jobs().add(method.name(), name -> {
            JobHistory history =
                    new JobHistory(new RecordEntry(name), schedule, isRecorded ? Mode.RECORDED : Mode.IN_MEMORY, clock);
            RegularJob job = new RegularJob(history, task, clock);
            scheduler.accept(job);
            return job;
        });
        return added.future();
    }

    /** Spring's router hides the clock of the scheduler that it selects for a task, but a trigger gets to see it. */
    private Clock clockOf(JobTask task) {
        AtomicReference<Clock> clock = new AtomicReference<>(delegate.getClock());
        ScheduledFuture<?> unused = delegate.schedule(task.forScheduler(() -> {}), context -> {
            clock.set(context.getClock());
            return null;
        });
        return Objects.requireNonNull(clock.get());
    }
}
