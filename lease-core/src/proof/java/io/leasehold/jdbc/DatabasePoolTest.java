package io.leasehold.jdbc;

import static io.leasehold.SteppedLeases.RENEW;
import static io.leasehold.SteppedLeases.TTL;
import static io.leasehold.store.LeaseRecords.claim;
import static io.leasehold.store.LeaseRecords.renewed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseCounts.RenewOutcome;
import io.leasehold.LeaseSettings;
import io.leasehold.SteppedLeases;
import io.leasehold.file.LogCapture;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** How the stores borrow and return the connections of the application's pool. */
@Tag("servers")
class DatabasePoolTest {

    private final String name = TestDatabase.newName();

    @RegisterExtension
    final SteppedLeases time = new SteppedLeases();

    private static LeaseRecord write(LeaseStore store, LeaseRecord record) throws LeaseStoreException {
        assertThat(store.replace(store.read(), record)).isEqualTo(WriteOutcome.CONFIRMED);
        return record;
    }

    @Test
    void aPoolThatTheApplicationUsedUpDoesNotKeepTheLeaseFromBeingRenewed() throws Exception {
        assertThat(TestDatabase.H2_MEMORY.pool().isRunning())
                .as("the tables are there")
                .isTrue();
        try (HikariDataSource pool = TestDatabase.H2_MEMORY.newPool(config -> config.setMaximumPoolSize(3));
                LeaseStore store = new JdbcStores(pool, TestDatabase.PATIENT).lease(name)) {
            LeaseRecord claimed = write(store, claim("a", 1));
            List<Connection> taken = new ArrayList<>(List.of(pool.getConnection(), pool.getConnection()));
            assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isEqualTo(3);
            write(store, renewed(claimed));
            store.close();
            taken.add(pool.getConnection());
            for (Connection connection : taken) {
                connection.close();
            }
        }
    }

