package io.leasehold.internal.partition.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.HookedLeaseStore;
import io.leasehold.LeaseSettings;
import io.leasehold.memory.MemoryStores;
import io.leasehold.partition.MemoryCluster;
import io.leasehold.partition.Partitions;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** The search for member leases in a store that can't list them. */
public class ConfiguredMemberStoreTest {
    private final MemoryCluster cluster = new MemoryCluster();

    private void claim(int... members) throws LeaseStoreException {
        for (int member : members) {
            LeaseStore lease = cluster.stores("feeds-" + member).lease();
            LeaseRecord claim = new LeaseRecord("holder", "claim", 1, 0, Duration.ofHours(1), Instant.EPOCH, false);
            assertThat(lease.replace(lease.read(), claim)).isEqualTo(WriteOutcome.CONFIRMED);
        }
    }

    private static int highestMember(Function<String, Partitions.Stores> stores) {
        return new ConfiguredMemberStore(
                        LeaseSettings.builder("feeds").build(), member -> stores.apply(member.name()), lease -> {})
                .highestMember();
    }

    @Test
    void theSearchCrossesGapsOfLessThan64() throws LeaseStoreException {
        claim(64, 128, 193);

        assertThat(highestMember(cluster::stores)).isEqualTo(128);
    }

    @Test
    void theSearchEndsWhereThePermissionsEnd() throws LeaseStoreException {
        claim(3, 6);
        HookedLeaseStore forbidden = new HookedLeaseStore(MemoryStores.lease());
        forbidden.beforeRead = () -> {
            throw new IllegalStateException("forbidden");
        };

        assertThat(highestMember(name -> name.equals("feeds-5")
                        ? new Partitions.Stores(forbidden, MemoryStores.state())
                        : cluster.stores(name)))
                .isEqualTo(3);
    }

    @Test
    void aStoreThatMayCreateSomethingForEachNameIsNotSearched() {
        List<String> names = new ArrayList<>();

        int highest = highestMember(name -> {
            names.add(name);
            return new Partitions.Stores(new HookedLeaseStore(MemoryStores.lease()), MemoryStores.state());
        });

        assertThat(highest).isZero();
        assertThat(names).containsExactly("feeds-0");
    }

    @Test
    void aWrapperWithConditionalWritesIsSearched() throws LeaseStoreException {
        claim(3);

        int highest = highestMember(name -> new Partitions.Stores(
                new ForwardingLeaseStore(cluster.stores(name).lease()), MemoryStores.state()));

        assertThat(highest).isEqualTo(3);
    }
}
