package io.leasehold.internal.election;

import io.leasehold.store.LeaseStoreException;

/** Runs on the election's thread when the lease could be claimed. It may block for a limited time. */
public interface ClaimCheck {

    /** Throws to prevent the claim. The election counts that as a failed poll, and polls again. */
    void run() throws LeaseStoreException;
}
