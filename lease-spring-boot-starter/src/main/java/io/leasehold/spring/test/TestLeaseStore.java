package io.leasehold.spring.test;

import io.leasehold.internal.election.UncontestedStore;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.io.Closeable;

/** The application's view of an in-memory lease. Its terms expire only while it is frozen. Thread-safe. */
final class TestLeaseStore implements UncontestedStore {
    private final LeaseStore leases;
    private final String location;
    private volatile boolean frozen;

    TestLeaseStore(LeaseStore leases, String location) {
        this.leases = leases;
        this.location = location;
    }

    void setFrozen(boolean frozen) {
        this.frozen = frozen;
    }

    @Override
    public boolean isUncontested() {
        return !frozen;
    }

    @Override
    public LeaseSnapshot read() throws LeaseStoreException {
        refuseWhileFrozen();
        return leases.read();
    }

    @Override
    public void initialize() throws LeaseStoreException {
        refuseWhileFrozen();
        leases.initialize();
    }

    @Override
    public WriteOutcome replace(LeaseSnapshot expected, LeaseRecord next) throws LeaseStoreException {
        refuseWhileFrozen();
        return leases.replace(expected, next);
    }

    @Override
    public boolean hasConditionalWrites() {
        return leases.hasConditionalWrites();
    }

    @Override
    public Closeable watch(Runnable onChange) {
        return leases.watch(onChange);
    }

    @Override
    public String location() {
        return location;
    }

    private void refuseWhileFrozen() throws LeaseStoreException {
        if (frozen) {
            throw new LeaseStoreException("The lease has been frozen by a test");
        }
    }
}
