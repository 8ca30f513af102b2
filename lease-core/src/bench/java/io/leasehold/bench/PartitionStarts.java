package io.leasehold.bench;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.LeaseSettings;
import io.leasehold.jdbc.JdbcStores;
import io.leasehold.partition.Partitions;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.sql.DataSource;
import org.awaitility.Awaitility;

/** How long one instance needs to begin partitions that have no records yet, and how much heap they then take. */
final class PartitionStarts {
    private static final int ROUNDS = 3;

    private PartitionStarts() {}

    static void measure(Table table) throws InterruptedException {
        try (HikariDataSource pool = OtherElections.pool()) {
            // Loads the classes, whose static data would count as heap of the first round.
            try (Partitions first = onPostgres("start", 100, pool)) {
                startAlone(first);
            }
            measure(table, pool, 1_000);
            measure(table, pool, 10_000);
        }
    }

    private static void measure(Table table, DataSource pool, int count) throws InterruptedException {
        List<Double> seconds = new ArrayList<>();
        List<Double> megabytes = new ArrayList<>();
        // Closed instances stay reachable, so that none is collected during a later round.
        List<Partitions> all = new ArrayList<>();
        while (all.size() < ROUNDS) {
            long before = usedHeap();
            try (Partitions partitions = onPostgres("start" + count + "round" + all.size(), count, pool)) {
                all.add(partitions);
                long startNs = System.nanoTime();
                startAlone(partitions);
                seconds.add((System.nanoTime() - startNs) / 1e9);
                partitions.held().parallelStream()
                        .forEach(partition -> partition.state().commit("offset", "1000000"));
                megabytes.add((usedHeap() - before) / 1e6);
            }
        }
        String what = Table.number(count) + " partitions: ";
        table.add(what + "until one instance has begun all", "PostgreSQL", "s", new Table.Values(seconds), "");
        table.add(what + "heap, with one checkpoint each", "PostgreSQL", "MB", new Table.Values(megabytes), "");
    }

    private static long usedHeap() throws InterruptedException {
        // Lets the poll that follows a start or a close finish.
        Thread.sleep(300);
        ManagementFactory.getMemoryMXBean().gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    /** An instance with default settings, stores of its own and no work. */
    static Partitions onPostgres(String name, int count, DataSource pool) {
        JdbcStores stores = new JdbcStores(pool, JdbcStores.Options.DEFAULTS);
        return new Partitions(
                LeaseSettings.builder(name).build(),
                count,
                1,
                settings -> new Partitions.Stores(stores.lease(settings.name()), stores.state(settings.name())),
                new Partitions.Handler() {});
    }

    /** Returns when the instance works on all partitions. */
    static void startAlone(Partitions partitions) {
        partitions.start();
        Awaitility.await()
                .atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(50))
                .until(partitions::status, status -> status.held() == status.total());
    }
}
