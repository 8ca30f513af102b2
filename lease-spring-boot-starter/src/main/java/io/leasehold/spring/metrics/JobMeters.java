package io.leasehold.spring.metrics;

import io.leasehold.spring.JobStatus;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.spring.internal.work.LeaseJobs;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import org.jspecify.annotations.Nullable;

/**
 * Defines the meters of a scheduled job.
 *
 * <p>With {@code catchUp}, only the leader knows the next run. Spring's own timer {@code tasks.scheduled.execution} and
 * its spans show only the leader's runs. The OpenTelemetry agent also makes a span for each skipped run, named
 * {@code Standby.skip}.
 */
final class JobMeters {
    private JobMeters() {}

    /** Returns null if the job is no longer scheduled. */
    static @Nullable MeterGroup<JobStatus> register(
            MeterRegistry registry, Tags tags, ManagedLease managed, String name) {
        LeaseJobs jobs = managed.work().jobs();
        JobStatus first = jobs.statusOf(name).orElse(null);
        if (first == null) {
            return null;
        }
        MeterGroup<JobStatus> meters = new MeterGroup<>(registry, tags, first, () -> jobs.statusOf(name));
        meters.timestamp(
                "lease.job.last.run", "The scheduled time of the last run; NaN if unknown", JobStatus::lastRun);
        meters.gauge("lease.job.last.failed", "1 if the last run failed, else 0; NaN if unknown", JobMeters::failed);
        meters.timestamp("lease.job.next.run", "The time of the next run; NaN if unknown", JobStatus::nextRun);
        meters.gauge("lease.job.running", "1 during a scheduled run, else 0", job -> job.running() ? 1 : 0);
        meters.duration(
                "lease.job.overdue",
                "How long a run has been due without completing; NaN on a standby",
                job -> managed.lease().isHeld() ? job.overdue() : null);
        String runs = "Runs on this instance, by outcome";
        meters.counter("lease.job.runs", runs, JobStatus::successes, "outcome", "success");
        meters.counter("lease.job.runs", runs, JobStatus::failures, "outcome", "failure");
        meters.counter("lease.job.missed", "Times that this instance found a run missed", JobStatus::missed);
        return meters;
    }

    private static double failed(JobStatus job) {
        if (job.lastRun() == null) {
            return Double.NaN;
        }
        return job.lastRunFailed() ? 1 : 0;
    }
}
