package io.leasehold.store;

import org.jspecify.annotations.Nullable;

/**
 * A lease that is replaced as a whole, on the condition that it still is what was read: in a database, a key-value store or
 * an object store. A back end reads, writes under the condition, and says whether it held; what a refused or unanswered
 * write means is decided here, once for all of them.
 *
 * <p>A refused renew may find the holder's own record, which an earlier write of unknown outcome left there, or no record,
 * where somebody deleted it: both are replaced, on the condition of what was found. A claim is made on what its claimant
 * observed and on nothing else. A write whose answer was lost is looked for: the very record read back is confirmed. Because
 * each write names the sequence that it replaces, one that arrives late changes nothing.
 *
 * <p>The lease's id is its address, so there is nothing to initialize.
 */
public abstract class ConditionalLeaseStore implements LeaseStore {
    private static final int ATTEMPTS = 4;

    /** What this object wrote last, so that a leader's next write need not ask for it. */
    private volatile @Nullable LeaseSnapshot written;

    /** A store without a connection. */
    protected ConditionalLeaseStore() {}

    /**
     * Writes a record if the lease still is what was read. One conditional write: no retries, no second look.
     *
     * @param expected what has to be there, as {@link #read()} of this or another object of the same lease returned it; an
     *     epoch of 0 means nothing
     * @param next the record to write
     * @return what is there now, as {@link #read()} would return it; null where something else was there and nothing was written
     * @throws LeaseStoreException when it is not known whether the record was written
     */
    protected abstract @Nullable LeaseSnapshot write(LeaseSnapshot expected, LeaseRecord next)
            throws LeaseStoreException;

    @Override
    public final void initialize() throws LeaseStoreException {
        // The lease has its id from the beginning.
    }

    @Override
    public WriteOutcome replace(LeaseSnapshot expected, LeaseRecord next) throws LeaseStoreException {
        LeaseSnapshot basis = newest(expected, next);
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            if (!mayFollow(basis, next)) {
                return WriteOutcome.SUPERSEDED;
            }
            LeaseStoreException unanswered = null;
            try {
                LeaseSnapshot now = write(basis, next);
                if (now != null) {
                    written = now;
                    return WriteOutcome.CONFIRMED;
                }
            } catch (LeaseStoreException e) {
                unanswered = e;
            }
            LeaseSnapshot found = lookAfter(unanswered);
            if (found.isStrayAfter(next.epoch())) {
                throw new LeaseStoreException("The lease at " + location() + " names epoch " + found.epoch()
                        + ", which no term can have yet; epoch " + next.epoch() + " was not written");
            }
            // A server may show what a failover would lose. Only another write proves that the first one lasts.
            if (next.equals(found.record()) && (unanswered == null || write(found, next) != null)) {
                return WriteOutcome.CONFIRMED;
            }
            if (unanswered != null) {
                throw unanswered;
            }
            if (isClaim(next) && !found.unchangedFrom(expected)) {
                return WriteOutcome.SUPERSEDED;
            }
            basis = found;
        }
        throw new LeaseStoreException("The lease at " + location() + " refused a write with epoch " + next.epoch()
                + " again and again, though nothing there stands against it");
    }

    /**
     * Writes on a condition that is never true: that the holder's claim is one which nobody makes. Only for stores whose writes
     * compare the whole contents; they call this from {@link #rehearse()}.
     *
     * @throws LeaseStoreException when the store cannot be reached
     * @deprecated Leasehold does not call {@link #rehearse()}. Remove the override that calls this method.
     */
    @Deprecated
    protected final void writeInVain() throws LeaseStoreException {
        LeaseSnapshot found = read();
        LeaseRecord there = found.record();
        if (there == null) {
            return;
        }
        String none = "-".repeat(there.claim().length());
        LeaseSnapshot expected = new LeaseSnapshot(
                found.leaseId(), found.epoch(), found.contents().replace(there.claim(), none), there, found.ttl());
        if (!expected.unchangedFrom(found)) {
            LeaseSnapshot unused = write(expected, there.renewed(0, there.ttl(), there.expiresAt()));
        }
    }

    /** The caller may not have read the lease since it wrote it. */
    private LeaseSnapshot newest(LeaseSnapshot expected, LeaseRecord next) {
        LeaseSnapshot last = written;
        if (last == null || last.record() == null || isClaim(next)) {
            return expected;
        }
        LeaseRecord own = last.record();
        return own.sameClaim(next) && own.sequence() < next.sequence() ? last : expected;
    }

    private LeaseSnapshot lookAfter(@Nullable LeaseStoreException unanswered) throws LeaseStoreException {
        try {
            return read();
        } catch (LeaseStoreException e) {
            if (unanswered == null) {
                throw e;
            }
            unanswered.addSuppressed(e);
            throw unanswered;
        }
    }

    private static boolean isClaim(LeaseRecord next) {
        return next.sequence() == 0;
    }

    private static boolean mayFollow(LeaseSnapshot basis, LeaseRecord next) {
        if (isClaim(next) || basis.epoch() != next.epoch()) {
            return next.epoch() > basis.epoch();
        }
        LeaseRecord there = basis.record();
        return there == null || (there.sameClaim(next) && there.sequence() < next.sequence() && !there.released());
    }
}
