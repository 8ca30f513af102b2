package io.leasehold.memory;

import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;

/**
 * Creates stores for a lease and its state in the memory of this process. Contenders must use the same store objects.
 * The stores guarantee nothing across processes.
 */
public final class MemoryStores {
    private MemoryStores() {}

    /** {@return a new, unused lease store} Its location begins with {@code memory:}. */
    public static LeaseStore lease() {
        return new MemoryLeaseStore();
    }

    /** {@return a new, empty state store} */
    public static StateStore state() {
        return new MemoryStateStore();
    }
}
