package io.leasehold.spring;

import java.time.Instant;

/**
 * The result of {@link LeaderLifecycle#runJob}. It doesn't say whether a run succeeds; {@link JobStatus} does. Immutable.
 *
 * @param outcome the outcome of the request
 * @param time the {@link ScheduledTime} of the new run, or the time of the request if there is no new run
 */
public record JobRun(Outcome outcome, Instant time) {

    /** The outcome of a request to run a job. */
    public enum Outcome {
        /**
         * The run was submitted to the job's scheduler, which starts it on its next free thread unless the term ends
         * first.
         */
        STARTED,
        /** The job is running, and nothing was queued. */
        ALREADY_RUNNING,
        /** A run has completed for the requested time or a later one, and nothing was queued. */
        ALREADY_COMPLETED
    }
}
