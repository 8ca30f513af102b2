package io.leasehold.jdbc;

import static io.leasehold.SteppedLeases.RENEW;
import static io.leasehold.SteppedLeases.TTL;
import static io.leasehold.store.LeaseRecords.claim;
import static io.leasehold.store.LeaseRecords.renewed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseCounts.RenewOutcome;
import io.leasehold.SteppedLeases;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The stores' reactions to a database's errors, lost data and settings. */
@Tag("servers")
class DatabaseFailuresTest {
    private final String name = TestDatabase.newName();
    private final String suffix = name.substring(5).replace('-', '_');
    private final JdbcStores.Options ownTables =
            new JdbcStores.Options("l" + suffix, "s" + suffix, TestDatabase.PATIENT.timeout(), true);

    @RegisterExtension
    final SteppedLeases time = new SteppedLeases();

    private LeaseStore open(TestDatabase database) {
        return new JdbcStores(database.pool(), TestDatabase.PATIENT).lease(name);
    }

    private static LeaseRecord write(LeaseStore store, LeaseRecord record) throws LeaseStoreException {
        assertThat(store.replace(store.read(), record)).isEqualTo(WriteOutcome.CONFIRMED);
        return record;
    }

    @ParameterizedTest
    @ValueSource(strings = {"40001", "40P01"})
    void aStatementThatLostAgainstAnotherIsTriedAgainAtOnce(String state) throws Exception {
        FailingStatements failing = new FailingStatements(TestDatabase.H2_MEMORY.pool());
        try (LeaseStore store = new JdbcStores(failing.dataSource(), TestDatabase.PATIENT).lease(name)) {
            failing.failNext(state, 0, 2);
            LeaderLease lease = time.start(store, null);
            assertThat(lease.isHeld()).isTrue();
            assertThat(failing.left()).isZero();
            failing.failNext(state, 0, 3);
            time.pass(RENEW);
            assertThat(failing.left()).isZero();
            failing.failNext(state, 0, 2);
            lease.close();
            assertThat(failing.left()).isZero();
            assertThat(lease.counts().renewals()).containsEntry(RenewOutcome.FAILED, 0L);
            assertThat(store.read().record())
                    .isNotNull()
                    .extracting(LeaseRecord::released)
                    .isEqualTo(true);
            assertThat(store.read().epoch()).isOne();
        }
    }

