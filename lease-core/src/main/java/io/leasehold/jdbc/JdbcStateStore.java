package io.leasehold.jdbc;

import io.leasehold.internal.Json;
import io.leasehold.internal.Json.UnreadableException;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.state.StateRecord;
import io.leasehold.state.StateStoreException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The state of a lease in one row of a table, fenced by epoch. Opening an epoch and every commit replace the row by one
 * statement that commits by itself, on the condition that the row still is what the writer left there. So a commit of several
 * entries is atomic, and none of a lower epoch is acknowledged after a higher one was opened. A commit can also be part of a
 * transaction of the application: see {@link Database}.
 *
 * <p>The whole state is one text: its size is bounded by what the database takes in one statement, which is 16 MB on MariaDB
 * ({@code max_allowed_packet}). Safe for use by several threads.
 */
public final class JdbcStateStore extends ConditionalStateStore {
    private static final String COLUMNS = "name, lease_id, holder, epoch, sequence, entries";
    private static final Logger LOG = LoggerFactory.getLogger(JdbcStateStore.class);

    private final JdbcTransactions transactions;
    private final String name;
    private final JdbcStores.Options options;
    private final String table;
    private final Sessions sessions;

    JdbcStateStore(DataSource dataSource, Sessions sessions, String name, JdbcStores.Options options) {
        this.transactions = new JdbcTransactions(dataSource);
        this.name = name;
        this.options = options;
        this.table = options.stateTable();
        this.sessions = sessions;
    }

    /**
     * Creates a store that shares no connection with others.
     *
     * @param dataSource the database
     * @param leaseName the lease's name
     * @param options the options
     * @return the store
     * @deprecated Use {@link JdbcStores#state}.
     */
    @Deprecated
    public static JdbcStateStore open(DataSource dataSource, String leaseName, JdbcStoreOptions options) {
        return (JdbcStateStore) new JdbcStores(dataSource, options.toOptions()).state(leaseName);
    }

    @Override
    protected @Nullable StateRecord read() {
        try {
            return sessions.call(this::select).orElse(null);
        } catch (SQLException e) {
            throw failure("could not be read", e);
        }
    }

    private Optional<StateRecord> select(Session session) throws SQLException {
        try (PreparedStatement statement = session.prepare(select(""))) {
            return read(statement);
        }
    }

    private String select(String lock) {
        return "select " + COLUMNS + " from " + table + " where name = ?" + lock;
    }

    private Optional<StateRecord> read(PreparedStatement statement) throws SQLException {
        statement.setString(1, name);
        try (ResultSet result = statement.executeQuery()) {
            if (!result.next()) {
                return Optional.empty();
            }
            TableCheck.requireExactName(name, result, table);
            return Optional.of(record(result));
        }
    }

    private StateRecord record(ResultSet row) throws SQLException {
        String leaseId = row.getString("lease_id");
        String holder = row.getString("holder");
        long epoch = row.getLong("epoch");
        long sequence = row.getLong("sequence");
        String entries = row.getString("entries");
        if (leaseId == null || holder == null || entries == null || epoch < 1 || sequence < 0) {
            throw unreadable("a column is null or out of range");
        }
        try {
            return new StateRecord(
                    leaseId, holder, epoch, sequence, Json.readEntries(entries.getBytes(StandardCharsets.UTF_8)));
        } catch (UnreadableException e) {
            throw unreadable("its entries: " + e.getMessage());
        }
    }

    private StateStoreException unreadable(String why) {
        return new StateStoreException("The state at " + location() + " cannot be understood (" + why
                + "). Restore its row from a backup, or, to begin with an empty state, delete it.");
    }

    @Override
    protected boolean write(@Nullable StateRecord expected, StateRecord next) {
        try {
            if (expected == null) {
                return sessions.call(session -> insert(session, next));
            }
            if (expected.sameTerm(next)) {
                return sessions.call(session -> update(session, expected, next));
            }
            return sessions.call(session ->
                    TransactionLimit.asSuccessor(session, sessions, successor -> update(successor, expected, next)));
        } catch (SQLException e) {
            throw failure("was not written, or may have been, with epoch " + next.epoch(), e);
        }
    }

    private boolean insert(Session session, StateRecord next) throws SQLException {
        String sql = "insert into " + table
                + " (lease_id, holder, epoch, sequence, entries, name) values (?, ?, ?, ?, ?, ?)";
        try (PreparedStatement statement = session.prepare(sql)) {
            bind(statement, next);
            return Session.write(statement);
        } catch (SQLException e) {
            if (SqlFailure.of(e) == SqlFailure.DUPLICATE) {
                return false;
            }
            throw e;
        }
    }

    private boolean update(Session session, StateRecord expected, StateRecord next) throws SQLException {
        boolean sameTerm = expected.sameTerm(next);
        String turn = TransactionLimit.of(session.connection()).turn();
        try (PreparedStatement statement = session.prepare(update(sameTerm) + turn)) {
            return update(statement, sameTerm, expected, next);
        }
    }

