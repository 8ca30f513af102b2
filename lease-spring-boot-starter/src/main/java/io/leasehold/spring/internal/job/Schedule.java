package io.leasehold.spring.internal.job;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Objects;
import org.springframework.scheduling.support.CronTrigger;
import org.springframework.scheduling.support.SimpleTriggerContext;

/** The times of one {@code @Scheduled} annotation. Immutable. */
sealed interface Schedule {
    /** The next time of an expression that has none. */
    Instant NEVER = Instant.parse("9999-12-31T00:00:00Z");

    /** The first time of a job that has no record. */
    Instant first(Instant now);

    /** The time that follows a run. */
    Instant after(Instant scheduled, Instant ended);

    /** The last time up to now, of the times that begin with {@code due}. */
    Instant latest(Instant due, Instant now);

    /** The first time after the schedule was changed. */
    Instant afterChange(JobRecord before, Instant now);

    /** Changes if the times change. It is stored. */
    String id();

    /** A cron expression. The zone applies unless the trigger has its own. */
    record Cron(CronTrigger trigger, ZoneId zone) implements Schedule {
        private static final Instant REFERENCE = Instant.parse("2001-01-01T00:00:00Z");

        @Override
        public Instant first(Instant now) {
            return Objects.requireNonNullElse(
                    trigger.nextExecution(new SimpleTriggerContext(Clock.fixed(now, zone))), NEVER);
        }

        @Override
        public Instant after(Instant scheduled, Instant ended) {
            return first(scheduled);
        }

        /** A binary search, because millions of times may have passed. */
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

        /** The old expression was responsible for the past. */
        @Override
        public Instant afterChange(JobRecord before, Instant now) {
            return first(before.hasCompleted(now) ? Objects.requireNonNull(before.completed()) : now);
        }

        /** A trigger doesn't tell its zone, but its times show it. */
        @Override
        public String id() {
            return this + " from " + first(REFERENCE);
        }

        @Override
        public String toString() {
            return "cron " + trigger.getExpression().strip().replaceAll("\\s+", " ");
        }
    }

    /** A fixed rate or delay. It starts at the end of the initial delay. */
    record Interval(Instant start, Duration period, boolean isFixedRate) implements Schedule {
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
}
