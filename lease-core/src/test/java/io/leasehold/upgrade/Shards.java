package io.leasehold.upgrade;

import io.leasehold.partition.Partitions;
import java.time.Duration;

/** The partitions of the upgrade tests. */
final class Shards {
    private Shards() {}

    static Partitions start(StoreClient client, String holder, Partitions.Handler handler) {
        Partitions partitions = create(client, holder, Fixture.PARTITIONS, handler);
        partitions.start();
        return partitions;
    }

    static Partitions create(StoreClient client, String holder, int count, Partitions.Handler handler) {
        return new Partitions(
                StoreClient.settings("shards", holder, Duration.ofHours(1)),
                count,
                1,
                settings -> {
                    StoreClient.Pair stores = client.open(settings.name());
                    return new Partitions.Stores(stores.lease(), stores.state());
                },
                handler);
    }
}
