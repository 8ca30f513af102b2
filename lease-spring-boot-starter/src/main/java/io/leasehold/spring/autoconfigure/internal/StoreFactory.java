package io.leasehold.spring.autoconfigure.internal;

import io.leasehold.LeaseSettings;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;

/** Creates one kind of store. It doesn't connect before a store is requested. Each store belongs to one lease. */
public interface StoreFactory {

    /** The value of {@code lease.store} and {@code lease.state.store} that selects this factory. */
    String name();

    LeaseStore leaseStore(LeaseSettings settings);

    StateStore stateStore(LeaseSettings settings);

    /**
     * Like {@link #leaseStore}, for a member lease after the first. It may never be used, so it has no startup check.
     */
    default LeaseStore furtherLeaseStore(LeaseSettings settings) {
        return leaseStore(settings);
    }

    /**
     * Like {@link #stateStore}, for a member lease after the first. It has no startup check, and repeats no warning.
     */
    default StateStore furtherStateStore(LeaseSettings settings) {
        return stateStore(settings);
    }
}
