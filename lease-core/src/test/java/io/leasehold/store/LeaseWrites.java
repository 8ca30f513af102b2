package io.leasehold.store;

import org.jspecify.annotations.Nullable;

/** Gives tests access to a store's conditional write, without the retries of {@code replace}. */
public final class LeaseWrites {
    private LeaseWrites() {}

    public static @Nullable LeaseSnapshot write(ConditionalLeaseStore store, LeaseSnapshot expected, LeaseRecord next)
            throws LeaseStoreException {
        return store.write(expected, next);
    }
}
