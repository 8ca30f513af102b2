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
}
