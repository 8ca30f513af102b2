package io.leasehold.versioned;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.NotHolderException;
import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Real elections and partitions on a versioned store. No lease expires. */
class VersionedElectionTest {
    private static final int COUNT = 6;
    private static final LeaseSettings SETTINGS = LeaseSettings.builder("orders")
            .ttl(Duration.ofHours(1))
            .renewInterval(Duration.ofMillis(100))
            .build();

    private final MapStore store = new MapStore();
    private final Set<Integer> running = ConcurrentHashMap.newKeySet();
    private final List<Integer> overlaps = new CopyOnWriteArrayList<>();

    @Test
    void theSuccessorHasAHigherEpochAndTheLastCommit() {
        try (LeaderLease first = lease();
                LeaderLease second = lease()) {
            first.start();
            await().until(first::isHeld);
            second.start();
            first.state().commit("offset", "17");
            long epoch = first.requireEpoch();
            assertThat(second.isHeld()).isFalse();

            first.stepDown();
            await().until(second::isHeld);

            assertThat(second.requireEpoch()).isGreaterThan(epoch);
            assertThat(second.state().entries()).isEqualTo(Map.of("offset", "17"));
            assertThatThrownBy(() -> first.state().commit("offset", "18")).isInstanceOf(NotHolderException.class);
        }
    }

    @Test
    void partitionsMoveWithTheirCheckpoints() {
        try (Partitions second = partitions()) {
            try (Partitions first = partitions()) {
                first.start();
                await().until(() -> first.held().size() == COUNT);
                first.held().forEach(partition -> partition.state().commit("offset", "of " + partition.number()));

                second.start();
                await().until(() -> second.held().size() == COUNT / 2);
            }
            await().until(() -> second.held().size() == COUNT);

            assertThat(second.held())
                    .allSatisfy(partition ->
                            assertThat(partition.state().get("offset")).contains("of " + partition.number()));
            assertThat(overlaps).isEmpty();
            assertThat(store.texts())
                    .containsKeys("leases/orders-0", "leases/orders-1", "states/orders-0", "states/orders-partition#5");
        }
    }

    private LeaderLease lease() {
        return new LeaderLease(SETTINGS, store.lease("orders"), store.state("orders"));
    }

    private Partitions partitions() {
        return new Partitions(
                SETTINGS,
                COUNT,
                1,
                member -> new Partitions.Stores(store.lease(member.name()), store.state(member.name())),
                new Partitions.Handler() {
                    @Override
                    public void begin(Partition partition) {
                        if (!running.add(partition.number())) {
                            overlaps.add(partition.number());
                        }
                    }

                    @Override
                    public void end(Partition partition) {
                        running.remove(partition.number());
                    }
                });
    }
}
