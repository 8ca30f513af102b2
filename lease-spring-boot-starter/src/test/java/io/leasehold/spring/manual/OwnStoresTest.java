package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.partition.Partitions;
import io.leasehold.versioned.VersionedStore;
import io.leasehold.versioned.VersionedValue;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class OwnStoresTest {
    private final Map<String, VersionedValue> values = new ConcurrentHashMap<>();
    private final ApplicationContextRunner application =
            Applications.with().withBean(VersionedStore.class, MapStore::new).withBean(OwnStores.class);

    @Test
    void theSingleLeaseAndItsStateAreInTheStore() {
        application.run(context -> {
            LeaderLease lease = context.getBean(LeaderLease.class);
            await().until(lease::isHeld);
            lease.state().commit("offset", "17");

            assertThat(values).containsOnlyKeys("leases/shop", "states/shop");
            assertThat(new MapStore().state("shop").snapshot()).containsEntry("offset", "17");
        });
    }

    @Test
    void namedLeasesAndPartitionsAreInTheStore() {
        application
                .withPropertyValues("lease.leases.orders.ttl=1h", "lease.leases.outbox.partitions=2")
                .run(context -> {
                    Partitions outbox = context.getBean(Partitions.class);
                    await().until(context.getBean(LeaderLease.class)::isHeld);
                    await().until(() -> outbox.held().size() == 2);
                    outbox.held().forEach(partition -> partition.state().commit("offset", "17"));

                    assertThat(values)
                            .containsKeys(
                                    "leases/orders", "states/orders", "leases/outbox-0", "states/outbox-partition#1");
                });
    }

    private final class MapStore implements VersionedStore {
        @Override
        public @Nullable VersionedValue read(String key) {
            return values.get(key);
        }

        @Override
        public @Nullable String write(String key, byte[] bytes, @Nullable String expectedVersion) {
            VersionedValue next = new VersionedValue(bytes, UUID.randomUUID().toString());
            synchronized (values) {
                VersionedValue found = values.get(key);
                if (!Objects.equals(found == null ? null : found.version(), expectedVersion)) {
                    return null;
                }
                values.put(key, next);
                return next.version();
            }
        }

        @Override
        public String location(String key) {
            return "map:" + key;
        }
    }
}
