package io.leasehold.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.Briefly;
import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.SteppedLeases;
import io.leasehold.internal.transaction.TransactionFailure;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.Transactions;
import io.leasehold.store.ConditionalLeaseStore;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes of the state in transactions of the application, on real databases. */
@Tag("servers")
class DatabaseTransactionsTest {
    private static final Duration LIMIT = Duration.ofHours(1);

    private final String name = TestDatabase.newName();

    @RegisterExtension
    final SteppedLeases time = new SteppedLeases();

    private StateStore states(TestDatabase database) {
        return states(database, name);
    }

    private static StateStore states(TestDatabase database, String name) {
        return new JdbcStores(database.pool(), TestDatabase.PATIENT).state(name);
    }

    /** On H2, a successor that is an administrator aborts the transaction after 200 ms. */
    private static HikariDataSource withoutRightToAbort(TestDatabase database) throws SQLException {
        if (!database.url().startsWith("jdbc:h2:")) {
            return database.newPool(config -> {});
        }
        database.execute("create user if not exists plain password ''", "grant all on lease_state to plain");
        return database.newPool(config -> {
            config.setJdbcUrl(database.url().replaceFirst(";.*", ""));
            config.setUsername("plain");
        });
    }

    @ParameterizedTest
    @MethodSource("io.leasehold.jdbc.TestDatabase#inThisRun")
    void aTransactionsEntriesBecomeVisibleWhenItCommits(TestDatabase database) throws Exception {
        StateStore states = states(database);
        StateSession session = states.open(1, "a", "lease");
        session.write(Map.of("orders", "1"));
        try (Connection transaction = database.begin()) {
            StateSession.Joined joined = session.join(transaction, LIMIT, before -> Map.of("orders", before + "2"));
            assertThat(session.entries()).isEqualTo(Map.of("orders", "1"));
            transaction.commit();
            assertThat(joined.ended(true)).isTrue();
        }
        assertThat(session.entries()).isEqualTo(Map.of("orders", "{orders=1}2")).isEqualTo(states.snapshot());
        session.verify();
        session.write(Map.of("orders", "3"));
        assertThat(states.snapshot()).isEqualTo(Map.of("orders", "3"));
    }

    @Test
    void aTransactionThatTheApplicationHasBrokenIsNoFailureOfTheStore() throws Exception {
        StateSession session = states(TestDatabase.POSTGRESQL).open(1, "a", "lease");
        try (Connection transaction = TestDatabase.POSTGRESQL.begin();
                Statement statement = transaction.createStatement()) {
            assertThatThrownBy(() -> statement.execute("select 1 / 0")).isInstanceOf(SQLException.class);

            assertThatThrownBy(() -> session.join(transaction, LIMIT, before -> Map.of("orders", "1")))
                    .isInstanceOfSatisfying(
                            TransactionFailure.class,
                            e -> assertThat(e.isConflict()).isFalse());
        }
    }

    @Test
    void aTransactionThatLosesAgainstAnotherCommitReportsAConflict() throws Exception {
        StateSession session = states(TestDatabase.POSTGRESQL).open(1, "a", "lease");
        try (Connection transaction = TestDatabase.POSTGRESQL.begin();
                Statement statement = transaction.createStatement()) {
            transaction.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            statement.execute("select 1");
            session.write(Map.of("invoices", "1"));

            assertThatThrownBy(() -> session.join(transaction, LIMIT, before -> Map.of("orders", "1")))
                    .isInstanceOfSatisfying(
                            TransactionFailure.class,
                            e -> assertThat(e.isConflict()).isTrue());
        }
    }

    @ParameterizedTest
    @MethodSource("io.leasehold.jdbc.TestDatabase#inThisRun")
    void anUnknownTransactionOutcomeIsResolvedFromTheDatabase(TestDatabase database) throws Exception {
        StateStore states = states(database);
        StateSession session = states.open(1, "a", "lease");
        for (boolean committed : new boolean[] {true, false, true}) {
            Map<String, String> before = session.entries();
            try (Connection transaction = database.begin()) {
                StateSession.Joined joined =
                        session.join(transaction, LIMIT, entries -> Map.of("orders", entries.size() + "" + committed));
                if (committed) {
                    transaction.commit();
                } else {
                    transaction.rollback();
                }
                assertThat(joined.ended(false)).isEqualTo(committed);
            }
            assertThat(session.entries()).isEqualTo(states.snapshot());
            if (!committed) {
                assertThat(session.entries()).isEqualTo(before);
            }
        }
    }

    @ParameterizedTest
    @MethodSource("io.leasehold.jdbc.TestDatabase#inThisRun")
    void aSuccessorWaitsForATransactionThatHasLockedTheStateAndFindsItsEntries(TestDatabase database) throws Exception {
        StateStore states = states(database);
        StateSession session = states.open(1, "a", "lease");
        for (boolean onlyFenced : new boolean[] {true, false}) {
            try (Connection transaction = database.begin()) {
                StateSession.Joined joined =
                        session.join(transaction, LIMIT, onlyFenced ? null : before -> Map.of("orders", "1"));
                Thread successor = new Thread(() -> {
                    try (HikariDataSource pool = withoutRightToAbort(database)) {
                        new JdbcStores(pool, TestDatabase.PATIENT).state(name).open(2, "b", "lease");
                    } catch (SQLException e) {
                        throw new IllegalStateException(e);
                    }
                });
                if (!onlyFenced) {
                    successor.start();
                    Briefly.watch(
                            Duration.ofMillis(200),
                            () -> assertThat(successor.isAlive()).isTrue());
                }
                transaction.commit();
                assertThat(joined.ended(true)).isTrue();
                successor.join();
            }
        }
        assertThat(states.head().epoch()).isEqualTo(2);
        assertThat(states.snapshot()).isEqualTo(Map.of("orders", "1"));
        try (Connection transaction = database.begin()) {
            assertThatThrownBy(() -> session.join(transaction, LIMIT, null)).isInstanceOf(StateFenceException.class);
            transaction.rollback();
        }
    }

