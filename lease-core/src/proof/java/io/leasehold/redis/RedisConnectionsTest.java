package io.leasehold.redis;

import static io.leasehold.store.LeaseRecords.claim;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.state.StateSession;
import io.leasehold.store.ConditionalLeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.io.Closeable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The leases in one Redis share their connections. */
@Tag("servers")
@Timeout(120)
class RedisConnectionsTest {
    private static final Duration CALL = Duration.ofHours(1);

    private final RedisServer server = new RedisServer();
    private RedisStores stores;

    @BeforeEach
    void start() {
        server.start();
        stores = server.stores(CALL);
    }

    @AfterEach
    void close() {
        stores.close();
        server.close();
    }

    /** Counts the connections, except the one that sends this query. */
    private long connections() {
        return server.command("CLIENT", "LIST").lines().count() - 1;
    }

    @Test
    void allLeasesAndStatesShareTwoConnections() throws Exception {
        List<AtomicInteger> notices = new ArrayList<>();
        List<Closeable> watches = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            ConditionalLeaseStore lease = stores.lease("lease-" + i);
            AtomicInteger told = new AtomicInteger();
            watches.add(lease.watch(told::incrementAndGet));
            notices.add(told);
            assertThat(lease.replace(lease.read(), claim("a", 1))).isEqualTo(WriteOutcome.CONFIRMED);
            stores.state("lease-" + i).open(1, "a", "lease").write(Map.of("orders", "17"));
        }
        await().until(() -> connections() == 2);
        await().untilAsserted(() -> assertThat(notices)
                .as("of the subscription and of the claim")
                .allSatisfy(told -> assertThat(told).hasValue(2)));
        for (Closeable watch : watches) {
            watch.close();
        }
        await().until(() -> server.command("CLIENT", "LIST", "TYPE", "pubsub").isBlank());
        await().until(() -> connections() == 2);
    }

    @Test
    void oneOfTwoWatchesOfALeaseGoesOnWithoutTheOther() throws Exception {
        ConditionalLeaseStore lease = stores.lease("orders");
        AtomicInteger notices = new AtomicInteger();
        AtomicInteger others = new AtomicInteger();
        Closeable other = lease.watch(others::incrementAndGet);
        await().until(() -> others.get() == 1);
        try (Closeable watch = lease.watch(notices::incrementAndGet)) {
            await().until(() -> notices.get() == 1);
            other.close();
            other.close();
            assertThat(lease.replace(lease.read(), claim("a", 1))).isEqualTo(WriteOutcome.CONFIRMED);
            await().until(() -> notices.get() == 2);
        }
    }

    @Test
    void droppingAConnectionFailsItsPendingCallAndLaterCallsWork() throws Exception {
        assertThat(stores.lease("orders").read().epoch()).isZero();
        server.pause();
        FutureTask<?> read = new FutureTask<>(stores.lease("bills")::read);
        Thread reader = new Thread(read);
        reader.start();
        await().until(() -> reader.getState() == Thread.State.TIMED_WAITING);
        stores.link().drop();
        assertThatThrownBy(read::get).hasCauseInstanceOf(LeaseStoreException.class);
        server.resume();
        assertThat(stores.lease("bills").read().epoch()).isZero();
    }

    @Test
    void aConnectionWithoutAnAnswerIsGivenUp() {
        try (RedisStores hurried = server.stores(Duration.ofMillis(300))) {
            var connection = await().ignoreExceptions()
                    .until(() -> hurried.link().connect().get(), Objects::nonNull);
            server.pause();
            assertThatThrownBy(hurried.lease("orders")::read).isInstanceOf(LeaseStoreException.class);
            await().until(() -> !connection.isOpen());
        }
    }

    @Test
    void aCommitSendsOnlyTheChangedEntries() {
        Map<String, String> entries = new HashMap<>();
        for (int i = 0; i < 100; i++) {
            entries.put("entry-" + i, "x".repeat(10_000));
        }
        StateSession session = stores.state("orders").open(1, "a", "lease");
        session.write(entries);
        entries.put("entry-7", "y".repeat(10_000));
        entries.remove("entry-8");
        long before = received();
        session.write(entries);
        assertThat(received() - before).isLessThan(35_000);
        assertThat(stores.state("orders").snapshot()).isEqualTo(entries);
    }

    private long received() {
        return server.command("INFO", "stats")
                .lines()
                .filter(line -> line.startsWith("total_net_input_bytes:"))
                .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(':') + 1)))
                .sum();
    }
}
