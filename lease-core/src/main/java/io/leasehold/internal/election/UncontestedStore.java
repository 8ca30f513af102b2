package io.leasehold.internal.election;

import io.leasehold.store.LeaseStore;

/**
 * A lease store in the memory of a process that has no competitor. A pause of that process, such as a breakpoint or a
 * suspend, doesn't end its term.
 */
public interface UncontestedStore extends LeaseStore {
    /** Whether no other process can claim the lease, and a renewal would get an answer. Must not block. */
    boolean isUncontested();

    /** Whether no other instance could take an offered lease. False in a test, which simulates one of several. */
    default boolean isAlone() {
        return false;
    }

    static boolean isUncontested(LeaseStore store) {
        return store instanceof UncontestedStore own && own.isUncontested();
    }
}
