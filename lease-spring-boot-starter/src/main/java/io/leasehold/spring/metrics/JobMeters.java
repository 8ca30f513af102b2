package io.leasehold.spring.metrics;

import io.leasehold.spring.JobStatus;
import io.leasehold.spring.LeaderLifecycle;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import java.util.Optional;

/** Defines the meters of a scheduled job. */
final class JobMeters {
    private JobMeters() {}

    /** The tag isn't {@code job}, because Prometheus uses that label for the scrape target. */
    static Tags tags(LeaderLifecycle lifecycle, JobStatus job) {
        return Tags.of("name", lifecycle.lease().settings().name(), "task", job.name());
    }

    static MeterGroup<JobStatus> register(MeterRegistry registry, LeaderLifecycle lifecycle, JobStatus first) {
        MeterGroup<JobStatus> meters =
                new MeterGroup<>(registry, tags(lifecycle, first), first, () -> find(lifecycle, first.name()));
        meters.timestamp(
                "lease.job.last.run", "The scheduled time of the last run; NaN if unknown", JobStatus::lastRun);
        meters.gauge("lease.job.last.failed", "1 if the last run failed, else 0; NaN if unknown", JobMeters::failed);
        meters.timestamp("lease.job.next.run", "The time of the next run; NaN if unknown", JobStatus::nextRun);
        meters.gauge("lease.job.running", "1 during a scheduled run, else 0", job -> job.running() ? 1 : 0);
        meters.duration(
                "lease.job.overdue",
                "How long a run has been due without completing; NaN on a standby",
                job -> lifecycle.lease().isHeld() ? job.overdue() : null);
        String runs = "Runs on this instance, by outcome";
        meters.counter("lease.job.runs", runs, JobStatus::successes, "outcome", "success");
        meters.counter("lease.job.runs", runs, JobStatus::failures, "outcome", "failure");
        meters.counter("lease.job.missed", "Times that this instance found a run missed", JobStatus::missed);
        return meters;
    }

    private static Optional<JobStatus> find(LeaderLifecycle lifecycle, String name) {
        return lifecycle.jobs().stream().filter(job -> job.name().equals(name)).findFirst();
    }

    private static double failed(JobStatus job) {
        if (job.lastRun() == null) {
            return Double.NaN;
        }
        return job.lastRunFailed() ? 1 : 0;
    }
}
