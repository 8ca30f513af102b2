package io.leasehold.spring.internal.job;

import io.leasehold.spring.internal.work.LeaseJobs;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Holds the job of one {@code @Scheduled} annotation, and keeps it when the bean is replaced. Thread-safe. */
final class JobSlot {
    private @Nullable String name;
    private @Nullable ScheduledJob job;
    private boolean wasSwitchedOff;

    /** Lets the existing job continue with the task. A new job is needed at first, or for another kind of schedule. */
    synchronized ScheduledJob schedule(
            LeaseJobs jobs, JobDefinition definition, Function<String, ScheduledJob> factory) {
        ScheduledJob known = job;
        boolean wasOff = wasSwitchedOff;
        wasSwitchedOff = false;
        if (known != null
                && known.task.definition().isSameKindAs(definition)
                && jobs.restore(known.recorder().name(), known, term -> known.continueWith(definition, wasOff, term))) {
            return known;
        }
        ScheduledJob created = replace(jobs, definition.method(), 1, factory);
        job = created;
        return created;
    }

    /** @param number the schedule's number if it has no name yet */
    synchronized void switchOff(LeaseJobs jobs, JobMethod method, int number, Function<String, DisabledJob> factory) {
        wasSwitchedOff = true;
        DisabledJob unused = replace(jobs, method, number, factory);
    }

    private <J extends LeaseJobs.Entry> J replace(
            LeaseJobs jobs, JobMethod method, int number, Function<String, J> factory) {
        if (job != null) {
            job.timer.future().cancel(false);
        }
        return jobs.add(name == null ? method.name() : name, name == null ? number : 1, unique -> {
            name = unique;
            return factory.apply(unique);
        });
    }
}
