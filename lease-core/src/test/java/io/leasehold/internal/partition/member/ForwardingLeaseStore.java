package io.leasehold.internal.partition.member;

import io.leasehold.HookedLeaseStore;
import io.leasehold.store.LeaseStore;

/** A wrapper that also forwards what its store can do. */
final class ForwardingLeaseStore extends HookedLeaseStore {
    private final LeaseStore wrapped;

    ForwardingLeaseStore(LeaseStore wrapped) {
        super(wrapped);
        this.wrapped = wrapped;
    }

    @Override
    public boolean hasConditionalWrites() {
        return wrapped.hasConditionalWrites();
    }
}
