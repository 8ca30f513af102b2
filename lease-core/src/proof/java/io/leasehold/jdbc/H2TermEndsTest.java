package io.leasehold.jdbc;

import io.leasehold.TermEndsContract;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;

class H2TermEndsTest extends TermEndsContract {
    private static final TestDatabase DATABASE = TestDatabase.H2_FILE;

    private final String name = TestDatabase.newName();

    @Override
    protected Handle newHandle() {
        LeaseStore leases = new JdbcStores(DATABASE.pool(), TestDatabase.PATIENT).lease(name);
        StateStore states = new JdbcStores(DATABASE.pool(), TestDatabase.PATIENT).state(name);
        return new Handle(leases, states, leases);
    }
}
