package io.leasehold.spring.internal.job;

import io.leasehold.spring.internal.work.LeaseJobs;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Notices when Spring has scheduled the last of a series of jobs, so that their new records share one commit. If other code
 * has removed a task, the series never ends, and the lease's next poll writes the records. Thread-safe.
 */
final class Registrations {
    private final Map<String, MethodSchedules> awaited = new HashMap<>();
    private final Set<LeaseJobs> changed = new HashSet<>();

    synchronized void expect(MethodSchedules schedules) {
        if (!schedules.isComplete()) {
            awaited.put(schedules.method().name(), schedules);
        }
    }

    /** To be called after a schedule was added to its lease. Blocks for the commit if it was the last one. */
    void added(MethodSchedules schedules) {
        LeaseJobs jobs =
                Objects.requireNonNull(schedules.method().lease()).get().jobs();
        due(schedules, jobs).forEach(LeaseJobs::writeFirstRecords);
    }

    private synchronized List<LeaseJobs> due(MethodSchedules schedules, LeaseJobs jobs) {
        changed.add(jobs);
        if (schedules.isComplete()) {
            awaited.remove(schedules.method().name(), schedules);
        }
        if (!awaited.isEmpty()) {
            return List.of();
        }
        List<LeaseJobs> due = List.copyOf(changed);
        changed.clear();
        return due;
    }
}
