package io.leasehold.spring.endpoint;

import io.leasehold.spring.JobStatus;
import io.leasehold.spring.internal.work.LeaseJobs.Details;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A scheduled job as this instance sees it. See {@link JobStatus} and {@link Details}.
 *
 * <p>The field {@code failure} is the class of the last failure's root cause. Unknown values are null.
 *
 * @param outcome {@code "success"} or {@code "failure"}; null if no last run is known
 * @param overdueSeconds null on a standby
 */
record JobView(
        String name,
        String schedule,
        @Nullable Instant lastRun,
        @Nullable String outcome,
        @Nullable String failure,
        @Nullable Instant nextRun,
        boolean running,
        @Nullable Instant runningSince,
        boolean stuck,
        @Nullable Long overdueSeconds,
        long successes,
        long failures,
        long missed) {

    static JobView of(JobStatus job, Details details, boolean leads) {
        String outcome = job.lastRunFailed() ? "failure" : "success";
        return new JobView(
                job.name(),
                job.schedule(),
                job.lastRun(),
                job.lastRun() == null ? null : outcome,
                details.failure(),
                job.nextRun(),
                job.running(),
                details.runningSince(),
                details.stuck(),
                leads ? job.overdue().toSeconds() : null,
                job.successes(),
                job.failures(),
                job.missed());
    }
}
