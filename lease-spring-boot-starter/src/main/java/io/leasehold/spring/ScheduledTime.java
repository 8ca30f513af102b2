package io.leasehold.spring;

import io.leasehold.spring.internal.job.RunAttempt;
import java.time.Instant;
import java.util.Optional;

/**
 * Gives a {@link LeaderOnly} job the scheduled time of its current run. A run that is late or repeated gets the same
 * time. Thread-safe.
 */
public final class ScheduledTime {
    private ScheduledTime() {}

    /**
     * The scheduled time of the job that this thread is running. For an interval job without
     * {@link LeaderOnly#catchUp()}, it is the time of the scheduler's call.
     *
     * @return empty outside a {@code @LeaderOnly} job, and if the application itself has called the method. A test
     *     can set the time with {@code TestLease.runJob}
     */
    public static Optional<Instant> current() {
        return Optional.ofNullable(RunAttempt.currentTime());
    }
}
