package io.leasehold.spring.autoconfigure.internal;

import io.leasehold.LeaseSettings;
import io.leasehold.internal.Hazard;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.util.List;
import java.util.Optional;
import org.slf4j.LoggerFactory;

/** Creates one kind of store. It doesn't connect before a store is requested. Each store belongs to one lease. */
public interface StoreFactory {

    /** The value of {@code lease.store} and {@code lease.state.store} that selects this factory. */
    String name();

    LeaseStore leaseStore(LeaseSettings settings);

    StateStore stateStore(LeaseSettings settings);

    /**
     * Like {@link #leaseStore}, for a member lease after the first. It may never be used, so it has no startup check.
     */
    default LeaseStore furtherLeaseStore(LeaseSettings settings) {
        return leaseStore(settings);
    }

    /**
     * Like {@link #stateStore}, for a member lease after the first. It has no startup check, and repeats no warning.
     */
    default StateStore furtherStateStore(LeaseSettings settings) {
        return stateStore(settings);
    }

    /** Opens a lease that isn't configured, in order to read it. Creates nothing. */
    default Optional<LeaseStore> findLeaseStore(LeaseSettings settings) {
        return Optional.of(furtherLeaseStore(settings));
    }

    /** Like {@link #findLeaseStore}, for a state. */
    default Optional<StateStore> findStateStore(LeaseSettings settings) {
        return Optional.of(furtherStateStore(settings));
    }

    /** The hazards of a state that this factory has created. */
    default List<Hazard> hazardsOfState(LeaseSettings settings, StateStore state) throws LeaseStoreException {
        return Hazard.of(state);
    }

    /** Runs a lease's check at startup, after those of the stores, which explain a missing table or permission. */
    default void scheduleCheck(String lease, StartupChecks.Check check) {
        try {
            check.run();
        } catch (LeaseStoreException | StateStoreException e) {
            LoggerFactory.getLogger(getClass())
                    .debug("A startup check can't read the store. The election reports that if it lasts", e);
        }
    }

    /**
     * Repeats the startup checks that haven't passed yet, and waits for them for a limited time.
     *
     * @return whether all checks of the lease have passed
     */
    default boolean passesChecks(String lease) {
        return true;
    }
}
