package io.leasehold.internal.election;

import io.leasehold.store.LeaseStore;

/** A lease store that may answer one read with the result of an earlier poll. The next read then goes to the server. */
public interface CachingLeaseStore extends LeaseStore {
    /** Whether the last {@link #read()} returned such a result. */
    boolean lastReadWasCached();
}
