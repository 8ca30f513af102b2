package io.leasehold.partition;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseListener;
import io.leasehold.SurrenderReason;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.state.StateHead;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.state.Transactions;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStoreException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A seat that is an ordinary lease. */
final class LeaseSeat implements Seat, LeaseListener {
    private record LeaseTerm(Lease lease, Unsettled unsettled) implements Term {
        @Override
        public boolean isHeld() {
            return lease.isHeld();
        }

        @Override
        public boolean isSurrendering() {
            return lease.isSurrendering();
        }

        @Override
        public Transactions.TermState state() {
            return (Transactions.TermState) lease.state();
        }
    }

    /** Whoever works on the partitions of the seat. */
    interface Owner {
        /** A term has begun or ended. Returns at once. */
        void changed();

        /** A term is about to end; returns when its work has stopped. */
        void ends(Term term);
    }

    private final int number;
    private final Partitions.Stores stores;
    private final LeaderLease lease;
    private boolean goesLast;
    private final Owner owner;
    private volatile @Nullable LeaseTerm term;

    /** Listens to a lease that is not started yet. */
    LeaseSeat(int number, Partitions.Stores stores, LeaderLease lease, Owner owner) {
        this.number = number;
        this.stores = stores;
        this.lease = lease;
        this.owner = owner;
        lease.addListener(this);
    }

    @Override
    public int number() {
        return number;
    }

    @Override
    public @Nullable Term term() {
        LeaseTerm now = term;
        return now != null && !now.isSurrendering() ? now : null;
    }

    @Override
    public boolean isUsed() {
        return read().epoch() > 0;
    }

    @Override
    public Map<String, String> committed() {
        StateStore states = stores.state();
        if (states instanceof ConditionalStateStore) {
            return states.snapshot();
        }
        long before = openEpoch(states);
        Map<String, String> found = states.snapshot();
        if (openEpoch(states) != before) {
            throw changing(states);
        }
        return found;
    }

    /** While a successor opens the state, a late write of its predecessor can be seen that no later term knows. */
    private static long openEpoch(StateStore states) {
        StateHead head = states.head();
        if (head.newest().epoch() != head.epoch()) {
            throw changing(states);
        }
        return head.epoch();
    }

    private static StateStoreException changing(StateStore states) {
        return new StateStoreException("The state at " + states.location() + " is being opened by another instance");
    }

    @Override
    public String pulse() {
        return read().contents();
    }

    private LeaseSnapshot read() {
        try {
            return stores.lease().read();
        } catch (LeaseStoreException e) {
            throw new StateStoreException(String.valueOf(e.getMessage()), e);
        }
    }

    @Override
    public void contend(boolean othersFirst) {
        if (othersFirst != goesLast) {
            goesLast = othersFirst;
            lease.letOthersGoFirst(othersFirst);
        }
        lease.start();
    }

    @Override
    public void leave() {
        lease.close();
        stores.lease().close();
    }

    @Override
    public void onAcquired(Lease begun) {
        term = new LeaseTerm(begun, new Unsettled(begun::isHeld));
        owner.changed();
    }

    @Override
    public void onSurrendered(Lease ended, SurrenderReason reason) {
        LeaseTerm last = term;
        if (last != null) {
            owner.ends(last);
        }
        term = null;
        owner.changed();
    }
}
