package io.leasehold.upgrade;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The data of each release opens whole, with a higher epoch, and without a wait for the ttl. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class FixturesContract {

    abstract List<String> stores();

    abstract Storage storage(String store, Path directory) throws Exception;

    Stream<Arguments> fixtures() {
        return Fixture.RELEASES.stream()
                .flatMap(release -> stores().stream()
                        .filter(store -> Fixture.hasStore(release, store))
                        .map(store -> Arguments.of(release, store)));
    }

    Stream<Arguments> fixturesWithPartitions() {
        return fixtures().filter(fixture -> !Fixture.FORMAT_1.equals(fixture.get()[0]));
    }

    @ParameterizedTest
    @MethodSource("fixtures")
    void theLeaseAndItsStateOpenWhole(String release, String store, @TempDir Path directory) throws Exception {
        try (Storage storage = storage(store, directory)) {
            storage.load(Fixture.read(release, store));
            if (release.equals(Fixture.FORMAT_1)) {
                storage.migrate();
            }
            Map<String, String> expected = new HashMap<>(Fixture.ENTRIES);
            // The second term reads what the first one has written.
            for (long epoch = Fixture.EPOCH + 1; epoch <= Fixture.EPOCH + 2; epoch++) {
                try (StoreClient client = new StoreClient(storage.address())) {
                    StoreClient.Pair stores = client.open("orders");
                    assertThat(stores.state().snapshot()).isEqualTo(expected);
                    LeaderLease lease = client.own(new LeaderLease(
                            StoreClient.settings("orders", "new", Duration.ofHours(1)),
                            stores.lease(),
                            stores.state()));
                    lease.start();
                    await().atMost(StoreClient.TIMEOUT).until(lease::isHeld);

                    assertThat(lease.requireEpoch()).isEqualTo(epoch);
                    assertThat(lease.state().entries()).isEqualTo(expected);
                    lease.state().commit("last", "18");
                    expected.put("last", "18");
                }
            }
        }
    }

    @ParameterizedTest
    @MethodSource("fixturesWithPartitions")
    void partitionsOpenWhole(String release, String store, @TempDir Path directory) throws Exception {
        try (Storage storage = storage(store, directory);
                StoreClient client = new StoreClient(storage.address())) {
            storage.load(Fixture.read(release, store));
            try (Partitions partitions = Shards.start(client, "new", new Partitions.Handler() {})) {
                await().atMost(StoreClient.TIMEOUT)
                        .until(() -> partitions.held().size() == Fixture.PARTITIONS);

                for (Partition partition : partitions.held()) {
                    Map<String, String> entries =
                            new HashMap<>(partition.state().entries());
                    assertThat(partition.epoch())
                            .isGreaterThan(Long.parseLong(requireNonNull(entries.remove("epoch"))));
                    assertThat(entries).isEqualTo(Map.of("größe", "注文 " + partition.number()));
                }
            }
        }
    }
}
