package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.jdbc.JdbcStores;
import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;

/** The examples in without-spring.md. */
class WithoutSpringTest {
    @Test
    void theNextWorkerContinuesAtTheCheckpoint(@TempDir Path directory) {
        List<Order> published = new CopyOnWriteArrayList<>(List.of(new Order(1, "tea")));
        OrderFeed feed = last ->
                published.stream().filter(order -> order.number() > last).toList();
        List<String> first = new CopyOnWriteArrayList<>();
        List<String> second = new CopyOnWriteArrayList<>();

        try (LeaderLease lease = OrderWorker.start(directory, feed, first::add)) {
            await().until(() -> first.contains("tea"));
        }
        published.add(new Order(2, "milk"));
        try (LeaderLease lease = OrderWorker.start(directory, feed, second::add)) {
            await().until(() -> second.contains("milk"));
        }

        assertThat(first).containsExactly("tea");
        assertThat(second).containsExactly("milk");
    }

    @Test
    void aSingleInstanceBeginsAllPartitions() {
        EmbeddedDatabase database = new EmbeddedDatabaseBuilder()
                .setType(EmbeddedDatabaseType.H2)
                .generateUniqueName(true)
                .addScript("io/leasehold/jdbc/schema-h2.sql")
                .build();
        Set<Integer> begun = ConcurrentHashMap.newKeySet();
        Partitions.Handler handler = new Partitions.Handler() {
            @Override
            public void begin(Partition partition) {
                begun.add(partition.number());
            }
        };

        try (Partitions partitions = startPartitions(database, handler)) {
            await().until(() -> begun.size() == 64);
        } finally {
            database.shutdown();
        }
    }

    static Partitions startPartitions(DataSource dataSource, Partitions.Handler handler) {
        JdbcStores stores = new JdbcStores(dataSource, JdbcStores.Options.DEFAULTS);
        Partitions partitions = new Partitions(
                LeaseSettings.builder("outbox").build(),
                64, // partitions
                1, // weight of this instance
                settings -> new Partitions.Stores(stores.lease(settings.name()), stores.state(settings.name())),
                handler);
        partitions.start();
        return partitions;
    }
}
