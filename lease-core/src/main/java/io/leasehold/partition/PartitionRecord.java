package io.leasehold.partition;

import io.leasehold.partition.Assignment.Layout;
import io.leasehold.state.StateHead;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.state.Transactions.TermState;
import io.leasehold.store.StateVersion;
import java.util.HashMap;
import java.util.Map;

/** The open state of one partition, apart from the states of the member leases. It is fenced by the partition's epoch. */
record PartitionRecord(StateStore store, StateSession session, TermState state) {
    static final String LOST = "The record with the checkpoints is missing. Restore it from a backup, or replace the"
            + " checkpoints to accept the loss.";

    /** Keeps a record from being empty again, so that its old checkpoints are copied only once. */
    private static final String COPIED = "copied";

    /** The record has an epoch that no visible assignment explains. */
    static final class AheadException extends StateStoreException {
        private static final long serialVersionUID = 1L;

        final long epoch;

        AheadException(String location, long epoch) {
            super("The state at " + location + " was opened with epoch " + epoch);
            this.epoch = epoch;
        }
    }

    /** The record is missing, although the assignment says that it exists. */
    static final class LostException extends StateStoreException {
        private static final long serialVersionUID = 1L;

        LostException() {
            super(LOST);
        }
    }

    /**
     * Fences all earlier workers, and copies the checkpoints of the shared layout if that hasn't happened yet.
     *
     * @param name the name of the partitions
     * @param mayBeMissing whether the caller is about to replace the checkpoints
     */
    static PartitionRecord open(String name, StateStore store, OwnedPartition owned, boolean mayBeMissing) {
        StateHead head = store.head();
        if (head.epoch() >= owned.epoch()) {
            throw new AheadException(store.location(), head.epoch());
        }
        if (head.epoch() == 0 && owned.layout() == Layout.RECORD && !mayBeMissing) {
            throw new LostException();
        }
        MemberLease.Term term = owned.term();
        StateSession session = store.open(owned.epoch(), name + "-" + term.member() + "/" + term.epoch(), name);
        if (session.entries().isEmpty() && owned.layout() == Layout.MOVING) {
            copy(owned, session);
        }
        return new PartitionRecord(
                store, session, term.stateIn(owned.toString(), owned.epoch(), session, owned::surrender));
    }

    private static void copy(OwnedPartition owned, StateSession session) {
        Map<String, String> entries = new HashMap<>(owned.inherited());
        if (!entries.isEmpty()) {
            entries.put(COPIED, "");
            session.write(entries);
        }
    }

    /** Reads the record, and returns whether it still has the last acknowledged write. */
    boolean isIntact() {
        StateVersion written = session.version();
        StateHead head = store.head();
        return head.epoch() == written.epoch() && head.newest().compareTo(written) >= 0;
    }

    /** The entries that the next worker would find. */
    static Map<String, String> read(StateStore store, Layout layout, Map<String, String> shared) {
        if (layout == Layout.RECORD && store.head().epoch() == 0) {
            throw new LostException();
        }
        Map<String, String> entries = store.snapshot();
        return entries.isEmpty() && layout == Layout.MOVING ? shared : entries;
    }
}
