package io.leasehold.jdbc;

import static java.sql.Connection.TRANSACTION_READ_COMMITTED;
import static java.sql.Connection.TRANSACTION_REPEATABLE_READ;
import static java.sql.Connection.TRANSACTION_SERIALIZABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** At repeatable read and serializable, a fence fails only after a takeover. */
@Tag("servers")
class SnapshotIsolationTest {
    private static final TestDatabase POSTGRES = TestDatabase.POSTGRESQL;
    private static final Duration LIMIT = Duration.ofHours(1);

    private final String table = TestDatabase.newName().substring(0, 13).replace('-', '_');
    /** The least that a successor of any release does: no advisory lock, and no {@code for update}. */
    private final String plainTakeover = "update " + table + " set epoch = epoch + 1, holder = 'old release'";

    private @Nullable JdbcStores stores;

    private StateStore create(TestDatabase database) throws SQLException {
        database.execute(database.statements(table + "_leases", table));
        stores = new JdbcStores(
                database.pool(), new JdbcStores.Options("lease", table, TestDatabase.PATIENT.timeout(), false));
        return stores.state("orders");
    }

    private Connection withSnapshot(TestDatabase database, int isolation) throws SQLException {
        Connection transaction = database.begin();
        transaction.setTransactionIsolation(isolation);
        execute(transaction, "select * from " + table + "_leases");
        return transaction;
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private void dropIndex() throws SQLException {
        POSTGRES.execute("alter table " + table + " drop constraint " + table + "_name_epoch_key");
    }

    /** Commits in each way that a leader has. The second transaction has to lock the row, because it expects an old state. */
    private static void commitInEveryWay(TestDatabase database, StateSession leader) throws SQLException {
        leader.write(Map.of("orders", "1"));
        try (Connection first = database.begin();
                Connection second = database.begin()) {
            StateSession.Joined earlier = leader.join(first, LIMIT, before -> Map.of("orders", "2"));
            first.commit();
            StateSession.Joined later = leader.join(second, LIMIT, before -> Map.of("orders", "3"));
            second.commit();
            assertThat(List.of(earlier.ended(true), later.ended(true))).containsOnly(true);
        }
    }

    private void assertFencePasses(TestDatabase database, StateSession leader, int isolation) throws SQLException {
        try (Connection transaction = withSnapshot(database, isolation)) {
            commitInEveryWay(database, leader);

            StateSession.Joined fence = leader.join(transaction, LIMIT, null);
            transaction.commit();

            assertThat(fence.ended(true)).isTrue();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL_8"})
    void theLeadersOwnCommitsFailNoFence(TestDatabase database) throws Exception {
        StateSession leader = create(database).open(1, "a", "lease");

        assertFencePasses(database, leader, TRANSACTION_REPEATABLE_READ);
        assertFencePasses(database, leader, TRANSACTION_SERIALIZABLE);
    }

    @ParameterizedTest
    @ValueSource(ints = {TRANSACTION_READ_COMMITTED, TRANSACTION_REPEATABLE_READ, TRANSACTION_SERIALIZABLE})
    void aTakeoverByAnyReleaseFailsTheFence(int isolation) throws Exception {
        StateSession leader = create(POSTGRES).open(1, "a", "lease");
        try (Connection transaction = withSnapshot(POSTGRES, isolation)) {
            commitInEveryWay(POSTGRES, leader);
            POSTGRES.execute(plainTakeover, "update " + table + " set sequence = sequence + 1");

            assertThatThrownBy(() -> leader.join(transaction, LIMIT, null)).isInstanceOf(StateFenceException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {TRANSACTION_READ_COMMITTED, TRANSACTION_REPEATABLE_READ, TRANSACTION_SERIALIZABLE})
    void aSuccessorOfAnyReleaseWaitsForTheFence(int isolation) throws Exception {
        StateSession leader = create(POSTGRES).open(1, "a", "lease");
        try (Connection transaction = withSnapshot(POSTGRES, isolation);
                Connection successor = POSTGRES.begin()) {
            commitInEveryWay(POSTGRES, leader);
            assertThat(leader.join(transaction, LIMIT, null)).isNotNull();

            execute(successor, "set local lock_timeout = '50ms'");
            assertThatThrownBy(() -> execute(successor, plainTakeover)).hasMessageContaining("lock timeout");
        }
    }

    @Test
    void anIndexThatIsDroppedDuringATermHidesNoTakeover() throws Exception {
        StateSession leader = create(POSTGRES).open(1, "a", "lease");
        dropIndex();
        try (Connection before = withSnapshot(POSTGRES, TRANSACTION_REPEATABLE_READ);
                Connection after = withSnapshot(POSTGRES, TRANSACTION_REPEATABLE_READ)) {
            assertThat(leader.join(before, LIMIT, null)).isNotNull();
            before.commit();
            POSTGRES.execute(plainTakeover);

            assertThatThrownBy(() -> leader.join(after, LIMIT, null)).isInstanceOf(StateFenceException.class);
        }
    }

    @Test
    void anIndexThatAnotherLeaseFindsAfterTheTakeoverDoesNotHideIt() throws Exception {
        StateStore states = create(POSTGRES);
        dropIndex();
        StateSession leader = states.open(1, "a", "lease");
        try (Connection transaction = withSnapshot(POSTGRES, TRANSACTION_REPEATABLE_READ)) {
            POSTGRES.execute(plainTakeover, "create unique index on " + table + " (name, epoch)");
            Objects.requireNonNull(stores).state("invoices").open(1, "a", "lease");

            assertThatThrownBy(() -> leader.join(transaction, LIMIT, null)).isInstanceOf(StateFenceException.class);
        }
    }

    /** For PostgreSQL, none of these makes the epoch a key. */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "index on %s (name, epoch)",
                "unique index on %s (name) include (epoch)",
                "unique index on %s (name, epoch) where epoch > 0",
                "unique index on %s (lower(name), epoch)"
            })
    void anotherIndexHidesNoTakeover(String index) throws Exception {
        StateStore states = create(POSTGRES);
        dropIndex();
        POSTGRES.execute("create " + index.replace("%s", table));
        StateSession leader = states.open(1, "a", "lease");
        try (Connection transaction = withSnapshot(POSTGRES, TRANSACTION_REPEATABLE_READ)) {
            POSTGRES.execute(plainTakeover);

            assertThatThrownBy(() -> leader.join(transaction, LIMIT, null)).isInstanceOf(StateFenceException.class);
        }
    }

    @Test
    void withoutTheIndexTheErrorNamesAStatementThatEndsTheConflicts() throws Exception {
        StateStore states = create(POSTGRES);
        dropIndex();
        StateSession leader = states.open(1, "a", "lease");

        Throwable conflict = catchThrowable(() -> assertFencePasses(POSTGRES, leader, TRANSACTION_SERIALIZABLE));

        assertThat(conflict).hasMessageContaining("the table lacks an index");
        POSTGRES.execute(String.valueOf(conflict.getMessage()).replaceAll("(?s).*Run '(.*?)'.*", "$1"));
        assertFencePasses(POSTGRES, states.open(2, "a", "lease"), TRANSACTION_SERIALIZABLE);
    }

    @ParameterizedTest
    @CsvSource({"POSTGRESQL, true", "H2_MEMORY, true", "H2_MEMORY, false"})
    void aConflictThatRemainsNamesItsCauseAndItsRemedies(TestDatabase database, boolean withCheckpoint)
            throws Exception {
        StateSession leader = create(database).open(1, "a", "lease");
        try (Connection transaction = withSnapshot(database, TRANSACTION_SERIALIZABLE)) {
            leader.write(Map.of("orders", "1"));

            assertThatThrownBy(() -> leader.join(transaction, LIMIT, withCheckpoint ? before -> before : null))
                    .hasMessageContainingAll("another commit of the lease", "read committed", "a lease of its own");
        }
    }
}
