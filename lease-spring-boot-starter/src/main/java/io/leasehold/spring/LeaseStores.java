package io.leasehold.spring;

import io.leasehold.LeaseSettings;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;

/**
 * Creates the stores of all leases. A bean of this type replaces the stores that {@code lease.store} and
 * {@code lease.state.store} name. It is called once for each lease at startup. A store that is {@link AutoCloseable} is
 * closed with the context, after its lease.
 *
 * <p>With partitions or {@code lease.spread}, the bean is also called for {@code <name>-0}, {@code <name>-1} and so on,
 * at startup or later. That may include up to 64 names that are never used, so creating a store should be cheap. These
 * lease stores are closed when the context stops, and are requested again when it restarts.
 */
public interface LeaseStores {

    /**
     * Creates the store of a lease.
     *
     * @param settings the lease's settings, which include its name
     * @return a store for this lease alone
     */
    LeaseStore leaseStore(LeaseSettings settings);

    /**
     * Creates the store of a lease's state. With {@code lease.state.store=none}, called only for partitions and {@code
     * lease.spread}.
     *
     * @param settings the lease's settings, which include its name
     * @return a store for the state of this lease alone
     */
    StateStore stateStore(LeaseSettings settings);
}
