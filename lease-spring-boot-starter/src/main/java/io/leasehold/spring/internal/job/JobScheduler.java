package io.leasehold.spring.internal.job;

import io.leasehold.spring.internal.job.JobHistory.Mode;
import io.leasehold.spring.internal.work.LeaseWork;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.support.CronTrigger;

/** Creates a job for each schedule of a {@code @LeaderOnly} method, and passes all other tasks on unchanged. Thread-safe. */
final class JobScheduler implements TaskScheduler {
    /** A more frequent job would write too often, and an early run of it matters little. */
    private static final Duration SHORTEST_RECORDED_INTERVAL = Duration.ofSeconds(30);

    private record Parts(LeaseWork lease, JobControl control, FirstTime first, Clock clock) {}

    private final TaskScheduler delegate;
    private final BiFunction<Runnable, Object, @Nullable MethodSchedules> methods;
    private final Function<Runnable, List<String>> runningBeside;
    private final OneTimeJobs oneTime;
    private final boolean records;

    /** @param methods finds the {@code @LeaderOnly} method of a task, given a key for its schedule */
    JobScheduler(
            TaskScheduler delegate,
            BiFunction<Runnable, Object, @Nullable MethodSchedules> methods,
            Function<Runnable, List<String>> runningBeside,
            OneTimeJobs oneTime,
            boolean records) {
        this.delegate = delegate;
        this.methods = methods;
        this.runningBeside = runningBeside;
        this.oneTime = oneTime;
        this.records = records;
    }

    @Override
    public Clock getClock() {
        return delegate.getClock();
    }

    @Override
    public @Nullable ScheduledFuture<?> schedule(Runnable task, Trigger trigger) {
        MethodSchedules method = trigger instanceof CronTrigger ? methods.apply(task, trigger) : null;
        if (method == null) {
            return delegate.schedule(task, trigger);
        }
        return add(method, task, clock -> new Schedule.Cron((CronTrigger) trigger, clock.getZone()), parts -> {
            CronJob job = new CronJob(parts.control(), parts.first(), parts.clock());
            job.schedule(delegate, trigger);
            return job;
        });
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, Instant startTime) {
        return delegate.schedule(oneTime.guard(task), startTime);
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

    private ScheduledFuture<?> interval(
            Runnable task,
            Instant start,
            Duration period,
            boolean isFixedRate,
            Function<Runnable, ScheduledFuture<?>> scheduler) {
        Schedule.Interval schedule = new Schedule.Interval(start, period, isFixedRate);
        MethodSchedules method = methods.apply(task, schedule.id());
        if (method == null) {
            return scheduler.apply(task);
        }
        return add(method, task, clock -> schedule, parts -> {
            IntervalJob job = new IntervalJob(
                    parts.control(),
                    schedule,
                    delegate,
                    parts.clock(),
                    parts.lease().admission()::isOpen);
            job.schedule(scheduler);
            return job;
        });
    }

    private ScheduledFuture<?> add(
            MethodSchedules schedules,
            Runnable springTask,
            Function<Clock, Schedule> times,
            Function<Parts, ScheduledJob> withoutCatchUp) {
        JobMethod method = schedules.method();
        LeaseWork lease = Objects.requireNonNull(method.lease()).get();
        JobTask task =
                new JobTask(springTask, method, lease, new ThreadWait(lease, () -> runningBeside.apply(springTask)));
        Clock clock = clockOf(task);
        Schedule schedule = times.apply(clock);
        Duration catchUp = method.catchUp();
        Mode mode = catchUp == null ? modeOf(schedule, lease) : Mode.CAUGHT_UP;
        return lease.jobs()
                .add(method.name(), 1, name -> {
                    JobHistory history = new JobHistory(schedules.entry(name), schedule, mode, clock, method.limit());
                    FirstTime first = new FirstTime(history, schedule, lease.jobs(), clock.instant());
                    JobControl control = new JobControl(
                            history, task, schedule, lease.admission().pauses(), delegate, clock);
                    return catchUp == null
                            ? withoutCatchUp.apply(new Parts(lease, control, first, clock))
                            : new CatchUpJob(control, first, schedule, catchUp, delegate, clock);
                })
                .future();
    }

    private Mode modeOf(Schedule schedule, LeaseWork lease) {
        boolean isFrequent = schedule instanceof Schedule.Interval interval
                && interval.period().compareTo(SHORTEST_RECORDED_INTERVAL) < 0;
        return records && lease.keepsState() && !isFrequent ? Mode.RECORDED : Mode.IN_MEMORY;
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
