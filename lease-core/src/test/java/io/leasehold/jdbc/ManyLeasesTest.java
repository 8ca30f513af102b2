package io.leasehold.jdbc;

import static io.leasehold.store.LeaseRecords.claim;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseCounts.RenewOutcome;
import io.leasehold.LeaseSettings;
import io.leasehold.ManualTime;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.WriteOutcome;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The leases of one process share a connection without disturbing each other. */
@Tag("slow")
class ManyLeasesTest {
    private static final int LEASES = 100;
    private static final Duration LIMIT = Duration.ofSeconds(5);

    private final String name = TestDatabase.newName();
    private HikariDataSource pool;
    private JdbcStores stores;

    @BeforeEach
    void connect() {
        assertThat(TestDatabase.H2_MEMORY.pool().isRunning())
                .as("the tables are there")
                .isTrue();
        pool = TestDatabase.H2_MEMORY.newPool(config -> {
            config.setMaximumPoolSize(10);
        });
        stores = new JdbcStores(pool, TestDatabase.PATIENT);
    }

    @AfterEach
    void disconnect() {
        pool.close();
    }

    private int taken() {
        return pool.getHikariPoolMXBean().getActiveConnections();
    }

    @Test
    void aHundredLeasesAreHeldByOneConnection() throws SQLException {
        ManualTime time = new ManualTime();
        List<LeaseStore> opened = new ArrayList<>();
        List<LeaderLease> leases = new ArrayList<>();
        for (int i = 0; i < LEASES; i++) {
            LeaseStore store = stores.lease(name + i);
            LeaderLease lease = time.lease(
                    LeaseSettings.builder(name + i).ttl(Duration.ofHours(1)).build(), store, stores.state(name + i));
            opened.add(store);
            leases.add(lease);
            lease.start();
        }
        await().until(() -> leases.stream().allMatch(LeaderLease::isHeld));
        List<Connection> others = new ArrayList<>();
        await().ignoreExceptions().until(() -> others.add(pool.getConnection()) && others.size() == 9);
        assertThat(taken()).isEqualTo(pool.getMaximumPoolSize());
        for (long round : List.of(1L, 2L)) {
            time.advance(leases.get(0).settings().renewInterval());
            await().until(() -> leases.stream()
                    .allMatch(lease -> lease.counts().renewals().getOrDefault(RenewOutcome.CONFIRMED, 0L) == round));
        }
        assertThat(leases).allMatch(LeaderLease::isHeld);
        for (Connection connection : others) {
            connection.close();
        }
        leases.forEach(LeaderLease::close);
        opened.forEach(LeaseStore::close);
        await().until(() -> taken() == 0);
    }

    @Test
    void aConnectionIsKeptUntilTheLastLeaseIsClosed() throws Exception {
        LeaseStore first = stores.lease(name);
        LeaseStore second = stores.lease(name + "-2");
        assertThat(first.replace(first.read(), claim("a", 1))).isEqualTo(WriteOutcome.CONFIRMED);
        first.close();
        first.close();
        assertThat(first.read().epoch()).isOne();
        await().until(() -> taken() == 1);
        second.close();
        await().until(() -> taken() == 0);
        assertThat(second.read().epoch()).isZero();
        await().until(() -> taken() == 0);
    }

    @Test
    void aCallThatWaitsForALockHoldsUpNoOtherLease() throws Exception {
        StateSession session = stores.state(name).open(1, "a", "lease");
        try (LeaseStore other = stores.lease(name + "-2");
                Connection transaction = pool.getConnection()) {
            transaction.setAutoCommit(false);
            session.join(transaction, LIMIT, before -> Map.of("orders", "1"));
            Thread waiting = new Thread(() -> session.write(before -> before));
            waiting.start();
            await().until(() -> taken() >= 2);
            assertThat(other.read().epoch()).isZero();
            assertThat(waiting.isAlive()).isTrue();
            transaction.commit();
            waiting.join();
        }
    }

    /** H2 has no idle timeout, so the successor has to abort the transaction. */
    @Test
    void aLeaderThatIsFrozenBeforeItsCommitDoesNotKeepItsSuccessorOut() throws Exception {
        StateStore states = stores.state(name);
        StateSession frozen = states.open(1, "a", "lease");
        TestDatabase database = TestDatabase.H2_MEMORY;
        try (Connection transaction = DriverManager.getConnection(database.url(), database.user(), "")) {
            transaction.setAutoCommit(false);
            StateSession.Joined joined = frozen.join(transaction, LIMIT, before -> Map.of("orders", "1"));
            // Like an election, this repeats an attempt that has timed out.
            await().ignoreExceptions()
                    .untilAsserted(() ->
                            assertThat(states.open(2, "b", "lease").entries()).isEmpty());
            assertThatThrownBy(transaction::commit).isInstanceOf(SQLException.class);
            assertThatThrownBy(() -> joined.ended(false)).hasMessageContaining("was replaced");
        }
        assertThat(states.snapshot()).isEmpty();
    }
}
