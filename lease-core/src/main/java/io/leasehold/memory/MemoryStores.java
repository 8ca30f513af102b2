package io.leasehold.memory;

import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;

/**
 * A lease and its state in the memory of this process, shared by the contenders that are given the same objects. They
 * guarantee nothing beyond this process.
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
