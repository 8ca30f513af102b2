package io.leasehold.jdbc;

import static io.leasehold.store.LeaseRecords.claim;
import static io.leasehold.store.LeaseRecords.released;
import static io.leasehold.store.LeaseRecords.renewed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.Briefly;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.faults.FaultProxy;
import io.leasehold.file.LogCapture;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.WriteOutcome;
import java.io.Closeable;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

@Tag("servers")
@Timeout(value = 120, unit = TimeUnit.SECONDS)
class PostgresWatchTest {
    private static final Duration QUIET = Duration.ofMillis(300);

    private final String name = TestDatabase.newName();
    private final AtomicInteger notices = new AtomicInteger();
    private FaultProxy proxy;
    private HikariDataSource pool;
    private LeaseStore holder;
    private LeaseStore standby;

    @BeforeEach
    void connect() throws Exception {
        TestDatabase.POSTGRESQL.pool();
        proxy = new FaultProxy(PostgresServer.port());
        pool = TestDatabase.POSTGRESQL.newPool(config -> {
            config.setJdbcUrl(PostgresServer.url(proxy.port()));
            // A slow call would open a second connection, whose subscription counts as a notice.
            config.setMaximumPoolSize(1);
            config.setInitializationFailTimeout(-1);
        });
        holder = open(TestDatabase.POSTGRESQL.pool(), true);
        standby = open(pool, true);
    }

    private LeaseStore open(HikariDataSource dataSource, boolean withNotices) {
        return stores(dataSource, withNotices).lease(name);
    }

    private static JdbcStores stores(HikariDataSource dataSource, boolean withNotices) {
        return new JdbcStores(
                dataSource,
                new JdbcStores.Options("lease", "lease_state", TestDatabase.PATIENT.timeout(), withNotices));
    }

    @AfterEach
    void disconnect() throws Exception {
        holder.close();
        standby.close();
        pool.close();
        proxy.close();
    }

    private static LeaseRecord write(LeaseStore store, LeaseRecord record) throws Exception {
        assertThat(store.replace(store.read(), record)).isEqualTo(WriteOutcome.CONFIRMED);
        return record;
    }

    /**
     * Starts a watch, and waits for its first notification. It subscribes on the connection of the lease's first call.
     */
    private static Closeable listening(LeaseStore store, AtomicInteger count) throws Exception {
        Closeable watch = store.watch(count::incrementAndGet);
        await().until(() -> {
            store.read();
            return count.get() > 0;
        });
        return watch;
    }

    @Test
    void aWatchIsNotifiedOfClaimsAndReleasesButNotOfRenewals() throws Exception {
        try (Closeable own = listening(holder, new AtomicInteger());
                Closeable watch = listening(standby, notices)) {
            LeaseRecord claimed = write(holder, claim("a", 1));
            await().until(() -> notices.get() == 2);
            LeaseRecord kept = write(holder, renewed(claimed));
            Briefly.watch(QUIET, () -> assertThat(notices).hasValue(2));
            write(holder, released(kept));
            await().until(() -> notices.get() == 3);
        }
    }

    @Test
    void aRefusedWriteSendsNoNotification() throws Exception {
        try (Closeable own = listening(holder, new AtomicInteger());
                Closeable watch = listening(standby, notices)) {
            write(holder, claim("a", 5));
            await().until(() -> notices.get() == 2);
            assertThat(holder.replace(standby.read(), claim("b", 5))).isEqualTo(WriteOutcome.SUPERSEDED);
            Briefly.watch(QUIET, () -> assertThat(notices).hasValue(2));
        }
    }

    @Test
    void aWatchIsNotNotifiedOfAnotherLeasesClaim() throws Exception {
        LeaseStore other =
                new JdbcStores(TestDatabase.POSTGRESQL.pool(), TestDatabase.PATIENT).lease(TestDatabase.newName());
        try (other;
                Closeable others = listening(other, new AtomicInteger());
                Closeable watch = listening(standby, notices)) {
            write(other, claim("a", 1));
            Briefly.watch(QUIET, () -> assertThat(notices).hasValue(1));
        }
    }

    @Test
    void noticesComeAgainAfterAnOutage() throws Exception {
        try (Closeable own = listening(holder, new AtomicInteger());
                Closeable watch = listening(standby, notices)) {
            proxy.down();
            LeaseRecord claimed = write(holder, claim("a", 1));
            Briefly.watch(QUIET, () -> assertThat(notices).hasValue(1));
            proxy.up();
            await().ignoreExceptions().until(() -> standby.read().epoch() == 1);
            await().until(() -> notices.get() == 2);
            write(holder, released(claimed));
            await().until(() -> notices.get() == 3);
        }
    }

