package io.leasehold.spring.internal.job;

import io.leasehold.spring.JobStatus;
import io.leasehold.spring.internal.work.CallLimit;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The runs of one job on this instance, and the status that follows from them. Guarded by its {@link JobRecorder}. */
final class RunCounts {
    /** A fixed delay says nothing about the length of a run, but the status has to show a run that hangs. */
    private static final Duration LONG_RUN = Duration.ofHours(1);

    private final String name;
    private final CallLimit limit;
    private int running;
    private Instant begun = Instant.MIN;
    private Instant following = Instant.MIN;
    private long successes;
    private long failures;
    private long missed;

    RunCounts(String name, CallLimit limit) {
        this.name = name;
        this.limit = limit;
    }

    /** @param next the time that would follow the run if it ended now */
    void begin(Instant now, Instant next) {
        running++;
        begun = now;
        following = next;
    }

    void end(Instant now, boolean failed) {
        running--;
        failures += failed ? 1 : 0;
        successes += failed ? 0 : 1;
        if (!failed) {
            limit.learn(begun, now);
        }
    }

    void miss() {
        missed++;
    }

    boolean isRunning() {
        return running > 0;
    }

    /** @param record null unless this instance leads */
    JobStatus status(
            Schedule schedule, @Nullable JobRecord record, @Nullable Instant nextRun, boolean paused, Instant now) {
        boolean isDelay = schedule instanceof Schedule.Interval interval && !interval.isFixedRate();
        Duration overdue = Duration.ZERO;
        if (record != null && !paused) {
            Instant due = following.plus(
                    isDelay ? Objects.requireNonNullElse(limit.insteadOf(LONG_RUN), LONG_RUN) : limit.declared());
            overdue = Duration.between(isRunning() && !record.failed() ? due : record.next(), now);
        }
        Instant afterRun = isDelay ? schedule.after(now, now) : following;
        // During a run, the scheduler may not have chosen the next time yet.
        Instant next = isRunning() && (nextRun == null || nextRun.isBefore(now)) ? afterRun : nextRun;
        return new JobStatus(
                name,
                schedule.toString(),
                record == null ? null : record.last(),
                record != null && record.failed(),
                Schedule.NEVER.equals(next) ? null : next,
                isRunning(),
                overdue.isNegative() ? Duration.ZERO : overdue,
                successes,
                failures,
                missed);
    }
}
