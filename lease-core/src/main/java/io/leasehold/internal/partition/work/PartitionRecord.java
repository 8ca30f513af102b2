package io.leasehold.internal.partition.work;

import static io.leasehold.internal.partition.member.PartitionContext.LOG;

import io.leasehold.SurrenderReason;
import io.leasehold.internal.partition.member.Assignment.Layout;
import io.leasehold.internal.partition.member.MemberState;
import io.leasehold.internal.partition.member.MemberTerm;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.state.StateHead;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The open state of one partition, apart from the states of the member leases. It is fenced by the partition's epoch. */
public record PartitionRecord(StateStore store, TransactionalState state) {
    static final String LOST = "The record with the checkpoints is missing. Restore it from a backup, or replace the"
            + " checkpoints to accept the loss.";

    /** Every record in use has this entry, so an empty one is new or has lost its checkpoints. */
    private static final String IN_USE = "in-use";

    /** The record has an epoch that no visible assignment explains. */
    static final class AheadException extends StateStoreException {
        private static final long serialVersionUID = 1L;

        final long epoch;

        AheadException(String location, long epoch) {
            super("The state at " + location + " was opened with epoch " + epoch);
            this.epoch = epoch;
        }
    }

    /** The record is missing or empty, although the assignment says that it exists. */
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
     * @param replacement the new checkpoints; null to keep the stored ones
     */
    static PartitionRecord open(
            String name,
            StateStore store,
            OwnedPartition owned,
            @Nullable Map<String, String> replacement,
            Consumer<SurrenderReason> onSurrender) {
        StateHead head = store.head();
        if (head.epoch() >= owned.epoch()) {
            throw new AheadException(store.location(), head.epoch());
        }
        boolean hasToExist = owned.layout() == Layout.RECORD && replacement == null;
        // The head's epoch can outlast the checkpoints, as a deleted file's anchor does.
        long stored = head.newest().epoch();
        // Opening would create the record, which would be in the way of its backup.
        if (hasToExist && stored == 0) {
            throw new LostException();
        }
        MemberTerm term = owned.term();
        StateSession session = store.open(owned.epoch(), name + "-" + term.member() + "/" + term.epoch(), name);
        if (hasToExist && session.entries().isEmpty()) {
            throw new LostException();
        }
        if (hasToExist && stored < owned.assignment().opened()) {
            LOG.warn(
                    "{}: its record was rolled back to epoch {} from epoch {}. The work resumes from these older"
                            + " checkpoints, so some of it may be repeated",
                    owned,
                    stored,
                    owned.assignment().opened());
        }
        TransactionalState state = term.stateIn(owned.toString(), owned.epoch(), session, onSurrender);
        if (replacement != null) {
            fill(state, PartitionState.prefixed(replacement, MemberState.prefix(owned.number())));
        } else if (session.entries().isEmpty()) {
            fill(state, owned.inherited());
        }
        return new PartitionRecord(store, state);
    }

    private static void fill(TransactionalState state, Map<String, String> checkpoints) {
        Map<String, String> entries = new HashMap<>(checkpoints);
        entries.put(IN_USE, "");
        PartitionState.replace(state, entries);
    }

    /** The entries that the next worker would find. */
    public static Map<String, String> read(StateStore store, Layout layout, Map<String, String> shared) {
        Map<String, String> entries = store.snapshot();
        if (entries.isEmpty() && layout == Layout.RECORD) {
            throw new LostException();
        }
        return entries.isEmpty() ? shared : entries;
    }
}