    private String update(boolean sameTerm) {
        return "update " + table + " set lease_id = ?, holder = ?, epoch = ?, sequence = ?, entries = ?"
                + " where name = ? and epoch = ? and holder = ? and sequence = ?"
                + (sameTerm ? " and entries = ?" : "");
    }

    private boolean update(PreparedStatement statement, boolean sameTerm, StateRecord expected, StateRecord next)
            throws SQLException {
        bind(statement, next);
        statement.setLong(7, expected.epoch());
        statement.setString(8, expected.holder());
        statement.setLong(9, expected.sequence());
        if (sameTerm) {
            statement.setString(10, text(expected.entries()));
        }
        return Session.write(statement);
    }

    @Override
    protected Database database() {
        return transactions;
    }

    /** Statements on connections of the application, which are left as they were. */
    private final class JdbcTransactions implements Database {
        private final DataSource dataSource;

        JdbcTransactions(DataSource dataSource) {
            this.dataSource = dataSource;
        }

        @Override
        public DataSource dataSource() {
            return dataSource;
        }

        @Override
        public boolean fence(Connection transaction, Duration limit, StateRecord term) {
            return run(transaction, limit, (vendor, condition) -> {
                String sql = "select epoch from " + table + " where name = ? and epoch = ? and holder = ?" + condition
                        + vendor.sharedLock();
                try (PreparedStatement statement = transaction.prepareStatement(sql)) {
                    statement.setString(1, name);
                    statement.setLong(2, term.epoch());
                    statement.setString(3, term.holder());
                    vendor.bind(statement, 4, limit);
                    try (ResultSet result = statement.executeQuery()) {
                        return result.next();
                    }
                }
            });
        }

        @Override
        public boolean write(Connection transaction, Duration limit, StateRecord expected, StateRecord next) {
            return run(transaction, limit, (vendor, condition) -> {
                try (PreparedStatement statement =
                        transaction.prepareStatement(update(true) + condition + vendor.turn())) {
                    vendor.bind(statement, 11, limit);
                    return update(statement, true, expected, next);
                }
            });
        }

        @Override
        public @Nullable StateRecord lock(Connection transaction, Duration limit) {
            return run(transaction, limit, (vendor, condition) -> {
                        try (PreparedStatement statement =
                                transaction.prepareStatement(select(condition + vendor.turn() + " for update"))) {
                            vendor.bind(statement, 2, limit);
                            return read(statement);
                        }
                    })
                    .orElse(null);
        }

        private <T> T run(Connection transaction, Duration limit, TransactionLimit.Statement<T> statement) {
            try {
                return TransactionLimit.run(transaction, limit, statement);
            } catch (SQLException e) {
                throw failure("could not be locked or written by a transaction", e);
            }
        }

        @Override
        public <T extends @Nullable Object> T inTransaction(BiFunction<Connection, Duration, T> work) {
            try {
                return sessions.call(session -> committed(session.connection(), work));
            } catch (SQLException e) {
                throw failure("was not written, or may have been", e);
            }
        }

        private <T extends @Nullable Object> T committed(Connection own, BiFunction<Connection, Duration, T> work)
                throws SQLException {
            own.setAutoCommit(false);
            boolean committed = false;
            try {
                T result = work.apply(own, options.timeout());
                own.clearWarnings();
                own.commit();
                committed = true;
                Session.requireReplicated(own.getWarnings());
                return result;
            } finally {
                if (!committed) {
                    own.rollback();
                }
                own.setAutoCommit(true);
                ended(own);
            }
        }

        @Override
        public void ended(Connection connection) {
            try {
                TransactionLimit.clear(connection);
            } catch (SQLException e) {
                LOG.debug("A connection could not be set back to what it was; it may be broken", e);
            }
        }
    }

    private void bind(PreparedStatement statement, StateRecord next) throws SQLException {
        statement.setString(1, next.leaseId());
        statement.setString(2, next.holder());
        statement.setLong(3, next.epoch());
        statement.setLong(4, next.sequence());
        statement.setString(5, text(next.entries()));
        statement.setString(6, name);
    }

    private static String text(Map<String, String> entries) {
        return new String(Json.writeEntries(entries), StandardCharsets.UTF_8);
    }

    @Override
    public void check() {
        try {
            sessions.check(table, COLUMNS);
        } catch (SQLException e) {
            SqlFailure.requireSuitable(e, "the state at " + location(), table);
            throw failure("could not be read", e);
        }
    }

    @Override
    public String location() {
        return "jdbc:" + table + "/" + name;
    }

    /**
     * Drivers quote the values that they could not store. Only failures of the connection, and those of which it is known
     * what to do, are told in their own words; the others by their code alone.
     */
    private StateStoreException failure(String what, SQLException cause) {
        String prefix = "The state at " + location() + " " + what + ": ";
        String advice = SqlFailure.of(cause).advice(table);
        if (advice == null && !SqlFailure.showsNoValue(cause)) {
            return new StateStoreException(prefix + SqlFailure.code(cause));
        }
        return new StateStoreException(prefix + (advice == null ? cause : advice), cause);
    }
}
