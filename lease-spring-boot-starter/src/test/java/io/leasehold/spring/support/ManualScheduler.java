package io.leasehold.spring.support;

import io.leasehold.TestClock;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.support.SimpleTriggerContext;

/**
 * Runs scheduled methods on a {@link TestClock}, and on the test's thread. Moving the clock alone runs nothing, as if
 * the scheduler's thread were busy.
 */
@NullMarked
public final class ManualScheduler implements TaskScheduler, SchedulingConfigurer {
    private final List<Task> tasks = new CopyOnWriteArrayList<>();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final ZoneId zone;
    private final TestClock clock;
    private boolean drops;

    /** Uses a stopped clock of its own, so that days can pass for the jobs while no lease expires. */
    public ManualScheduler(Instant start) {
        this(TestClock.stoppedAt(start), ZoneOffset.UTC);
    }

    public ManualScheduler(TestClock clock, ZoneId zone) {
        this.clock = clock;
        this.zone = zone;
    }

    public TestClock clock() {
        return clock;
    }

    /** Each task keeps its delay, as in a scheduler that waits on the monotonic clock. */
    public void setClockBack(Duration time) {
        clock.skip(time.negated());
        tasks.forEach(task -> task.time = task.time.minus(time));
    }

    public boolean hasTasks() {
        return !tasks.isEmpty();
    }

    /** Runs each task that is due by then, at its time or as soon as possible. */
    public void runUntil(Instant end) {
        runUntil(end, Runnable::run);
    }

    private void runUntil(Instant end, Consumer<Runnable> runner) {
        for (Optional<Task> due = due(end); due.isPresent(); due = due(end)) {
            runner.accept(due.get()::run);
        }
        clock.skipTo(end);
    }

    public void runDue() {
        runUntil(clock.instant());
    }

    /** Runs the tasks that are due on other threads, and waits for each. */
    public void runDueOn(Executor threads) {
        runUntil(
                clock.instant(),
                task -> CompletableFuture.runAsync(task, threads).join());
    }

    /** Hands the first task that is due to another thread. Returns false if there is none. */
    public boolean dispatchNext(Executor threads) {
        Optional<Task> due = due(clock.instant());
        due.ifPresent(task -> {
            task.dispatched = true;
            threads.execute(task::run);
        });
        return due.isPresent();
    }

    /** Like an executor that rejects one task. */
    public void dropNextCall() {
        drops = true;
    }

    /** What the tasks have thrown. */
    public List<Throwable> failures() {
        return failures;
    }

    private Optional<Task> due(Instant end) {
        return tasks.stream()
                .filter(task -> !task.isDone() && !task.dispatched && !task.time.isAfter(end))
                .min(Comparator.comparing(task -> task.time));
    }

    @Override
    public void configureTasks(ScheduledTaskRegistrar registrar) {
        registrar.setTaskScheduler(this);
    }

    @Override
    public @Nullable ScheduledFuture<?> schedule(Runnable task, Trigger trigger) {
        SimpleTriggerContext context = new SimpleTriggerContext(getClock());
        Instant first = trigger.nextExecution(context);
        return first == null
                ? null
                : add(task, first, scheduled -> {
                    context.update(scheduled, clock.instant(), clock.instant());
                    return trigger.nextExecution(context);
                });
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, Instant startTime) {
        return add(task, startTime, scheduled -> null);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Instant startTime, Duration period) {
        return add(task, startTime, scheduled -> scheduled.plus(period));
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, Duration period) {
        return scheduleAtFixedRate(task, clock.instant(), period);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Instant startTime, Duration delay) {
        return add(task, startTime, scheduled -> clock.instant().plus(delay));
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Duration delay) {
        return scheduleWithFixedDelay(task, clock.instant(), delay);
    }

    private Task add(Runnable action, Instant first, UnaryOperator<Instant> next) {
        Task task = new Task(action, first, next);
        tasks.add(task);
        return task;
    }

    @Override
    public Clock getClock() {
        return clock.withZone(zone);
    }

    private final class Task extends CompletableFuture<Void> implements ScheduledFuture<Void> {
        private final Runnable action;
        private final UnaryOperator<Instant> next;
        private volatile Instant time;
        private volatile boolean dispatched;

        Task(Runnable action, Instant time, UnaryOperator<Instant> next) {
            this.action = action;
            this.time = time;
            this.next = next;
        }

        void run() {
            clock.skipTo(time);
            try {
                if (!drops) {
                    action.run();
                }
            } catch (RuntimeException | Error e) {
                failures.add(e);
            }
            drops = false;
            Instant following = next.apply(time);
            if (following == null) {
                tasks.remove(this);
            } else if (!isCancelled()) {
                time = following;
                dispatched = false;
            }
        }

        @Override
        public long getDelay(TimeUnit unit) {
            return unit.convert(Duration.between(clock.instant(), time));
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
        }
    }
}
