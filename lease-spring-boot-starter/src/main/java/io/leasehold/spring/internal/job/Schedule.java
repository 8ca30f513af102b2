package io.leasehold.spring.internal.job;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Objects;
import java.util.concurrent.ScheduledFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.support.CronTrigger;
import org.springframework.scheduling.support.SimpleTriggerContext;

/** Computes the run times of one {@code @Scheduled} annotation. Immutable. */
sealed interface Schedule {
    /** Stands for the next run time of a cron expression that never fires again. */
    Instant NEVER = Instant.parse("9999-12-31T00:00:00Z");

    /** Returns the first run time of a job that has no record. */
    Instant first(Instant now);

    /** Returns the next run time after the given run. */
    Instant after(Instant scheduled, Instant ended);

    /** Returns the latest run time between {@code due} and {@code now}, inclusive. */
    Instant latest(Instant due, Instant now);

    /** Returns the first run time of a job whose record was written with a different schedule. */
    Instant afterChange(JobRecord before, Instant now);

    /** Identifies the schedule in the job's record, so that a leader can detect a change. This is a stored format. */
    String id();

    /**
     * A cron expression. The zone applies unless the trigger has its own.
     *
     * @param wallClock replaces the trigger's times; null to follow the trigger
     * @param text the value of {@link #toString()}, which each status of the job has
     */
    record Cron(CronTrigger trigger, ZoneId zone, @Nullable WallClockTimes wallClock, String text) implements Schedule {
        private static final Instant REFERENCE = Instant.parse("2001-01-01T00:00:00Z");

        Cron(CronTrigger trigger, ZoneId zone) {
            this(trigger, zone, null);
        }

        Cron(CronTrigger trigger, ZoneId zone, @Nullable WallClockTimes wallClock) {
            this(
                    trigger,
                    zone,
                    wallClock,
                    "cron " + trigger.getExpression().strip().replaceAll("\\s+", " "));
        }

        @Override
        public Instant first(Instant now) {
            return wallClock == null ? firstOfTrigger(now) : wallClock.first(now);
        }

        private Instant firstOfTrigger(Instant now) {
            return Objects.requireNonNullElse(
                    trigger.nextExecution(new SimpleTriggerContext(Clock.fixed(now, zone))), NEVER);
        }

        @Override
        public Instant after(Instant scheduled, Instant ended) {
            return first(scheduled);
        }

        /** Uses a binary search, because millions of run times may have passed. */
        @Override
        public Instant latest(Instant due, Instant now) {
            Instant latest = due;
            long endSecond = now.getEpochSecond();
            while (latest.getEpochSecond() < endSecond) {
                long middle = (latest.getEpochSecond() + endSecond) / 2;
                Instant next = first(Instant.ofEpochSecond(middle));
                if (next.isAfter(now)) {
                    endSecond = middle;
                } else {
                    latest = next;
                }
            }
            return latest;
        }

        /** Skips past run times, because the previous schedule applied then. */
        @Override
        public Instant afterChange(JobRecord before, Instant now) {
            return first(before.hasCompleted(now) ? Objects.requireNonNull(before.completed()) : now);
        }

        /** Includes a sample run time to identify the time zone, which the trigger doesn't expose. */
        @Override
        public String id() {
            return this + " from " + firstOfTrigger(REFERENCE);
        }

        @Override
        public String toString() {
            return text;
        }
    }

    /** A fixed rate or delay. It starts at the end of the initial delay. */
    record Interval(Instant start, Duration period, boolean isFixedRate) implements Schedule {
        /** Schedules a task with the initial delay. A start of {@link Instant#MIN} stands for none. */
        ScheduledFuture<?> submit(TaskScheduler scheduler, Runnable task) {
            if (!start.equals(Instant.MIN)) {
                return submit(scheduler, task, start);
            }
            return isFixedRate
                    ? scheduler.scheduleAtFixedRate(task, period)
                    : scheduler.scheduleWithFixedDelay(task, period);
        }

        ScheduledFuture<?> submit(TaskScheduler scheduler, Runnable task, Instant first) {
            return isFixedRate
                    ? scheduler.scheduleAtFixedRate(task, first, period)
                    : scheduler.scheduleWithFixedDelay(task, first, period);
        }

        @Override
        public Instant first(Instant now) {
            return start.isAfter(now) ? start : now;
        }

        @Override
        public Instant after(Instant scheduled, Instant ended) {
            return (isFixedRate ? scheduled : ended).plus(period);
        }

        @Override
        public Instant latest(Instant due, Instant now) {
            return period.isZero()
                    ? now
                    : due.plus(period.multipliedBy(Duration.between(due, now).dividedBy(period)));
        }

        @Override
        public Instant afterChange(JobRecord before, Instant now) {
            Instant completed = before.completed();
            return completed == null ? first(now) : completed.plus(period);
        }

        @Override
        public String id() {
            return toString();
        }

        @Override
        public String toString() {
            return (isFixedRate ? "fixed rate " : "fixed delay ") + period;
        }
    }

    /** A single run, at the end of the initial delay or later. */
    record Once(Instant start) implements Schedule {
        @Override
        public Instant first(Instant now) {
            return start.isAfter(now) ? start : now;
        }

        @Override
        public Instant after(Instant scheduled, Instant ended) {
            return NEVER;
        }

        @Override
        public Instant latest(Instant due, Instant now) {
            return due;
        }

        @Override
        public Instant afterChange(JobRecord before, Instant now) {
            return first(now);
        }

        @Override
        public String id() {
            return toString();
        }

        @Override
        public String toString() {
            return "once";
        }
    }
}