    @Test
    void aPoolThatIsUsedUpIsNamed() throws Exception {
        assertThat(TestDatabase.H2_MEMORY.pool().isRunning())
                .as("the tables are there")
                .isTrue();
        try (HikariDataSource pool = TestDatabase.H2_MEMORY.newPool(config -> {
                    config.setMaximumPoolSize(1);
                    config.setConnectionTimeout(250);
                    config.setPoolName("small");
                });
                Connection unused = await().ignoreExceptions().until(() -> pool.getConnection(), Objects::nonNull)) {
            StateStore states = new JdbcStores(pool, TestDatabase.PATIENT).state(name);
            assertThatThrownBy(states::head)
                    .isInstanceOf(StateStoreException.class)
                    .hasMessageContaining("small - Connection is not available");
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void aConnectionIsGivenBackWithTheTimeOutOfStatementsThatItHad(TestDatabase database) throws Exception {
        assertThat(database.pool().isRunning()).as("the tables are there").isTrue();
        try (HikariDataSource pool = database.newPool(config -> config.setMaximumPoolSize(1))) {
            new JdbcStores(pool, TestDatabase.PATIENT).state(name).head();
            try (LeaseStore store = new JdbcStores(pool, TestDatabase.PATIENT).lease(name)) {
                assertThat(store.read().epoch()).isZero();
            }
            try (Connection connection = pool.getConnection();
                    Statement statement = connection.createStatement()) {
                assertThat(statement.getQueryTimeout()).isZero();
            }
        }
    }

    @Test
    void aConnectionThatTheServerEndedIsReplaced() throws Exception {
        TestDatabase database = TestDatabase.POSTGRESQL;
        assertThat(database.pool().isRunning()).as("the tables are there").isTrue();
        try (HikariDataSource pool = database.newPool(config -> {
                    config.addDataSourceProperty("ApplicationName", name);
                    config.setMaximumPoolSize(1);
                });
                LeaseStore store = new JdbcStores(pool, TestDatabase.PATIENT).lease(name)) {
            LeaseRecord claimed = write(store, claim("a", 1));
            database.execute("select pg_terminate_backend(pid, 60000) from pg_stat_activity where application_name = '"
                    + name + "'");
            assertThatThrownBy(store::read).isInstanceOf(LeaseStoreException.class);
            write(store, renewed(claimed));
        }
    }

    @Test
    void aPoolThatIsPatientHoldsUpNoCallAndLosesNoConnection() throws Exception {
        JdbcStores.Options options = new JdbcStores.Options("lease", "lease_state", Duration.ofMillis(200), true);
        assertThat(TestDatabase.H2_MEMORY.pool().isRunning())
                .as("the tables are there")
                .isTrue();
        try (HikariDataSource pool = TestDatabase.H2_MEMORY.newPool(config -> {
                    config.setMaximumPoolSize(2);
                    config.setConnectionTimeout(Duration.ofMinutes(1).toMillis());
                });
                LeaseStore store = new JdbcStores(pool, options).lease(name)) {
            StateStore states = new JdbcStores(pool, options).state(name);
            try (Connection one = pool.getConnection();
                    Connection other = pool.getConnection()) {
                assertThat(one).isNotSameAs(other);
                assertThatThrownBy(store::read)
                        .isInstanceOf(LeaseStoreException.class)
                        .hasMessageContaining("The pool provided no connection within 0.4 s");
                assertThatThrownBy(states::head).isInstanceOf(StateStoreException.class);
            }
            HikariPoolMXBean taken = pool.getHikariPoolMXBean();
            await().until(() -> taken.getThreadsAwaitingConnection() == 0);
            await().ignoreExceptions().until(() -> store.read().epoch() == 0);
            store.close();
            await().until(() -> taken.getActiveConnections() == 0);
        }
    }

    @Test
    void aPoolThatHangsForEverTakesNoMoreThanAFewThreads() throws Exception {
        JdbcStores.Options options = new JdbcStores.Options("lease", "lease_state", Duration.ofMillis(500), true);
        AtomicInteger waiting = new AtomicInteger();
        CountDownLatch over = new CountDownLatch(1);
        DataSource hangs = (DataSource) Proxy.newProxyInstance(
                DataSource.class.getClassLoader(), new Class<?>[] {DataSource.class}, (proxy, method, arguments) -> {
                    waiting.incrementAndGet();
                    over.await();
                    waiting.decrementAndGet();
                    throw new SQLException("the pool was closed");
                });
        try (LeaseStore store = new JdbcStores(hangs, options).lease(name)) {
            assertThatThrownBy(store::read).isInstanceOf(LeaseStoreException.class);
            await().until(() -> waiting.get() >= 4);
            assertThatThrownBy(store::read).hasMessageContaining("The pool provided no connection");
            assertThat(waiting).hasValue(4);
            over.countDown();
            await().untilAsserted(() -> assertThatThrownBy(store::read).hasMessageContaining("the pool was closed"));
            await().until(() -> waiting.get() == 0);
        }
    }

    @ParameterizedTest
    @CsvSource({"POSTGRESQL,1", "MARIADB,1", "H2_MEMORY,1", "POSTGRESQL,2"})
    void aLeaseAndItsStateNeedOneConnectionWithSharedStoresAndTwoOtherwise(TestDatabase database, int size) {
        assertThat(database.pool().isRunning()).as("the tables are there").isTrue();
        LeaseSettings settings = LeaseSettings.builder(name)
                .ttl(TTL)
                .renewInterval(Duration.ofMillis(50))
                .build();
        HikariDataSource pool = database.newPool(config -> config.setMaximumPoolSize(size));
        JdbcStores shared = new JdbcStores(pool, TestDatabase.PATIENT);
        JdbcStores ofState = size == 1 ? shared : new JdbcStores(pool, TestDatabase.PATIENT);
        try (pool;
                LeaseStore store = shared.lease(name);
                LeaderLease lease = new LeaderLease(settings, store, ofState.state(name))) {
            lease.start();
            await().until(lease::isHeld);
            AtomicInteger commits = new AtomicInteger();
            await().pollInterval(Duration.ofMillis(1)).until(() -> {
                lease.state().commit("orders", Integer.toString(commits.incrementAndGet()));
                return lease.counts().renewals().getOrDefault(RenewOutcome.CONFIRMED, 0L) > 2;
            });
            assertThat(lease.counts().renewals())
                    .containsEntry(RenewOutcome.FAILED, 0L)
                    .containsEntry(RenewOutcome.UNVERIFIED, 0L);
        }
    }

    /** An idle leader only reads its state and renews, once in each renew interval. */
    @ParameterizedTest
    @CsvSource({"POSTGRESQL,1", "POSTGRESQL,10", "POSTGRESQL,100", "MARIADB,100"})
    void allLeasesOfAProcessShareOneConnection(TestDatabase database, int leases) throws Exception {
        assertThat(database.pool().isRunning()).as("the tables are there").isTrue();
        try (HikariDataSource pool = database.newPool(config -> config.setMaximumPoolSize(10))) {
            FailingStatements counted = new FailingStatements(pool);
            JdbcStores stores = new JdbcStores(counted.dataSource(), TestDatabase.PATIENT);
            List<LeaseStore> opened = new ArrayList<>();
            List<LeaderLease> all = new ArrayList<>();
            for (int i = 0; i < leases; i++) {
                LeaseSettings settings = SteppedLeases.settings(name + i).build();
                opened.add(stores.lease(name + i));
                all.add(time.lease(settings, opened.get(i), stores.state(name + i)));
                time.start(all.get(i));
            }
            await().until(() -> all.stream().allMatch(LeaderLease::isHeld));
            HikariPoolMXBean taken = pool.getHikariPoolMXBean();
            await().until(() -> taken.getActiveConnections() == 1);
            time.settle();
            int before = counted.executed();
            for (int half = 0; half < 4; half++) {
                time.pass(RENEW.dividedBy(2));
            }
            int statements = counted.executed() - before;
            await().until(() -> taken.getActiveConnections() == 1);
            assertThat(statements).isEqualTo(leases * 2 * 2);
            assertThat(all).allMatch(LeaderLease::isHeld);
            all.forEach(LeaderLease::close);
            opened.forEach(LeaseStore::close);
            await().until(() -> taken.getActiveConnections() == 0);
        }
    }

    /** A trigger records the setting that is in effect during the write. */
    @ParameterizedTest
    @CsvSource({"off,on", "on,on", "local,local", "remote_apply,remote_apply"})
    void aWriteToPostgresqlIsAcknowledgedOnlyWhenItIsOnDisk(String applications, String ours) throws Exception {
        TestDatabase database = TestDatabase.POSTGRESQL;
        String suffix = name.substring(5).replace('-', '_');
        JdbcStores.Options options =
                new JdbcStores.Options("l" + suffix, "s" + suffix, TestDatabase.PATIENT.timeout(), true);
        database.execute(database.statements(options.leaseTable(), options.stateTable()));
        database.execute(
                "create table seen_" + suffix + " (setting text)",
                "create function see_" + suffix + "() returns trigger language plpgsql as $$ begin insert into seen_"
                        + suffix + " values (current_setting('synchronous_commit')); return new; end $$",
                "create trigger see before insert on l" + suffix + " for each row execute function see_" + suffix
                        + "()",
                "create trigger see before insert on s" + suffix + " for each row execute function see_" + suffix
                        + "()");
        try (HikariDataSource pool = database.newPool(config -> {
            config.setMaximumPoolSize(1);
            config.setConnectionInitSql("set synchronous_commit = " + applications);
        })) {
            try (LeaseStore store = new JdbcStores(pool, options).lease(name)) {
                write(store, claim("a", 1));
            }
            new JdbcStores(pool, options).state(name).open(1, "a", "lease");
            try (Connection connection = pool.getConnection();
                    Statement statement = connection.createStatement()) {
                assertThat(texts(statement, "select setting from seen_" + suffix))
                        .containsExactly(ours, ours);
                assertThat(texts(statement, "show synchronous_commit")).containsExactly(applications);
            }
        }
    }

    private static List<String> texts(Statement statement, String sql) throws SQLException {
        List<String> texts = new ArrayList<>();
        try (ResultSet result = statement.executeQuery(sql)) {
            while (result.next()) {
                texts.add(result.getString(1));
            }
        }
        return texts;
    }

    @Test
    void aDatabaseThatMayLoseCommitsIsNamedOnce() throws Exception {
        requireWarning(TestDatabase.MARIADB, "innodb_flush_log_at_trx_commit is 0. Set it to 1");
        requireWarning(TestDatabase.POSTGRESQL, "fsync is off. Set it to on");
    }

    private void requireWarning(TestDatabase database, String warning) throws Exception {
        JdbcStores stores = new JdbcStores(database.pool(), TestDatabase.PATIENT);
        try (LogCapture log = new LogCapture();
                LeaseStore store = stores.lease(name)) {
            store.check();
            stores.state(name).check();
            assertThat(log.warnings()).singleElement().asString().contains(warning);
        }
    }
}
