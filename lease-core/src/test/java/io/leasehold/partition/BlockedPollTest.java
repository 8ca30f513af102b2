package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.HookedLeaseStore;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualClock;
import io.leasehold.file.LogCapture;
import io.leasehold.internal.Workers;
import io.leasehold.internal.election.HangDetector;
import io.leasehold.internal.election.Scheduler;
import io.leasehold.internal.partition.PartitionWiring;
import io.leasehold.memory.MemoryStores;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class BlockedPollTest {
    private static final LeaseSettings SETTINGS =
            LeaseSettings.builder("feeds").ttl(Duration.ofHours(1)).build();

    private final ManualClock clock = new ManualClock();
    private final AtomicBoolean blocked = new AtomicBoolean();
    private final CompletableFuture<Void> answered = new CompletableFuture<>();

    private Partitions.Stores blocking(LeaseSettings member) {
        HookedLeaseStore store = new HookedLeaseStore(MemoryStores.lease());
        store.beforeRead = () -> {
            blocked.set(true);
            answered.join();
        };
        return new Partitions.Stores(store, MemoryStores.state());
    }

    @Test
    void aPollThatIsBlockedForATtlIsAFailure() {
        try (LogCapture log = new LogCapture(HangDetector.class);
                Partitions partitions = new Partitions(SETTINGS, 2, 1, this::blocking, new Partitions.Handler() {})) {
            PartitionWiring.of(partitions).runOn(new Scheduler(clock, Workers.daemons("manual-timer"), Workers.SHARED));
            partitions.start();
            try {
                await().untilTrue(blocked);
                assertThat(partitions.status().failure()).isNull();
                clock.advance(SETTINGS.ttl());
                assertThat(partitions.status().failure()).contains("hasn't answered for PT1H");
                await().until(() -> log.warnings().size() == 1);
            } finally {
                answered.complete(null);
            }
            await().until(() -> partitions.status().failure() == null);
        }
    }
}
