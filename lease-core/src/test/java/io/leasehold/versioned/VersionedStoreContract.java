package io.leasehold.versioned;

import io.leasehold.state.ConditionalStateContract;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.state.PartitionStateContract;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreContract;
import io.leasehold.state.StateStoreRaceContract;
import io.leasehold.store.ConditionalLeaseContract;
import io.leasehold.store.ConditionalLeaseStore;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreContract;
import io.leasehold.store.LeaseStoreRaceContract;
import io.leasehold.store.MemberLeasesContract;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;

/**
 * Tests a {@link VersionedStore}, and the leases, states and partitions that follow from it. Extend it, and give each test an
 * empty back end.
 *
 * <p>It doesn't test timeouts, durability or a failover of the back end.
 */
public abstract class VersionedStoreContract {
    private static final String NAME = "orders";

    /** A handle on the test's back end, as another process would have it. The back end is empty when a test begins. */
    protected abstract VersionedStore newStore() throws Exception;

    /** Deletes an existing key, as an operator would. */
    protected abstract void delete(String key) throws Exception;

    /** How often each race is repeated. Return less for a slow back end. */
    protected int raceRounds() {
        return 50;
    }

    private VersionedStore store() {
        try {
            return newStore();
        } catch (Exception e) {
            throw new IllegalStateException("Can't create the store", e);
        }
    }

    @Nested
    class Values extends VersionedValuesContract {
        @Override
        VersionedStore newHandle() {
            return store();
        }

        @Override
        void deleteKey(String key) throws Exception {
            delete(key);
        }

        @Override
        int rounds() {
            return raceRounds();
        }
    }

    @Nested
    class Leases extends LeaseStoreContract {
        @Override
        protected LeaseStore newHandle() {
            return store().lease(NAME);
        }
    }

    @Nested
    class LeaseRaces extends LeaseStoreRaceContract {
        @Override
        protected LeaseStore newHandle() {
            return store().lease(NAME);
        }

        @Override
        protected int rounds() {
            return raceRounds();
        }
    }

    @Nested
    class LeaseConditions extends ConditionalLeaseContract {
        @Override
        protected ConditionalLeaseStore newHandle() {
            return store().lease(NAME);
        }
    }

    @Nested
    class Members extends MemberLeasesContract {
        private @Nullable VersionedStore shared;
        private boolean lists;

        @BeforeEach
        void findOutWhetherItLists() throws Exception {
            lists = store().list("leases/").isPresent();
        }

        @Override
        protected LeaseStore member(String suffix) {
            if (shared == null) {
                shared = store();
            }
            return shared.lease(NAME + "-" + suffix);
        }

        @Override
        protected void delete(String suffix) throws Exception {
            VersionedStoreContract.this.delete("leases/" + NAME + "-" + suffix);
        }

        @Override
        protected boolean lists() {
            return lists;
        }
    }

    @Nested
    class States extends StateStoreContract {
        @Override
        protected StateStore newHandle() {
            return store().state(NAME);
        }

        /** A test stores the text three times. */
        @Override
        protected int longestText() {
            return (int) Math.min(super.longestText(), store().sizeLimit() / 4);
        }

        @Override
        protected int mostEntries() {
            return (int) Math.min(super.mostEntries(), store().sizeLimit() / 32);
        }
    }

    @Nested
    class StateRaces extends StateStoreRaceContract {
        @Override
        protected StateStore newHandle() {
            return store().state(NAME);
        }

        @Override
        protected int rounds() {
            return raceRounds();
        }
    }

    @Nested
    class StateConditions extends ConditionalStateContract {
        @Override
        protected ConditionalStateStore newHandle() {
            return store().state(NAME);
        }
    }

    @Nested
    class PartitionStates extends PartitionStateContract {
        @Override
        protected StateStore firstMember() {
            return store().state(NAME + "-0");
        }

        @Override
        protected void deleteFirstMember() throws Exception {
            delete("states/" + NAME + "-0");
        }
    }
}
