package io.leasehold.internal.partition.member;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseSettings;
import io.leasehold.LeaseStatus;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.RunningCalls;
import io.leasehold.internal.state.FencedState;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.internal.term.Terms;
import io.leasehold.state.StateHead;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseStore;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A member lease that is an ordinary {@link LeaderLease}. */
final class ElectedMemberLease implements MemberLease, LeaseListener {
    private record LeaseTerm(int member, Lease lease, PendingAssignments pending) implements MemberTerm {
        @Override
        public long epoch() {
            return lease.epoch();
        }

        @Override
        public boolean isHeld() {
            return lease.isHeld();
        }

        @Override
        public boolean isSurrendering() {
            return lease.isSurrendering();
        }

        @Override
        public void watch(RunningCalls calls) {
            Terms.of(lease).watch(calls);
        }

        @Override
        public FencedState state() {
            return (FencedState) lease.state();
        }

        @Override
        public TransactionalState stateIn(
                String name, long epoch, StateSession record, Consumer<SurrenderReason> onSurrender) {
            return state().ofPartition(name, epoch, record, onSurrender);
        }

        @Override
        public void requestVerification(TransactionalState record) {
            ((FencedState) record).requestVerification();
        }
    }

    private final int number;
    private final PolledLeaseStore store;
    private final StateStore states;
    private final LeaderLease lease;
    private final Listener listener;
    private boolean goesLast;
    private volatile @Nullable LeaseTerm term;

    ElectedMemberLease(
            int number,
            LeaseSettings settings,
            LeaseStore leases,
            StateStore states,
            Consumer<LeaderLease> preparation,
            Listener listener) {
        this.number = number;
        this.store = new PolledLeaseStore(leases, listener::changed);
        this.states = states;
        this.lease = new LeaderLease(settings, store, states);
        this.listener = listener;
        preparation.accept(lease);
        lease.addListener(this);
    }

    PolledLeaseStore store() {
        return store;
    }

    @Override
    public int number() {
        return number;
    }

    @Override
    public @Nullable MemberTerm term() {
        LeaseTerm now = term;
        return now != null && !now.isSurrendering() ? now : null;
    }

    @Override
    public Heartbeat heartbeat() {
        return store.heartbeat();
    }

    @Override
    public Map<String, String> readState() {
        if (states.hasConditionalWrites()) {
            return states.snapshot();
        }
        long before = openEpoch();
        Map<String, String> found = states.snapshot();
        if (openEpoch() != before) {
            throw changing();
        }
        return found;
    }

    /**
     * While a successor opens the state, a snapshot can show a predecessor's late write that the successor ignores. If the
     * lease has named a write of that epoch before the head is read, the opening is over, and its file was deleted.
     */
    private long openEpoch() {
        long named = heartbeat().state().epoch();
        StateHead head = states.head();
        long written = head.newest().epoch();
        if (written != head.epoch() && named != head.epoch()) {
            throw changing();
        }
        return written;
    }

    private StateStoreException changing() {
        return new StateStoreException("The state at " + states.location() + " is being opened by another instance");
    }

    @Override
    public boolean isClaimable() {
        return heartbeat().vacant() || lease.status().holder().equals(store.claimant());
    }

    @Override
    public boolean mayTakeOver() {
        LeaseStatus status = lease.status();
        String holder = status.currentHolder();
        return status.phase() != LeaseStatus.Phase.CLOSED
                && status.reachable()
                && (holder == null || holder.equals(status.holder()));
    }

    @Override
    public @Nullable String stateFailure() {
        return lease.status().stateFailure();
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
    }

    @Override
    public void onAcquired(Lease begun) {
        term = new LeaseTerm(number, begun, new PendingAssignments(begun::isHeld));
        listener.changed();
    }

    @Override
    public void onSurrendered(Lease ended, SurrenderReason reason) {
        LeaseTerm last = term;
        if (last != null) {
            listener.ends(last);
        }
        term = null;
        listener.changed();
    }
}
