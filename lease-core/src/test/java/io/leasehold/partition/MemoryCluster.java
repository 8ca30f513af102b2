package io.leasehold.partition;

import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseSettings;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** Instances with real threads and elections, on stores in memory. No lease expires. */
public final class MemoryCluster implements AutoCloseable {
    static final int COUNT = 8;
    static final Duration LONG = Duration.ofSeconds(60);

    private final Map<String, Partitions.Stores> stores = new ConcurrentHashMap<>();
    private final List<Partitions> started = new ArrayList<>();

    volatile boolean offersRecords = true;

    Partitions start(Partitions.Handler handler, Consumer<Partitions> settings) {
        Partitions partitions = new Partitions(
                LeaseSettings.builder("feeds")
                        .ttl(Duration.ofHours(1))
                        .renewInterval(Duration.ofMillis(100))
                        .build(),
                COUNT,
                1,
                member -> stores(member.name()),
                handler);
        settings.accept(partitions);
        started.add(partitions);
        partitions.start();
        return partitions;
    }

    Partitions start(Partitions.Handler handler) {
        return start(handler, partitions -> {});
    }

    Partitions start() {
        return start(new Partitions.Handler() {});
    }

    public Partitions.Stores stores(String name) {
        return stores.computeIfAbsent(name, unused -> new Partitions.Stores(MemoryStores.lease(), newState()));
    }

    private StateStore newState() {
        StateStore state = MemoryStores.state();
        return offersRecords ? state : WithoutRecords.of(state);
    }

    void replaceState(String name, StateStore state) {
        stores.put(name, new Partitions.Stores(stores(name).lease(), state));
    }

    static void awaitHeld(Partitions partitions, int number) {
        await().atMost(LONG).until(() -> partitions.held().size(), held -> held == number);
    }

    @Override
    public void close() {
        started.forEach(Partitions::close);
    }
}
