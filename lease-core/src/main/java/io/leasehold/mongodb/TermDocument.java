package io.leasehold.mongodb;

import io.leasehold.state.StateRecord;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.StateVersion;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state's document during one term. Thread-safe.
 *
 * <p>A transaction stores its checkpoint in a fence document, together with the version of the state that it replaces.
 * A successor takes that checkpoint only while the state has that version. No other write may therefore happen until
 * the checkpoint is copied into the state. A lock in this process ensures that.
 */
final class TermDocument {

    private static final Logger LOG = LoggerFactory.getLogger(TermDocument.class);

    private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(30);

    private final StateSession session;
    private final String leaseId;
    private final String holder;
    private final String location;

    /** Not reentrant, so that not even the transaction's own thread can write. */
    private final Semaphore lock = new Semaphore(1, true);

    /** Entries that a transaction has committed, and that the document may not have yet. */
    private volatile @Nullable Map<String, String> uncopied;

    /** Whether the last write failed, so that the document's version is unknown. Guarded by the lock. */
    private boolean unsettled;

    /** Whether a fence document may hold a checkpoint that this process doesn't know of. Guarded by the lock. */
    private boolean abandoned;

    TermDocument(StateSession session, String leaseId, String holder, String location) {
        this.session = session;
        this.leaseId = leaseId;
        this.holder = holder;
        this.location = location;
    }

    Map<String, String> entries() {
        Map<String, String> newer = uncopied;
        return newer == null ? session.entries() : newer;
    }

    StateVersion version() {
        return session.version();
    }

    long sizeLimit() {
        return session.sizeLimit();
    }

    String location() {
        return location;
    }

    void write(UnaryOperator<Map<String, String>> change) {
        runLocked(() -> {
            unsettled = true;
            session.write(change);
            unsettled = false;
        });
    }

    void verify() {
        runLocked(() -> {
            boolean before = unsettled;
            unsettled = true;
            session.verify();
            // A read can't exclude that a failed write is still on its way.
            unsettled = before;
        });
    }

    private void runLocked(Runnable work) {
        acquire(LOCK_TIMEOUT);
        try {
            copy();
            work.run();
        } finally {
            lock.release();
        }
    }

    /**
     * Locks the document for a transaction, which has to call {@link #committed}, {@link #rolledBack} or
     * {@link #abandon}.
     *
     * @return what the document holds until then
     */
    StateRecord lock(Duration limit) {
        acquire(limit.compareTo(LOCK_TIMEOUT) < 0 ? limit : LOCK_TIMEOUT);
        try {
            copy();
            if (unsettled) {
                session.write(UnaryOperator.identity());
                unsettled = false;
            }
            StateVersion version = session.version();
            return new StateRecord(leaseId, holder, version.epoch(), version.sequence(), session.entries());
        } catch (RuntimeException | Error e) {
            lock.release();
            throw e;
        }
    }

    /**
     * Copies committed entries into the document, and unlocks it. They are already durable in the fence document, so
     * the next write or the next leader can repeat a failed copy.
     *
     * @return whether they were copied
     */
    boolean committed(Map<String, String> entries) {
        uncopied = entries;
        try {
            copy();
            return true;
        } catch (RuntimeException e) {
            LOG.warn(
                    "A transaction has committed, but its checkpoint is only in its fence document so far. {}",
                    e.getMessage());
            return false;
        } finally {
            lock.release();
        }
    }

    void rolledBack() {
        lock.release();
    }

    /** Refuses all further writes after an unknown outcome, because they could hide a checkpoint from the successor. */
    void abandon() {
        abandoned = true;
        lock.release();
    }

    private void copy() {
        if (abandoned) {
            throw new StateStoreException("The state at " + location
                    + " can't be written until the next term, because the outcome of a transaction is unknown");
        }
        Map<String, String> newer = uncopied;
        if (newer != null) {
            session.write(newer);
            uncopied = null;
            unsettled = false;
        }
    }

    private void acquire(Duration limit) {
        try {
            if (!lock.tryAcquire(limit.toNanos(), TimeUnit.NANOSECONDS)) {
                throw new StateStoreException("The state at " + location + " has been locked for " + limit.toMillis()
                        + " ms by transactions that are committing");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StateStoreException("Interrupted while waiting for the state at " + location, e);
        }
    }
}
