package io.leasehold.s3;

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
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** The store contracts on a real SeaweedFS. */
@Tag("servers")
class S3ContractsTest {
    /** SeaweedFS delays each loser of a race by about a second. */
    private static final int ROUNDS = 4;

    private final String name = "test-" + UUID.randomUUID();
    private final SeaweedServer server = SeaweedServer.shared();
    private final S3Stores stores = server.stores(Duration.ofMinutes(1));

    private void deleteObject(String key) {
        server.client()
                .deleteObject(
                        request -> request.bucket(SeaweedServer.BUCKET).key(S3Stores.Options.DEFAULT_PREFIX + key));
    }

    @Nested
    class Leases extends LeaseStoreContract {
        @Override
        protected LeaseStore newHandle() {
            return stores.lease(name);
        }
    }

    @Nested
    class LeaseCondition extends ConditionalLeaseContract {
        @Override
        protected ConditionalLeaseStore newHandle() {
            return stores.lease(name);
        }
    }

    @Nested
    class LeaseRaces extends LeaseStoreRaceContract {
        @Override
        protected LeaseStore newHandle() {
            return stores.lease(name);
        }

        @Override
        protected int rounds() {
            return ROUNDS;
        }
    }

    @Nested
    class Members extends MemberLeasesContract {
        @Override
        protected LeaseStore member(String suffix) {
            return stores.lease(name + "-" + suffix);
        }

        @Override
        protected void delete(String suffix) {
            deleteObject("leases/" + name + "-" + suffix);
        }
    }

    @Nested
    class States extends StateStoreContract {
        @Override
        protected StateStore newHandle() {
            return stores.state(name);
        }
    }

    @Nested
    class StateCondition extends ConditionalStateContract {
        @Override
        protected ConditionalStateStore newHandle() {
            return stores.state(name);
        }
    }

    @Nested
    class StateRaces extends StateStoreRaceContract {
        @Override
        protected StateStore newHandle() {
            return stores.state(name);
        }

        @Override
        protected int rounds() {
            return ROUNDS;
        }
    }

    @Nested
    class Partitions extends PartitionStateContract {
        @Override
        protected StateStore firstMember() {
            return stores.state(name + "-0");
        }

        @Override
        protected void deleteFirstMember() {
            deleteObject("states/" + name + "-0");
        }
    }
}
