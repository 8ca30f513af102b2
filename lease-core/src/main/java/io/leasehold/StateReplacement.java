package io.leasehold;

import io.leasehold.state.StateStoreException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the whole state as the last write of a term, after the work has stopped and before the lease is released. Any
 * earlier, work that has read the old state would overwrite the new one. Thread-safe.
 */
final class StateReplacement {
    private static final long POLL_MS = 100;

    private final Lease lease;
    private final StateWriter writer;
    /** Set during a replacement. The latch opens when the work has stopped. */
    private final AtomicReference<@Nullable CountDownLatch> pending = new AtomicReference<>();

    StateReplacement(Lease lease, StateWriter writer) {
        this.lease = lease;
        this.writer = writer;
    }

    /** Ends the term, and returns when the change is durable. */
    void run(StateChange change) {
        CountDownLatch stopped = new CountDownLatch(1);
        try {
            if (!pending.compareAndSet(null, stopped) || !lease.drain(SurrenderReason.STATE_CHANGED)) {
                throw refused("the term is already ending");
            }
            while (!stopped.await(POLL_MS, TimeUnit.MILLISECONDS)) {
                if (!lease.isHeld()) {
                    throw refused("the term ended before the leader's work had stopped");
                }
            }
            writer.commit(change);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StateStoreException(lease + ": interrupted; the state was not replaced", e);
        } finally {
            if (pending.compareAndSet(stopped, null)) {
                // A finished verification wakes the election, which then releases the lease.
                writer.verify();
            }
        }
    }

    /** Lets a waiting replacement write, and returns whether the release has to wait for it. */
    boolean writesBeforeRelease() {
        CountDownLatch stopped = pending.get();
        if (stopped != null) {
            stopped.countDown();
        }
        return stopped != null;
    }

    private NotHolderException refused(String reason) {
        return new NotHolderException("Lease " + lease.name() + ": the state was not replaced, because " + reason
                + ". Try again on the next leader");
    }
}
