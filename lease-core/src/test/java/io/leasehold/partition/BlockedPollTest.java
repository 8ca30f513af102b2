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
import java.util.function.Function;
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

    @Test
    void aFailedRenewalIsReportedWhileThePollStillWaits() {
        AtomicBoolean frozen = new AtomicBoolean();
        LeaseSettings renewsOften = LeaseSettings.builder("feeds")
                .ttl(Duration.ofHours(1))
                .renewInterval(Duration.ofMillis(100))
                .build();
        Function<LeaseSettings, Partitions.Stores> stores = member -> {
            HookedLeaseStore store = new HookedLeaseStore(MemoryStores.lease());
            store.beforeRead = () -> {
                // The instance holds feeds-0, so only its poll reads the others.
                if (frozen.get() && !member.name().equals("feeds-0")) {
                    blocked.set(true);
                    answered.join();
                }
            };
            store.beforeWrite = () -> {
                if (blocked.get() && !answered.isDone()) {
                    throw new IllegalStateException("The store has timed out");
                }
            };
            return new Partitions.Stores(store, MemoryStores.state());
        };
        try (Partitions partitions = new Partitions(renewsOften, 2, 1, stores, new Partitions.Handler() {})) {
            PartitionWiring wiring = PartitionWiring.of(partitions);
            partitions.start();
            MemoryCluster.awaitHeld(partitions, 2);
            assertThat(wiring.failure()).isNull();
            try {
                frozen.set(true);
                await().untilAsserted(() -> assertThat(wiring.failure()).contains("The store has timed out"));
                assertThat(partitions.status().failure()).isNull();
            } finally {
                answered.complete(null);
            }
            await().until(() -> wiring.failure() == null);
        }
    }
}
