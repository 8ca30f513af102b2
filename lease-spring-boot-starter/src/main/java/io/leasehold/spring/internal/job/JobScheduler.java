package io.leasehold.spring.internal.job;

import io.leasehold.spring.internal.job.JobRecorder.Mode;
import io.leasehold.spring.internal.work.LeaseWork;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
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
    /** A more frequent job would write too often, and an early run of it matters little. */
    private static final Duration SHORTEST_RECORDED_INTERVAL = Duration.ofSeconds(30);

    private final TaskScheduler delegate;
    private final JobThreads threads;
    private final BiFunction<Runnable, Object, @Nullable MethodSchedules> methods;
    private final Function<Runnable, List<String>> runningBeside;
    private final Consumer<MethodSchedules> onAdded;
    private final boolean records;

    /**
     * @param methods finds the {@code @LeaderOnly} method of a task, given a key for its schedule
     * @param onAdded called after each new job
     */
    JobScheduler(
            TaskScheduler delegate,
            JobThreads threads,
            BiFunction<Runnable, Object, @Nullable MethodSchedules> methods,
            Function<Runnable, List<String>> runningBeside,
            Consumer<MethodSchedules> onAdded,
            boolean records) {
        this.delegate = delegate;
        this.threads = threads;
        this.methods = methods;
        this.runningBeside = runningBeside;
        this.onAdded = onAdded;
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
        return add(method, task, clock -> method.cron((CronTrigger) trigger, clock.getZone()));
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, Instant startTime) {
        Schedule once = new Schedule.Once(startTime);
        MethodSchedules method = methods.apply(task, once);
        return method == null ? delegate.schedule(task, startTime) : add(method, task, clock -> once);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Instant startTime, Duration period) {
        return interval(task, new Schedule.Interval(startTime, period, true));
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Duration period) {
        return interval(task, new Schedule.Interval(Instant.MIN, period, true));
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Instant startTime, Duration delay) {
        return interval(task, new Schedule.Interval(startTime, delay, false));
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Duration delay) {
        return interval(task, new Schedule.Interval(Instant.MIN, delay, false));
    }

    private ScheduledFuture<?> interval(Runnable task, Schedule.Interval schedule) {
        MethodSchedules method = methods.apply(task, schedule.id());
        return method == null ? schedule.submit(delegate, task) : add(method, task, clock -> schedule);
    }

    private ScheduledFuture<?> add(MethodSchedules schedules, Runnable task, Function<Clock, Schedule> times) {
        JobMethod method = schedules.method();
        LeaseWork lease = Objects.requireNonNull(method.lease()).get();
        JobTask.advise(method);
        Clock clock = clockOf(method, task);
        Schedule schedule = times.apply(clock);
        // Beside other schedules, a single run belongs to each start. It is numbered last, so that they keep their
        // names.
        int others = schedule instanceof Schedule.Once ? method.schedules() : 0;
        Mode mode = method.catchUp() == null || others > 0 ? modeOf(schedule, lease) : Mode.CAUGHT_UP;
        JobDefinition definition = new JobDefinition(task, method, lease, schedule, mode);
        ScheduledJob job = lease.jobs()
                .add(method.name(), others + 1, name -> create(name, definition, schedules.entry(name), clock));
        onAdded.accept(schedules);
        return job.timer.future();
    }

    private ScheduledJob create(String name, JobDefinition definition, RecordEntry entry, Clock clock) {
        LeaseWork lease = definition.lease();
        Schedule schedule = definition.schedule();
        if (definition.method().limit().isLongRunning()) {
            lease.admission().longRuns().addJob(name);
        }
        OwnThread thread = threads.of(name, definition, delegate);
        TaskScheduler scheduler = thread.scheduler();
        JobTask task =
                new JobTask(definition, thread, new ThreadWait(lease, () -> runningBeside.apply(definition.task())));
        JobRecorder recorder = new JobRecorder(
                entry, schedule, definition.mode(), clock, definition.method().limit());
        FirstTime first = new FirstTime(recorder, schedule, lease.jobs(), clock.instant());
        JobControl control = new JobControl(recorder, task, lease.admission().pauses(), scheduler, clock);
        if (definition.mode() == Mode.CAUGHT_UP) {
            return new CatchUpJob(control, first, scheduler, clock);
        }
        if (schedule instanceof Schedule.Once once) {
            OneTimeJob job = new OneTimeJob(control, once.start(), scheduler, clock);
            job.start();
            return job;
        }
        if (schedule instanceof Schedule.Cron) {
            CronJob job = new CronJob(control, first, scheduler, clock);
            job.start();
            return job;
        }
        IntervalJob job = new IntervalJob(control, scheduler, clock, lease.admission()::isOpen);
        job.start();
        return job;
    }

    private Mode modeOf(Schedule schedule, LeaseWork lease) {
        boolean isFrequent = schedule instanceof Schedule.Interval interval
                && interval.period().compareTo(SHORTEST_RECORDED_INTERVAL) < 0;
        return records && lease.keepsState() && !isFrequent && !(schedule instanceof Schedule.Once)
                ? Mode.RECORDED
                : Mode.IN_MEMORY;
    }

    /** Spring's router hides the clock of the scheduler that it selects for a task, but a trigger gets to see it. */
    private Clock clockOf(JobMethod method, Runnable task) {
        AtomicReference<Clock> clock = new AtomicReference<>(delegate.getClock());
        ScheduledFuture<?> unused = delegate.schedule(new JobRunnable(method, task, () -> false, () -> {}), context -> {
            clock.set(context.getClock());
            return null;
        });
        return Objects.requireNonNull(clock.get());
    }
}