    @Test
    void aStatementThatLosesAgainAndAgainIsNotTriedForEver() throws Exception {
        FailingStatements failing = new FailingStatements(TestDatabase.H2_MEMORY.pool());
        try (LeaseStore store = new JdbcStores(failing.dataSource(), TestDatabase.PATIENT).lease(name)) {
            LeaseSnapshot free = store.read();
            failing.failNext("40001", 0, 9);
            assertThatThrownBy(() -> store.replace(free, claim("a", 1))).isInstanceOf(LeaseStoreException.class);
            assertThat(failing.left()).isEqualTo(5);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL_8"})
    void aClaimOnAReadOnlyDatabaseFailsWithAnExplanation(TestDatabase database) throws Exception {
        String readOnly = database == TestDatabase.POSTGRESQL
                ? "set default_transaction_read_only = on"
                : "set session transaction read only";
        try (HikariDataSource replica = database.newPool(config -> config.setConnectionInitSql(readOnly));
                LeaseStore store = new JdbcStores(replica, TestDatabase.PATIENT).lease(name)) {
            LeaseSnapshot free = store.read();
            assertThatThrownBy(() -> store.replace(free, claim("a", 1)))
                    .isInstanceOf(LeaseStoreException.class)
                    .hasMessageContaining("The database rejects writes")
                    .hasMessageContaining("doesn't mean that the lease is free");
        }
    }

    @Test
    void aHolderStopsByItsDeadlineWhileTheDatabaseIsReadOnlyAndLeadsAgainAfterwards() throws Exception {
        TestDatabase database = TestDatabase.POSTGRESQL;
        try (LeaseStore store = open(database)) {
            LeaderLease lease = time.start(store, new JdbcStores(database.pool(), TestDatabase.PATIENT).state(name));
            long epoch = lease.requireEpoch();
            database.execute("alter system set default_transaction_read_only = on", "select pg_reload_conf()");
            try {
                time.passUntil(() -> lease.status().lastFailure() != null);
                time.pass(TTL.minus(RENEW));
                assertThat(lease.isHeld()).isFalse();
                time.assertDuring(TTL.multipliedBy(2), () -> !lease.isHeld());
                assertThat(lease.status().lastFailure() + lease.status().stateFailure())
                        .contains("The database rejects writes");
            } finally {
                database.execute(
                        "set default_transaction_read_only = off",
                        "alter system reset default_transaction_read_only",
                        "select pg_reload_conf()",
                        "reset default_transaction_read_only");
            }
            time.passUntil(lease::isHeld);
            assertThat(lease.requireEpoch()).isGreaterThan(epoch);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL_8", "H2_MEMORY"})
    void aTableThatIsCreatedLateIsNamedUntilThenAndUsedFromThen(TestDatabase database) throws Exception {
        try (LeaseStore store = new JdbcStores(database.pool(), ownTables).lease(name)) {
            StateStore states = new JdbcStores(database.pool(), ownTables).state(name);
            assertThatThrownBy(store::read)
                    .hasMessageContaining("There is no table l" + suffix)
                    .hasMessageNotContainingAny("?", "Position:", "SQL statement")
                    .hasMessageContaining("schema-<database>.sql");
            assertThatThrownBy(store::check).isInstanceOf(LeaseConfigurationException.class);
            assertThatThrownBy(states::check).isInstanceOf(LeaseConfigurationException.class);
            database.execute(database.statements(ownTables.leaseTable(), ownTables.stateTable()));
            store.check();
            states.check();
            write(store, claim("a", 1));
            states.open(1, "a", store.location()).write(Map.of("orders", "17"));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"42P01", "42703", "42501"})
    void anErrorThatFailsTheStartDoesNotMentionARestart(String state) {
        assertThatThrownBy(() -> Remedies.forStates("lease_state")
                        .requireSuitable(new SQLException("refused", state), "the state"))
                .isInstanceOf(LeaseConfigurationException.class)
                .message()
                .doesNotContain("restart");
    }

    @ParameterizedTest
    @CsvSource({
        "42P01, There is no table lease_state, For a new lease",
        "42703, The table lease_state doesn't have, If the table belongs",
        "42501, The database user lacks, Grant the user"
    })
    void aStartupFailureSeparatesTheProblemFromTheAction(String state, String problem, String action) {
        assertThatThrownBy(() -> Remedies.forStates("lease_state")
                        .requireSuitable(new SQLException("refused", state), "the state"))
                .isInstanceOfSatisfying(LeaseConfigurationException.class, refusal -> {
                    assertThat(refusal.problem()).startsWith(problem).contains("refused");
                    assertThat(refusal.action()).startsWith(action);
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL_8"})
    @Tag("full")
    void aPermissionThatIsMissingIsNamed(TestDatabase database) throws Exception {
        String user = "u" + suffix.substring(0, 12);
        boolean postgres = database == TestDatabase.POSTGRESQL;
        database.execute(
                postgres ? "create role " + user + " login" : "create user " + user,
                "grant select on lease to " + user);
        try (HikariDataSource pool = database.newPool(config -> config.setUsername(user));
                LeaseStore store = new JdbcStores(pool, TestDatabase.PATIENT).lease(name)) {
            assertThatThrownBy(store::check)
                    .isInstanceOf(LeaseConfigurationException.class)
                    .hasMessageContaining("lacks a permission on table lease");
            assertThatThrownBy(() -> store.replace(store.read(), claim("a", 1)))
                    .hasMessageContaining("Grant the user select, insert and update");
        }
    }

    /** The state's store doesn't quote the driver, which may show a value. */
    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB"})
    void anUnknownUserAndAnUnknownDatabaseAreNamed(TestDatabase database) {
        assertThatThrownBy(() -> check(database.url(), "nobody")).hasMessageContaining("refuses the login");
        assertThatThrownBy(() -> check(database.url() + "_missing", database.user()))
                .hasMessageContaining("no such database");
    }

    private void check(String url, String user) {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(url);
            pool.setUsername(user);
            new JdbcStores(pool, TestDatabase.PATIENT).state(name).check();
        }
    }

    @Test
    void aColumnThatHoldsNoNumberIsReportedAndLeftAlone() throws Exception {
        TestDatabase database = TestDatabase.H2_MEMORY;
        database.execute(
                database.statements(ownTables.leaseTable(), ownTables.stateTable())[0].replace("bigint", "varchar(20)"),
                "insert into " + ownTables.leaseTable()
                        + " (name, epoch, sequence, holder, claim, ttl, expires_at, released, state, process, terms) values ('"
                        + name
                        + "', '1.0', '0', 'a', 'b', 'PT30S', '2026-01-01T00:00:00Z', 'false', '', '', '')");
        try (LeaseStore store = new JdbcStores(database.pool(), ownTables).lease(name)) {
            assertThatThrownBy(store::read)
                    .isInstanceOf(LeaseStoreException.class)
                    .hasMessageContaining("doesn't have the columns that Leasehold needs")
                    .hasStackTraceContaining("epoch");
        }
    }

    @Test
    void aRowThatIsDeletedUnderItsHolderIsWrittenAgainAndItsEpochIsNotRepeated() throws Exception {
        TestDatabase database = TestDatabase.H2_MEMORY;

        StateStore states = new JdbcStores(database.pool(), TestDatabase.PATIENT).state(name);
        try (LeaseStore store = open(database)) {
            try (LeaderLease lease = time.start(store, states)) {
                await().until(lease::isHeld);
                long epoch = lease.requireEpoch();
                database.execute("delete from lease where name = '" + name + "'");
                time.assertDuring(TTL, () -> store.read().epoch() == epoch);
                assertThat(lease.requireEpoch()).isEqualTo(epoch);
            }
            database.execute("delete from lease where name = '" + name + "'");
            try (LeaderLease next = time.start(store, states)) {
                time.passUntil(next::isHeld);
                assertThat(next.requireEpoch()).isEqualTo(2);
            }
        }
    }

    @Test
    void aLeaseThatWasMovedIsLedOnceTheStateNamesIt() throws Exception {
        TestDatabase database = TestDatabase.H2_MEMORY;

        StateStore states = new JdbcStores(database.pool(), TestDatabase.PATIENT).state(name);
        try (LeaderLease former = time.start(MemoryStores.lease(), states)) {
            await().until(former::isHeld);
            former.state().commit("orders", "17");
        }
        try (LeaseStore store = open(database)) {
            try (LeaderLease refused = time.start(store, states)) {
                await().until(() -> refused.status().lastFailure() != null);
                assertThat(refused.status().lastFailure())
                        .contains("its id is " + store.location(), "into the state as the lease's id");
                assertThat(refused.isHeld()).isFalse();
            }
            database.execute(
                    "update lease_state set lease_id = '" + store.location() + "' where name = '" + name + "'");
            try (LeaderLease next = time.start(store, states)) {
                time.passUntil(next::isHeld);
                assertThat(next.requireEpoch()).isEqualTo(2);
                assertThat(next.state().get("orders")).contains("17");
            }
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL_8", "H2_MEMORY"})
    void namesThatDifferInCaseAccentsOrBlanksAreDifferentLeases(TestDatabase database) throws Exception {
        for (String other : List.of(name + "a", name + "A", name + "\u00e1", name + "a\u0301", name + "a ")) {
            try (LeaseStore store = new JdbcStores(database.pool(), TestDatabase.PATIENT).lease(other)) {
                write(store, claim(other, 1));
                new JdbcStores(database.pool(), TestDatabase.PATIENT)
                        .state(other)
                        .open(1, other, store.location());
            }
        }
    }

    @Test
    void aCollationThatTakesTwoNamesForOneIsRefused() throws Exception {
        TestDatabase database = TestDatabase.MARIADB;
        String[] tables = database.statements(ownTables.leaseTable(), ownTables.stateTable());
        for (String table : tables) {
            database.execute(table.replace("utf8mb4_nopad_bin", "utf8mb4_general_ci"));
        }
        try (LeaseStore lower = new JdbcStores(database.pool(), ownTables).lease("orders");
                LeaseStore upper = new JdbcStores(database.pool(), ownTables).lease("Orders")) {
            write(lower, claim("a", 1));
            assertThatThrownBy(upper::read)
                    .hasMessageContaining("treats the names 'orders' and 'Orders' as equal")
                    .hasMessageContaining("collation");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL_8", "H2_MEMORY"})
    void aRecordReadsBackEqualInAnotherTimeZone(TestDatabase database) throws Exception {
        TimeZone before = TimeZone.getDefault();
        String zone = database == TestDatabase.MARIADB || database == TestDatabase.MYSQL_8
                ? "set time_zone = '-09:00'"
                : "set time zone '-9'";
        try (HikariDataSource pool = database.newPool(config -> config.setConnectionInitSql(zone));
                LeaseStore here = new JdbcStores(pool, TestDatabase.PATIENT).lease(name);
                LeaseStore there = open(database)) {
            TimeZone.setDefault(TimeZone.getTimeZone("Europe/Berlin"));
            LeaseRecord record = claim("a", 1).renewed(0, TTL, java.time.Instant.parse("2026-10-25T01:30:00.123456Z"));
            write(here, record);
            TimeZone.setDefault(TimeZone.getTimeZone("UTC"));
            assertThat(there.read().record()).isEqualTo(record);
            assertThat(there.read().unchangedFrom(here.read())).isTrue();
        } finally {
            TimeZone.setDefault(before);
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void anInterruptedCallFailsAndKeepsTheInterruptFlagAndLaterCallsWork(TestDatabase database) throws Exception {
        try (LeaseStore store = open(database)) {
            LeaseRecord claimed = write(store, claim("a", 1));
            LeaseSnapshot own = store.read();
            Thread.currentThread().interrupt();
            try {
                assertThatThrownBy(() -> store.replace(own, renewed(claimed))).isInstanceOf(LeaseStoreException.class);
            } finally {
                assertThat(Thread.interrupted()).isTrue();
            }
            assertThat(store.read()).isEqualTo(own);
            write(store, renewed(claimed));
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL_8", "H2_MEMORY"})
    void theErrorForAnOversizedStateOmitsItsEntries(TestDatabase database) throws Exception {
        for (String table : database.statements(ownTables.leaseTable(), ownTables.stateTable())) {
            database.execute(table.replaceAll("entries [a-z ]+ not null", "entries varchar(20) not null"));
        }
        StateSession session =
                new JdbcStores(database.pool(), ownTables).state(name).open(1, "a", "lease-1");
        assertThatThrownBy(() -> session.write(Map.of("secret", "secret".repeat(10))))
                .isInstanceOf(StateStoreException.class)
                .satisfies(e -> assertThat(e).hasNoCause())
                .hasMessageNotContaining("secret");
    }
}
