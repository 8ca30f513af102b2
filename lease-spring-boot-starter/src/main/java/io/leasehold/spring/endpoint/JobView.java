package io.leasehold.spring.endpoint;

import io.leasehold.spring.JobStatus;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A scheduled job as this instance sees it. See {@link JobStatus}.
 *
 * @param outcome {@code "success"} or {@code "failure"}; null if no last run is known
 * @param overdueSeconds null on a standby
 */
record JobView(
        String name,
        String schedule,
        @Nullable Instant lastRun,
        @Nullable String outcome,
        @Nullable Instant nextRun,
        boolean running,
        @Nullable Long overdueSeconds,
        long successes,
        long failures,
        long missed) {

    static JobView of(JobStatus job, boolean leads) {
        String outcome = job.lastRunFailed() ? "failure" : "success";
        return new JobView(
                job.name(),
                job.schedule(),
                job.lastRun(),
                job.lastRun() == null ? null : outcome,
                job.nextRun(),
                job.running(),
                leads ? job.overdue().toSeconds() : null,
                job.successes(),
                job.failures(),
                job.missed());
    }
}
