package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.internal.telemetry.Failures;
import io.leasehold.spring.LeaderOnly;
import java.time.Clock;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the problems of one job's record, without repeating those that last. Thread-safe. */
final class RecordWarnings {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    private final String name;
    private final Clock clock;
    private @Nullable Instant reported;
    private @Nullable Instant waiting;
    private boolean warned;
    private boolean wasAhead;

    RecordWarnings(String name, Clock clock) {
        this.name = name;
        this.clock = clock;
    }

    void unusableRecord(Lease current, RuntimeException failure) {
        if (!current.isSurrendering()) {
            LOG.warn("{}: the job {} can't use its record: {}", current, name, Failures.describe(failure));
        }
    }

    synchronized void waitingRun(Lease current, Instant time, RuntimeException failure) {
        if (time.equals(waiting)) {
            return;
        }
        waiting = time;
        LOG.warn(
                "{}: the run of the job {} for {} waits until its record can be written: {}",
                current,
                name,
                time,
                Failures.describe(failure));
    }

    void unrecordedRun(Lease current, Instant time, boolean isRetried, RuntimeException failure) {
        LOG.warn(
                "{}: the run of the job {} for {} can't be recorded, so the next leader may repeat it{}: {}",
                current,
                name,
                time,
                isRetried ? " unless a retry succeeds" : "",
                Failures.describe(failure));
    }

    synchronized void oldRecord(Lease current) {
        if (!warned) {
            warned = true;
            LOG.warn(
                    "{}: the job {} has a record that isn't updated, as with lease.job-records=false. Adding catchUp can"
                            + " therefore repeat a completed run, and removing the property can report one as missed. Before"
                            + " either change, read lease-spring-boot-starter/docs/jobs.md",
                    current,
                    name);
        }
    }

    synchronized void unreliable(String problem) {
        if (!warned) {
            warned = true;
            LOG.warn("The job {} can be missed or repeated: {}", name, problem);
        }
    }

    /** Warns if a completed time is far ahead of the clock. It stays completed, because either clock may be the wrong one. */
    synchronized void checkForFutureRun(JobRecord record) {
        boolean isAhead = record.hasCompleted(clock.instant().plus(RecordEntry.MAX_CLOCK_LEAD));
        if (isAhead && !wasAhead) {
            LOG.warn(
                    "The job {} has completed its run for {}, which is more than a day in the future, so it may not run"
                            + " until after that time. Check the clocks of all instances, and see"
                            + " lease-spring-boot-starter/docs/jobs.md",
                    name,
                    record.completed());
        }
        wasAhead = isAhead;
    }

    /** Returns false if the time has already been reported. */
    synchronized boolean missed(Lease current, Instant time, String explanation) {
        if (time.equals(reported)) {
            return false;
        }
        reported = time;
        LOG.warn(
                "{}: the job {} has no completed run for {}, and it isn't caught up. {}",
                current,
                name,
                time,
                explanation);
        return true;
    }

    synchronized void forgetMissed() {
        reported = null;
    }
}