    @Test
    void aWatchTakesNoConnectionAndListensOnceTheLeaseHasOne() throws Exception {
        try (Closeable watch = standby.watch(notices::incrementAndGet)) {
            Briefly.watch(QUIET, () -> {
                assertThat(notices).hasValue(0);
                assertThat(pool.getHikariPoolMXBean().getTotalConnections()).isZero();
            });
            assertThat(standby.read().epoch()).isZero();
            await().until(() -> notices.get() == 1);
            assertThat(pool.getHikariPoolMXBean().getTotalConnections()).isOne();
        }
    }

    @Test
    void aConnectionThatIsGivenBackListensToNothing() throws Exception {
        listening(standby, notices).close();
        standby.close();
        assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isZero();
        try (var connection = pool.getConnection();
                var result = connection.createStatement().executeQuery("select pg_listening_channels()")) {
            assertThat(result.next()).isFalse();
        }
    }

    @Test
    void theNextUserOfAConnectionGetsOnlyItsOwnNotifications() throws Exception {
        try (Session session = new Session(pool.getConnection(), TestDatabase.PATIENT, "hand_overs")) {
            session.execute("notify hand_overs");
        }
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("listen prices; notify prices");

            assertThat(connection.unwrap(PGConnection.class).getNotifications())
                    .extracting(PGNotification::getName)
                    .containsExactly("prices");
        }
    }

    @Test
    void aSessionThatOpensWithAChannelListensAndOverridesUnsafeSettingsUntilItIsClosed() throws Exception {
        String settings = "select array(select pg_listening_channels())::text || current_setting('synchronous_commit')";
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute("set synchronous_commit = off");
        }
        try (Session session = new Session(pool.getConnection(), TestDatabase.PATIENT, "orders")) {
            assertThat(session.listens()).isTrue();
            assertThat(session.value(settings)).isEqualTo("{orders}on");
        }
        try (Connection connection = pool.getConnection();
                Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery(settings)) {
            assertThat(result.next()).isTrue();
            assertThat(result.getString(1)).isEqualTo("{}off");
        }
    }

    @Test
    void aWatchStaysSilentIfNotificationsAreOffOrTheDatabaseIsNotPostgres() throws Exception {
        try (LeaseStore quiet = open(pool, false);
                LeaseStore other = open(TestDatabase.H2_MEMORY.pool(), true);
                Closeable first = quiet.watch(notices::incrementAndGet);
                Closeable second = other.watch(notices::incrementAndGet)) {
            assertThat(quiet.read().epoch()).isZero();
            assertThat(other.read().epoch()).isZero();
            Briefly.watch(Duration.ofMillis(1500), () -> assertThat(notices).hasValue(0));
        }
    }

    @Test
    void watchesShareOneConnectionAndAreNotifiedOnlyOfTheirOwnLease() throws Exception {
        JdbcStores stores = stores(pool, true);
        AtomicInteger others = new AtomicInteger();
        try (LeaseStore same = stores.lease(name);
                LeaseStore other = stores.lease(name + "-2");
                Closeable own = listening(holder, new AtomicInteger());
                Closeable watch = same.watch(notices::incrementAndGet);
                Closeable second = listening(other, others)) {
            await().until(() -> notices.get() == 1);
            write(holder, claim("a", 1));
            await().until(() -> notices.get() == 2);
            assertThat(others).hasValue(1);
            assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isOne();
        }
    }

    @Test
    void aHandOverIsNoticedAtOnce() throws Exception {
        LeaseSettings settings =
                LeaseSettings.builder(name).ttl(Duration.ofHours(1)).build();
        // The holder sends notifications only if it has subscribed. A standby that subscribes late polls once more.
        try (Closeable own = listening(holder, new AtomicInteger());
                LeaderLease first = new LeaderLease(settings, holder, null);
                LeaderLease second = new LeaderLease(settings, standby, null)) {
            first.start();
            await().until(first::isHeld);
            second.start();
            await().until(() -> second.status().currentHolder() != null);
            first.close();
            await().until(second::isHeld);
        }
    }

    @Test
    void anOrdinaryShutdownWarnsOfNothing() throws Exception {
        LeaseSettings settings = LeaseSettings.builder(name).build();
        for (int round = 0; round < 5; round++) {
            HikariDataSource own = TestDatabase.POSTGRESQL.newPool(config -> config.setMaximumPoolSize(4));
            JdbcStores stores = stores(own, true);
            try (own;
                    LogCapture log = new LogCapture();
                    LeaseStore store = stores.lease(name);
                    LeaderLease lease = new LeaderLease(settings, store, stores.state(name))) {
                lease.start();
                await().until(lease::isHeld);
                lease.close();
                store.close();
                own.close();
                assertThat(log.warnings()).isEmpty();
            }
        }
    }
}
