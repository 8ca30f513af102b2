package io.leasehold.internal.partition.member;

import io.leasehold.store.StateVersion;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A lease that shows that an instance is alive, and whose state holds assignments. Thread-safe. */
public interface MemberLease {

    /** From 0. */
    int number();

    /** The term of this instance; null if it doesn't hold the lease, or is about to lose it. */
    @Nullable
    MemberTerm term();

    /** The lease as it was read last. Needs no I/O. */
    Heartbeat heartbeat();

    /** Reads the committed state, whichever instance holds the lease. */
    Map<String, String> readState();

    /** Whether the lease is vacant, or this instance has just claimed it. Needs no I/O. */
    boolean isClaimable();

    /** Whether this instance contends, and its election knows of no other live holder. Needs no I/O. */
    boolean mayTakeOver();

    /** Why the election refuses the state, with the remedy; null if it doesn't. */
    @Nullable
    String stateFailure();

    /**
     * Joins the election, or stays in it.
     *
     * @param othersFirst whether other instances get a head start
     */
    void contend(boolean othersFirst);

    /** Releases the lease, and leaves the election. {@link #contend} may follow. */
    void leave();

    /**
     * The fields of a lease record that show whether its holder is alive.
     *
     * @param renewals how often the holder has tried to renew
     * @param vacant whether the lease is released, or doesn't exist
     * @param state the newest write of the state at the last renewal
     */
    record Heartbeat(long epoch, long renewals, boolean vacant, StateVersion state) {
        public static final Heartbeat UNUSED = new Heartbeat(0, 0, true, StateVersion.NONE);

        /** Whether the lease has neither changed hands nor been released in between. */
        boolean continues(Heartbeat before) {
            return epoch == before.epoch && vacant == before.vacant && renewals >= before.renewals;
        }
    }

    /** Receives the events of all member leases. */
    interface Listener {
        /** A lease has changed hands, or was released. Returns at once. */
        void changed();

        /** A term of this instance is about to end. Returns when its work has stopped. */
        void ends(MemberTerm term);
    }
}
