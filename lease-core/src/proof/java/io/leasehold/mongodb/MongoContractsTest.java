package io.leasehold.mongodb;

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
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** The contracts of all stores, on a real replica set. */
@Tag("servers")
class MongoContractsTest {
    @AutoClose
    private final ScratchDatabase database = new ScratchDatabase(MongoReplicaSet.shared());

    private final MongoStores stores = database.stores();

    @Nested
    class Leases extends LeaseStoreContract {
        @Override
        protected LeaseStore newHandle() {
            return stores.lease("orders");
        }
    }

    @Nested
    class LeaseRaces extends LeaseStoreRaceContract {
        @Override
        protected LeaseStore newHandle() {
            return stores.lease("orders");
        }
    }

    @Nested
    class ConditionalLeases extends ConditionalLeaseContract {
        @Override
        protected ConditionalLeaseStore newHandle() {
            return stores.lease("orders");
        }
    }

    @Nested
    class MemberLeases extends MemberLeasesContract {
        @Override
        protected LeaseStore member(String suffix) {
            return stores.lease("orders.(eu)-" + suffix);
        }

        @Override
        protected void delete(String suffix) {
            database.delete("leases/orders.(eu)-" + suffix);
        }
    }

    @Nested
    class States extends StateStoreContract {
        @Override
        protected StateStore newHandle() {
            return stores.state("orders");
        }
    }

    @Nested
    class StateRaces extends StateStoreRaceContract {
        /** Opening a state waits for the journal several times. */
        @Override
        protected int rounds() {
            return 20;
        }

        @Override
        protected StateStore newHandle() {
            return stores.state("orders");
        }
    }

    @Nested
    class ConditionalStates extends ConditionalStateContract {
        @Override
        protected ConditionalStateStore newHandle() {
            return database.documents().state("orders");
        }
    }

    @Nested
    class PartitionStates extends PartitionStateContract {
        @Override
        protected StateStore firstMember() {
            return stores.state("orders-0");
        }

        @Override
        protected void deleteFirstMember() {
            database.delete("states/orders-0");
        }
    }
}
