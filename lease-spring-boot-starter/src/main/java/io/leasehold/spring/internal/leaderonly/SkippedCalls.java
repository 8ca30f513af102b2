package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderOnly.OnStandby;
import io.leasehold.spring.internal.job.ScheduledRun;
import io.leasehold.spring.internal.work.LeaseWork;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Applies {@link LeaderOnly#onStandby()} to the calls that can't run, and counts the skipped ones. Thread-safe. */
final class SkippedCalls {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    private final LeaderOnlyRegistry registry;
    private final Set<LeaderOnlyMethod> checked = ConcurrentHashMap.newKeySet();

    SkippedCalls(LeaderOnlyRegistry registry) {
        this.registry = registry;
    }

    static @Nullable Object resultOf(MethodInvocation skipped) {
        return skipped.getMethod().getReturnType() == Optional.class ? Optional.empty() : null;
    }

    /** The scheduler's calls are always skipped. */
    boolean mustThrow(MethodInvocation call, LeaderOnlyMethod method) {
        return registry.refusals().throwsOnStandby(method) && ScheduledRun.of(call) == null;
    }

    void onStandby(MethodInvocation call, LeaderOnlyMethod method, LeaseWork lease) {
        lease.counts().countSkippedCall();
        if (ScheduledRun.of(call) != null || checked.contains(method)) {
            return;
        }
        // A call can come before the check at startup.
        method.requireSkippable();
        if (checked.add(method) && method.isScheduled() && method.declares(OnStandby.DEFAULT)) {
            LOG.warn(
                    "A call of the job {} was skipped, because this instance isn't the active leader of '{}'. If the"
                            + " caller has to know that, set onStandby = THROW, and otherwise SKIP. This is logged once"
                            + " for each job",
                    method,
                    lease.name());
        }
    }

    /** Returns whether code has called a paused job. A run that goes on during its own pause keeps all its calls. */
    boolean yieldsToPause(MethodInvocation call, LeaderOnlyMethod method, LeaseWork lease) {
        if (lease.admission().pauses().all().isEmpty() || ScheduledRun.of(call) != null || !method.isScheduled()) {
            return false;
        }
        String job = registry.listeners().nameOf(Objects.requireNonNull(call.getThis()), method.method());
        if (!lease.admission().pauses().includes(job) || lease.jobs().isInPausedRun()) {
            return false;
        }
        if (registry.refusals().throwsOnStandby(method)) {
            throw new IllegalStateException("The job " + job + " of the lease '" + lease.name()
                    + "' is paused. Resume it, or request a run from the lease's endpoint");
        }
        lease.counts().countSkippedCall();
        return true;
    }
}
