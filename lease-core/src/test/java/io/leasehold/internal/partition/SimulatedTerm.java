package io.leasehold.internal.partition;

import io.leasehold.NotHolderException;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.RunningCalls;
import io.leasehold.internal.partition.member.MemberTerm;
import io.leasehold.internal.partition.member.PendingAssignments;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import io.leasehold.state.Transactions;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** A term of one instance in one member lease. */
final class SimulatedTerm implements MemberTerm {
    final SimulatedInstance instance;
    final SimulatedRow row;
    private final long epoch;
    private final TransactionalState state;
    private final PendingAssignments pending = new PendingAssignments(this::isHeld);
    private boolean over;
    boolean surrendering;

    SimulatedTerm(SimulatedInstance instance, SimulatedRow row, StateSession session) {
        this.instance = instance;
        this.row = row;
        this.epoch = row.lease.epoch();
        this.state = new State(session, reason -> {});
    }

    void expire() {
        over = true;
        if (row.holder == this) {
            row.holder = null;
        }
    }

    @Override
    public void watch(RunningCalls calls) {}

    @Override
    public int member() {
        return row.number;
    }

    @Override
    public long epoch() {
        return epoch;
    }

    @Override
    public boolean isHeld() {
        return !over;
    }

    @Override
    public boolean isSurrendering() {
        return over || surrendering;
    }

    @Override
    public TransactionalState state() {
        return state;
    }

    @Override
    public PendingAssignments pending() {
        return pending;
    }

    @Override
    public TransactionalState stateIn(
            String name, long epoch, StateSession record, Consumer<SurrenderReason> onSurrender) {
        instance.surrenders.put(name, onSurrender);
        return new State(record, onSurrender);
    }

    @Override
    public void requestVerification(TransactionalState record) {
        ((State) record).fenced(StateSession::verify);
    }

    private final class State extends TransactionalState {
        private final StateSession session;
        private final Consumer<SurrenderReason> onSurrender;

        State(StateSession session, Consumer<SurrenderReason> onSurrender) {
            super(session, Transactions.NONE);
            this.session = session;
            this.onSurrender = onSurrender;
        }

        @Override
        public long epoch() {
            return epoch;
        }

        @Override
        protected void requireUsable(String action) {
            if (over) {
                throw new NotHolderException("over");
            }
        }

        @Override
        public Map<String, String> acknowledged() {
            return instance.parsed(session.entries());
        }

        @Override
        public Transactions.Ending joinWith(Write write, Map<String, String> entries, Set<String> removals) {
            throw new StateStoreException("the simulation has no database");
        }

        @Override
        public void commitCopy(Map<String, String> entries, Set<String> removals) {
            commitAlone(entries, removals);
        }

        @Override
        public void commitAlone(Map<String, String> entries, Set<String> removals) {
            requireUsable("commit");
            Map<String, String> written = new HashMap<>(entries);
            if (written.keySet().removeIf(instance::omits) && written.isEmpty() && removals.isEmpty()) {
                return;
            }
            instance.pauseInCommit();
            fenced(open -> open.write(before -> {
                Map<String, String> next = new HashMap<>(before);
                removals.forEach(next::remove);
                next.putAll(written);
                return next;
            }));
        }

        private void fenced(Consumer<StateSession> call) {
            try {
                call.accept(session);
            } catch (StateFenceException e) {
                onSurrender.accept(e.isForeignChange() ? SurrenderReason.STATE_CHANGED : SurrenderReason.FENCED);
                throw new NotHolderException("fenced");
            }
        }
    }
}
