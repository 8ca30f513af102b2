package io.leasehold.upgrade;

import io.leasehold.partition.Partitions;
import java.time.Duration;

/** The partitions of the upgrade tests. */
final class Shards {
    private Shards() {}

    static Partitions start(StoreClient client, String holder, Partitions.Handler handler) {
        Partitions partitions = new Partitions(
                StoreClient.settings("shards", holder, Duration.ofHours(1)),
                Fixture.PARTITIONS,
                1,
                settings -> {
                    StoreClient.Pair stores = client.open(settings.name());
                    return new Partitions.Stores(stores.lease(), stores.state());
                },
                handler);
        partitions.start();
        return partitions;
    }
}
