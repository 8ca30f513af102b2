package io.leasehold.spring;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A {@link LeaderOnly} method with {@code @Scheduled}, as this instance sees it at one moment. Only the leader knows
 * the last run, and whether the job is overdue. The counts are those of this instance, since the application started.
 * Immutable.
 *
 * @param name the bean's name, a dot and the method's name; further schedules of the method end in {@code #2},
 *     {@code #3} and so on
 * @param schedule the cron expression, the interval or {@code once}, as text for display
 * @param lastRun the scheduled time of the last run, which an earlier leader may have made; null if none is known
 * @param lastRunFailed whether that run has thrown an exception or was rolled back
 * @param nextRun when the scheduler calls the job next; null if no call is scheduled
 * @param running whether the job is running now
 * @param overdue for how long a run has been due without completing; zero while the job is paused, and while a run is
 *     within its interval. A run may exceed its interval by {@link LeaderOnly#stuckAfter()} before it counts as
 *     overdue. Without that limit, a run with a fixed delay may exceed its interval by an hour, or by twice the longest
 *     recent run on this instance if that is more
 * @param successes the runs that haven't failed
 * @param failures the runs that have thrown an exception or were rolled back
 * @param missed how often the leader has found a scheduled time without a completed run, and hasn't caught it up
 */
public record JobStatus(
        String name,
        String schedule,
        @Nullable Instant lastRun,
        boolean lastRunFailed,
        @Nullable Instant nextRun,
        boolean running,
        Duration overdue,
        long successes,
        long failures,
        long missed) {}
