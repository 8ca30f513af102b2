package io.leasehold.spring.internal.container;

import io.leasehold.Lease;
import io.leasehold.spring.ListenersStatus.Stage;
import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** The stage of a {@link ContainerGroup}, and its start failures. Thread-safe. */
final class GroupProgress {
    private final Duration drainTimeout;
    private final LongAdder startFailures = new LongAdder();
    private volatile Stage stage = Stage.HELD_BACK;
    private volatile long sinceNs = System.nanoTime();
    private volatile @Nullable String startFailure;

    GroupProgress(Duration drainTimeout) {
        this.drainTimeout = drainTimeout;
    }

    synchronized void enter(Stage next) {
        stage = next;
        sinceNs = System.nanoTime();
    }

    void enterAndClearFailure(Stage next) {
        startFailure = null;
        enter(next);
    }

    /** Called when all containers that failed in this term run again. */
    synchronized void recovered() {
        if (stage == Stage.STARTED) {
            startFailure = null;
        }
    }

    void startFailed(String failure) {
        startFailures.increment();
        startFailure = failure;
    }

    /** Returns true once for each stop that exceeds the drain timeout. */
    synchronized boolean becomesOverdue(Lease ended) {
        boolean passed = drainTimeout.isZero() ? !ended.isHeld() : System.nanoTime() - sinceNs > drainTimeout.toNanos();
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
        return Duration.ofNanos(System.nanoTime() - sinceNs);
    }

    /** Why the last start failed; null if none has failed in this term. */
    @Nullable
    String startFailure() {
        return startFailure;
    }

    long startFailures() {
        return startFailures.sum();
    }
}
