package io.leasehold.spring.internal.container;

import io.leasehold.Lease;
import io.leasehold.internal.term.Terms;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import java.time.Duration;

/** The stage of a {@link ContainerGroup}. Thread-safe. */
final class GroupProgress {
    private static final Duration SLOW_STOP = Duration.ofSeconds(5);

    private final Duration drainTimeout;
    private final LeaseRuntime runtime;
    private volatile Stage stage = Stage.HELD_BACK;
    private volatile long sinceNs;
    private boolean slow;

    GroupProgress(Duration drainTimeout, LeaseRuntime runtime) {
        this.runtime = runtime;
        this.sinceNs = runtime.nowNs();
        this.drainTimeout = drainTimeout;
    }

    synchronized void enter(Stage next) {
        stage = next;
        slow = false;
        sinceNs = runtime.nowNs();
    }

    /** Returns true once for each stop that takes more than a few seconds. */
    synchronized boolean becomesSlow() {
        boolean wasSlow = slow;
        slow = stage == Stage.STOPPING && since().compareTo(SLOW_STOP) >= 0;
        return slow && !wasSlow;
    }

    /** Returns true once for each stop that the lease is no longer renewed for. After its term, a stop gets the drain timeout. */
    synchronized boolean becomesOverdue(Lease ended) {
        boolean passed = ended.isHeld()
                ? Terms.of(ended).drainLimitPassed()
                : runtime.nowNs() - sinceNs >= drainTimeout.toNanos();
        if (stage != Stage.STOPPING || !passed) {
            return false;
        }
        enter(Stage.STOP_NOT_CONFIRMED);
        return true;
    }

    Stage stage() {
        return stage;
    }

    Duration since() {
        return Duration.ofNanos(runtime.nowNs() - sinceNs);
    }
}
