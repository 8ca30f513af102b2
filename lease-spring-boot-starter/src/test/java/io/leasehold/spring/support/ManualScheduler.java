package io.leasehold.spring.support;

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
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.Trigger;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.support.SimpleTriggerContext;

/** A scheduler with a clock that the test moves. It runs the tasks on the test's thread. */
@NullMarked
public final class ManualScheduler extends Clock implements TaskScheduler, SchedulingConfigurer {
    private final List<Task> tasks = new CopyOnWriteArrayList<>();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final ZoneId zone;
    private volatile Instant now;
    private boolean drops;

    public ManualScheduler(Instant now) {
        this(now, ZoneOffset.UTC);
    }

    public ManualScheduler(Instant now, ZoneId zone) {
        this.now = now;
        this.zone = zone;
    }

    /** Moves the clock and runs nothing, like a scheduler whose thread is busy. */
    public void skipTo(Instant time) {
        now = time;
    }

    /** Runs each task that is due by then, at its time or as soon as possible. */
    public void runUntil(Instant end) {
        for (Optional<Task> due = due(end); due.isPresent(); due = due(end)) {
            due.get().run();
        }
        now = end.isAfter(now) ? end : now;
    }

    public void runDue() {
        runUntil(now);
    }

    /** Hands the first task that is due to another thread. Returns false if there is none. */
    public boolean dispatchNext(Executor threads) {
        Optional<Task> due = due(now);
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
        SimpleTriggerContext context = new SimpleTriggerContext(this);
        Instant first = trigger.nextExecution(context);
        return first == null
                ? null
                : add(task, first, scheduled -> {
                    context.update(scheduled, now, now);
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
        return scheduleAtFixedRate(task, now, period);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Instant startTime, Duration delay) {
        return add(task, startTime, scheduled -> now.plus(delay));
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, Duration delay) {
        return scheduleWithFixedDelay(task, now, delay);
    }

    private Task add(Runnable action, Instant first, UnaryOperator<Instant> next) {
        Task task = new Task(action, first, next);
        tasks.add(task);
        return task;
    }

    @Override
    public Clock getClock() {
        return this;
    }

    @Override
    public Instant instant() {
        return now;
    }

    @Override
    public ZoneId getZone() {
        return zone;
    }

    @Override
    public Clock withZone(ZoneId other) {
        return Clock.fixed(now, other);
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
            if (time.isAfter(now)) {
                now = time;
            }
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
            } else {
                time = following;
                dispatched = false;
            }
        }

        @Override
        public long getDelay(TimeUnit unit) {
            return unit.convert(Duration.between(now, time));
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
        }
    }
}
