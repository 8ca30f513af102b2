package io.leasehold.internal.state;

import io.leasehold.state.StateSession;
import io.leasehold.state.Transactions;
import java.util.Map;
import java.util.Set;

/** A state in a transaction without JDBC. The write passes the state's checks before it reaches the store. */
record ForwardingEnlistment(TransactionalState state, StateSession.Enlistment stored)
        implements Transactions.Enlistment {

    @Override
    public void tag() {
        stored.tag();
    }

    @Override
    public Transactions.Ending join(Map<String, String> entries, Set<String> removals) {
        return state.joinWith(stored::join, entries, removals);
    }

    @Override
    public void close() {
        stored.close();
    }
}
