package io.leasehold.internal.state;

import io.leasehold.NotHolderException;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.term.StateOwner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Replaces all or some entries as the last write of a term, after the work has stopped and before the lease is released. An
 * earlier write could be overwritten by work that has read the old state. Thread-safe.
 */
final class StateReplacement {
    private final StateOwner term;
    private final GroupCommitter committer;
    /** Set during a replacement. It completes when the work has stopped. */
    private final AtomicReference<@Nullable CompletableFuture<Void>> pending = new AtomicReference<>();

    StateReplacement(StateOwner term, GroupCommitter committer) {
        this.term = term;
        this.committer = committer;
    }

    /**
     * Ends the term, and returns when the change is durable. An interrupt doesn't end the wait for the work, because the
     * term would have ended for nothing.
     *
     * @param beforeWrite supplies the result once the work has stopped; if it throws, nothing is written
     */
    <T> T run(StateChange change, Supplier<T> beforeWrite) {
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        boolean interrupted = false;
        try {
            if (!pending.compareAndSet(null, stopped) || !term.drain(SurrenderReason.STATE_CHANGED)) {
                throw refused("the term is already ending");
            }
            CompletableFuture.anyOf(stopped, term.whenEnded()).join();
            interrupted = Thread.interrupted();
            if (!stopped.isDone()) {
                throw refused("the term ended before the leader's work had stopped");
            }
            T result = beforeWrite.get();
            committer.commit(change, true);
            return result;
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
            if (pending.compareAndSet(stopped, null)) {
                // A finished verification wakes the election, which then releases the lease.
                long unused = committer.requestVerification();
            }
        }
    }

    /** Lets a waiting replacement write, and returns whether the release has to wait for it. */
    boolean proceedIfPending() {
        CompletableFuture<Void> stopped = pending.get();
        if (stopped != null) {
            stopped.complete(null);
        }
        return stopped != null;
    }

    private NotHolderException refused(String reason) {
        return new NotHolderException("Lease " + term.settings().name() + ": the state was not replaced, because "
                + reason + ". Try again on the next leader");
    }
}
