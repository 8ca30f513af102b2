package io.leasehold.internal.election;

import io.leasehold.store.LeaseStore;

/**
 * A lease store in the memory of a process that has no competitor. A pause of that process, such as a breakpoint or a
 * suspend, doesn't end its term.
 */
public interface UncontestedStore extends LeaseStore {
    /** Whether no other process can claim the lease, and a renewal would get an answer. Must not block. */
    boolean isUncontested();

    static boolean isUncontested(LeaseStore store) {
        return store instanceof UncontestedStore own && own.isUncontested();
    }
}
