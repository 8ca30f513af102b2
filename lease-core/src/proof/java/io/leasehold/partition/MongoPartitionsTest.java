package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.mongodb.client.MongoClient;
import io.leasehold.mongodb.MongoReplicaSet;
import io.leasehold.mongodb.MongoStores;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Partitions on a real replica set, with a client for each instance. */
@Tag("servers")
@Tag("full")
class MongoPartitionsTest {
    private final MongoStores.Options options =
            new MongoStores.Options(MongoReplicaSet.newDatabase(), "leasehold", SharedStore.TIMEOUT);

    @Test
    void instancesComeAndGo() {
        try (Deployment deployment = new Deployment(this::connect, 12)) {
            List<RunningInstance> instances = deployment.start(3);
            deployment.awaitBalance();

            deployment.stop(instances.get(0));
            deployment.awaitBalance();

            deployment.start(2);
            deployment.awaitBalance();
            await().untilAsserted(() -> assertThat(deployment.running())
                    .allMatch(instance -> instance.partitions().status().failure() == null));
        }
    }

    private SharedStore.Client connect() {
        MongoClient client = MongoReplicaSet.shared().newClient();
        MongoStores stores = MongoStores.of(client, options);
        return new SharedStore.Client() {
            @Override
            public Partitions.Stores open(String name) {
                return new Partitions.Stores(stores.lease(name), stores.state(name));
            }

            @Override
            public void close() {
                client.close();
            }
        };
    }
}
