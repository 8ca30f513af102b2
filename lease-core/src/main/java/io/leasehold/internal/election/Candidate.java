package io.leasehold.internal.election;

import io.leasehold.LeaseSettings;
import io.leasehold.internal.LeaseClock;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import org.jspecify.annotations.Nullable;

/**
 * This process as a participant in one election.
 *
 * @param holder the id that it writes into the lease; each start has a new one
 * @param stateStore null for a lease without a state
 */
public record Candidate(
        LeaseSettings settings,
        String holder,
        LeaseStore store,
        @Nullable StateStore stateStore,
        LeaseClock clock,
        LeaseMemory memory) {

    String leaseName() {
        return settings.name();
    }

    /** Names the stores that a step calls, at the start of a sentence. */
    String describeStores() {
        return "The lease at " + store.location()
                + (stateStore == null ? "" : " or its state at " + stateStore.location());
    }

    long renewIntervalNs() {
        return settings.renewInterval().toNanos();
    }

    long retryDelayNs() {
        return settings.retryDelay().toNanos();
    }

    /** Records a failure of the lease store, and returns the time to wait before the next attempt. */
    long backOffNs(Exception failure) {
        memory.storeFailed(failure);
        return memory.backOffNs(retryDelayNs(), renewIntervalNs());
    }
}
