package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Gate;
import io.leasehold.HookedLeaseStore;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseCounts.RenewOutcome;
import io.leasehold.LeaseSettings;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.ManualTime;
import io.leasehold.file.FileStores;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Several leases in one process share their threads, and leave none behind. */
@Tag("full")
class SharedThreadsTest {

    @TempDir
    Path directory;

    /** Threads that other test classes have left in this JVM. */
    private static long foreign;

    @BeforeAll
    static void countForeignThreads() {
        // Idle workers end after three seconds.
        await().pollDelay(Duration.ofSeconds(threads() == 0 ? 0 : 4)).until(() -> true);
        foreign = threads();
    }

    private static long threads() {
        return Thread.getAllStackTraces().keySet().stream()
                        .filter(thread -> thread.getName().startsWith("lease-"))
                        .count()
                - foreign;
    }

    private static LeaseSettings settings(String name) {
        return LeaseSettings.builder(name)
                .ttl(Duration.ofDays(365))
                .renewInterval(Duration.ofSeconds(30))
                .build();
    }

    private static LeaderLease contender(String name, LeaseStore store) {
        return new LeaderLease(settings(name), store, null);
    }

    @Test
    void fiftyIdleLeasesShareAFewThreads() {
        List<LeaderLease> leases = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            leases.add(contender("lease " + i, MemoryStores.lease()));
        }
        leases.forEach(LeaderLease::start);
        await().until(() -> leases.stream().allMatch(LeaderLease::isHeld));
        await().until(() -> threads() <= 5);
        assertThat(leases).allMatch(LeaderLease::isHeld);
        leases.forEach(LeaderLease::close);
        await().until(() -> threads() <= 0);
    }

    private static long renewals(LeaderLease lease) {
        return Objects.requireNonNull(lease.counts().renewals().get(RenewOutcome.CONFIRMED));
    }

    @Test
    void aLeaseWhoseStoreHangsDisturbsNoOther() {
        ManualTime time = new ManualTime();
        LeaseSettings expiring = LeaseSettings.builder("hung").build();
        HookedLeaseStore hanging = new HookedLeaseStore(MemoryStores.lease());
        List<LeaderLease> others = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            others.add(time.lease(settings("lease " + i), MemoryStores.lease(), null));
        }
        try (LeaderLease hung = time.lease(expiring, hanging, null);
                Gate gate = new Gate()) {
            hung.start();
            others.forEach(LeaderLease::start);
            await().until(() -> hung.isHeld() && others.stream().allMatch(LeaderLease::isHeld));
            hanging.beforeWrite = gate::pass;
            time.advance(expiring.renewInterval());
            gate.awaitReached();
            time.advance(expiring.ttl());
            assertThat(hung.isHeld()).isFalse();
            Map<LeaderLease, Long> before =
                    others.stream().collect(Collectors.toMap(lease -> lease, SharedThreadsTest::renewals));
            time.advanceUntil(
                    expiring.ttl(),
                    () -> others.stream()
                            .allMatch(lease -> renewals(lease) > Objects.requireNonNull(before.get(lease)) + 2));
            assertThat(gate.isOpen()).isFalse();
            assertThat(others)
                    .allSatisfy(lease -> assertThat(lease.requireEpoch()).isEqualTo(1));
            others.forEach(LeaderLease::close);
            assertThat(others)
                    .allSatisfy(lease -> assertThat(lease.status().phase()).isEqualTo(Phase.CLOSED));
        }
    }

    @Test
    void openingLeadingAndClosingAgainAndAgainLeaksNeitherThreadsNorFileHandles() throws IOException {
        Path handles = Path.of("/proc/self/fd");
        cycle(10);
        long before = count(handles);
        cycle(100);
        await().until(() -> threads() <= 0);
        assumeThat(handles).as("Only Linux lists the open files in /proc").isDirectory();
        await().untilAsserted(() -> assertThat(count(handles)).isLessThanOrEqualTo(before + 5));
    }

    @Test
    void aThousandStartsAndClosesOfALeaseInMemoryLeaveNoWatchAndNoThread() {
        CountingStore store = new CountingStore();
        LeaderLease lease = contender("orders", store);
        for (int i = 1; i <= 1000; i++) {
            lease.start();
            await().pollInSameThread().pollInterval(Duration.ofMillis(1)).until(lease::isHeld);
            assertThat(lease.requireEpoch()).isEqualTo(i);
            lease.close();
        }
        assertThat(store.watches).hasValue(0);
        await().until(() -> threads() <= 0);
    }

    @Test
    void aThousandTermsOfTwoContendersLeaveNoThread() {
        CountingStore store = new CountingStore();
        try (LeaderLease first = contender("orders", store);
                LeaderLease second = contender("orders", store)) {
            first.start();
            second.start();
            for (int i = 1; i <= 1000; i++) {
                await().pollInSameThread()
                        .pollInterval(Duration.ofMillis(1))
                        .until(() -> first.isHeld() || second.isHeld());
                LeaderLease leader = first.isHeld() ? first : second;
                assertThat(leader.requireEpoch()).isEqualTo(i);
                leader.stepDown();
                await().pollInSameThread().pollInterval(Duration.ofMillis(1)).until(() -> !leader.isHeld());
            }
            assertThat(store.watches).hasValue(2);
            await().until(() -> threads() < 10);
        }
        assertThat(store.watches).hasValue(0);
        await().until(() -> threads() <= 0);
    }

    /** Counts the watches that are open. */
    private static final class CountingStore extends HookedLeaseStore {
        private final AtomicInteger watches = new AtomicInteger();

        CountingStore() {
            super(MemoryStores.lease());
        }

        @Override
        public Closeable watch(Runnable onChange) {
            Closeable watch = super.watch(onChange);
            watches.incrementAndGet();
            return () -> {
                watches.decrementAndGet();
                watch.close();
            };
        }
    }

    private void cycle(int times) {
        for (int i = 0; i < times; i++) {
            LeaseStore store = FileStores.lease(directory, "orders", FileStores.Options.DEFAULTS);
            StateStore states = FileStores.state(directory.resolve("state"), "orders", FileStores.Options.DEFAULTS);
            try (LeaderLease lease = new LeaderLease(settings("orders"), store, states)) {
                lease.start();
                await().pollInSameThread().pollInterval(Duration.ofMillis(2)).until(lease::isHeld);
                lease.state().commit("cycle", String.valueOf(i));
            }
        }
    }

    private static long count(Path handles) throws IOException {
        if (!Files.isDirectory(handles)) {
            return 0;
        }
        try (Stream<Path> open = Files.list(handles)) {
            return open.count();
        }
    }
}