    @ParameterizedTest
    @MethodSource("io.leasehold.jdbc.TestDatabase#serversInThisRun")
    void fencesThatOverlapForEverKeepNoCheckpointFromBeingWritten(TestDatabase database) throws Exception {
        StateSession session = states(database).open(1, "a", "lease");
        AtomicBoolean over = new AtomicBoolean();
        List<CompletableFuture<Void>> fencing = new ArrayList<>();
        ExecutorService threads = Executors.newCachedThreadPool();
        for (int i = 0; i < 16; i++) {
            fencing.add(CompletableFuture.runAsync(() -> fenceAgainAndAgain(database, session, over), threads));
        }
        try {
            for (int i = 1; i <= 20; i++) {
                Map<String, String> next = Map.of("orders", String.valueOf(i));
                if (i % 2 == 0) {
                    session.write(before -> next);
                } else {
                    try (Connection transaction = database.begin()) {
                        StateSession.Joined joined = session.join(transaction, LIMIT, before -> next);
                        transaction.commit();
                        assertThat(joined.ended(true)).isTrue();
                    }
                }
                assertThat(session.entries()).isEqualTo(next);
            }
        } finally {
            over.set(true);
            CompletableFuture.allOf(fencing.toArray(CompletableFuture<?>[]::new))
                    .join();
            threads.shutdown();
        }
    }

    private static void fenceAgainAndAgain(TestDatabase database, StateSession session, AtomicBoolean over) {
        try (Connection transaction = database.begin()) {
            while (!over.get()) {
                StateSession.Joined joined = session.join(transaction, LIMIT, null);
                TimeUnit.MILLISECONDS.sleep(20);
                transaction.commit();
                assertThat(joined.ended(true)).isTrue();
            }
        } catch (SQLException | InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** A lease store that stops answering, as if its holder were frozen or cut off. */
    private static final class Freezing extends ConditionalLeaseStore {
        private final LeaseStore store;
        private volatile boolean frozen;

        Freezing(LeaseStore store) {
            this.store = store;
        }

        @Override
        public LeaseSnapshot read() throws LeaseStoreException {
            requireAwake();
            return store.read();
        }

        private void requireAwake() throws LeaseStoreException {
            if (frozen) {
                throw new LeaseStoreException("frozen");
            }
        }

        @Override
        protected @Nullable LeaseSnapshot write(LeaseSnapshot expected, LeaseRecord next) throws LeaseStoreException {
            requireAwake();
            return switch (store.replace(expected, next)) {
                case CONFIRMED -> store.read();
                case UNVERIFIED, SUPERSEDED -> null;
            };
        }

        @Override
        public String location() {
            return store.location();
        }
    }

    @ParameterizedTest
    @MethodSource("io.leasehold.jdbc.TestDatabase#inThisRun")
    void aLeaderThatIsFrozenBetweenTheFenceAndItsCommitIsSucceededInTime(TestDatabase database) throws Exception {
        JdbcStores stores = new JdbcStores(database.pool(), TestDatabase.PATIENT);
        try (LeaseStore own = stores.lease(name);
                LeaseStore other = stores.lease(name);
                Connection transaction = database.begin()) {
            Freezing store = new Freezing(own);
            Lease term = time.start(store, stores.state(name)).current().orElseThrow();
            LeaderLease second = time.start(other, states(database));
            store.frozen = true;
            // The database waits for the rest of the term in real time.
            time.pass(term.remaining().minusSeconds(1));
            Transactions.TermState state = (Transactions.TermState) term.state();
            assertThat(state.join(transaction, Map.of("orders", "1"), Set.of())).isNotNull();
            time.passUntil(second::isHeld);
            assertThat(second.requireEpoch()).isEqualTo(2);
            assertThatThrownBy(transaction::commit).isInstanceOf(SQLException.class);
            assertThat(second.state().entries()).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aConnectionOfThePoolIsGivenBackAsItWas(boolean onlyFenced) throws Exception {
        StateSession session = states(TestDatabase.MARIADB).open(1, "a", "lease");
        try (Connection transaction = TestDatabase.MARIADB.begin();
                Statement statement = transaction.createStatement()) {
            statement.execute("set idle_transaction_timeout = 77, idle_write_transaction_timeout = 78");
            StateSession other = states(TestDatabase.MARIADB, name + "-other").open(1, "a", "lease");
            StateSession.Joined joined = session.join(transaction, LIMIT, onlyFenced ? null : before -> before);
            StateSession.Joined second = other.join(transaction, LIMIT, onlyFenced ? null : before -> before);
            transaction.commit();
            assertThat(joined.ended(true)).isTrue();
            assertThat(second.ended(true)).isTrue();
            try (ResultSet result = statement.executeQuery("select concat(@@idle_transaction_timeout, ' ',"
                    + " @@idle_write_transaction_timeout, ' ', @@idle_readonly_transaction_timeout)")) {
                assertThat(result.next()).isTrue();
                assertThat(result.getString(1)).isEqualTo("77 78 0");
            }
            transaction.rollback();
        }
    }
}
