package io.leasehold.spring.internal.leaderonly;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.work.LeaseWork;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts the skipped calls of {@link LeaderOnly} methods, and warns once for each method and cause. Thread-safe. */
final class SkippedCalls {
    static final String SAFE_CLIENTS = "Use a LeaderStream, or a ListenerContainer with enter() and leave(), as in"
            + " lease-spring-boot-starter/docs/pollers.md";

    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    private final Set<LeaderOnlyMethod> warnedOfStandby = ConcurrentHashMap.newKeySet();
    private final Set<LeaderOnlyMethod> warnedOfContainer = ConcurrentHashMap.newKeySet();

    void onStandby(LeaderOnlyMethod method, LeaseWork lease, boolean scheduled) {
        lease.counts().countSkippedCall();
        method.requireSkippable();
        if (scheduled) {
            return;
        }
        List<String> containers = lease.admission().unguardedContainers();
        if (!containers.isEmpty() && warnedOfContainer.add(method)) {
            LOG.warn(
                    "The @LeaderOnly method {} was skipped while the listeners {} were still running, because the term of"
                            + " '{}' has ended or is about to expire. If one of them made the call, its message may be lost."
                            + " {}. This is logged once for each method",
                    method,
                    containers,
                    lease.name(),
                    SAFE_CLIENTS);
        } else if (containers.isEmpty() && warnedOfStandby.add(method)) {
            LOG.warn(
                    "The @LeaderOnly method {} was skipped, because this instance isn't the active leader of '{}'. That"
                            + " is expected if every instance makes the call, as with a task that each one schedules at run"
                            + " time. If only this instance makes the call, it doesn't reach the leader. In that case,"
                            + " call the method from a @LeaderOnly job or listener, a"
                            + " task wrapped with ListenerContainer.partOfWork, or a listener of LeadershipAcquired. This"
                            + " is logged once for each method",
                    method,
                    lease.name());
        }
    }
}
