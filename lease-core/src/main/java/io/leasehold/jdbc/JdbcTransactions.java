package io.leasehold.jdbc;

import io.leasehold.internal.transaction.TransactionFailure;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.state.StateRecord;
import io.leasehold.state.StateStoreException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.BiFunction;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The SQL that tags a transaction, and that locks and writes the state's row within it. */
final class JdbcTransactions implements ConditionalStateStore.Database {
    private static final Logger LOG = LoggerFactory.getLogger(JdbcTransactions.class);

    /** PostgreSQL's answer to every statement after one that has failed. */
    private static final String ABORTED = "25P02";

    private final JdbcStateStore store;
    private final DataSource dataSource;
    private final SessionExecutor sessions;
    private final String name;
    private final JdbcStores.Options options;
    private final StateTable table;

    JdbcTransactions(JdbcStateStore store, StateTable table, String name) {
        this.store = store;
        this.dataSource = table.dataSource;
        this.sessions = table.sessions;
        this.name = name;
        this.options = table.options;
        this.table = table;
    }

    @Override
    public DataSource dataSource() {
        return dataSource;
    }

    @Override
    public boolean isReachedBy(Connection connection) {
        try {
            return table.identity.isReachedBy(connection);
        } catch (SQLException e) {
            throw store.failure("could not be looked up on a transaction's connection", e);
        }
    }

    @Override
    public void tag(Connection transaction, StateRecord term) {
        try {
            new TermTag(sessions.product(), name, term).addTo(transaction);
        } catch (SQLException e) {
            throw store.failure("could not tag a transaction", e);
        }
    }

    @Override
    public void untag(Connection connection, StateRecord term) {
        try {
            new TermTag(sessions.product(), name, term).removeFrom(connection);
        } catch (SQLException e) {
            LOG.debug("Can't remove the tag of a connection, which may be broken", e);
        }
    }

    @Override
    public boolean fence(Connection transaction, Duration limit, StateRecord term) {
        return run(transaction, limit, (vendor, condition) -> {
            String sql = table.onLatestRow() + "select epoch from " + options.stateTable()
                    + " where name = ? and epoch = ? and holder = ?" + condition + vendor.sharedLock();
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
            try (PreparedStatement statement = transaction.prepareStatement(
                    table.onLatestRow() + store.update(true) + condition + vendor.exclusiveLock())) {
                vendor.bind(statement, 11, limit);
                return store.update(statement, true, expected, next);
            }
        });
    }

    @Override
    public @Nullable StateRecord lock(Connection transaction, Duration limit) {
        return run(transaction, limit, (vendor, condition) -> {
                    try (PreparedStatement statement = transaction.prepareStatement(
                            table.onLatestRow() + store.select(condition + vendor.exclusiveLock() + " for update"))) {
                        vendor.bind(statement, 2, limit);
                        return store.read(statement);
                    }
                })
                .orElse(null);
    }

    private <T> T run(Connection transaction, Duration limit, TransactionLimit.Statement<T> statement) {
        try {
            return TransactionLimit.of(sessions.product()).run(transaction, limit, statement);
        } catch (SQLException e) {
            StateStoreException failure = store.failure("could not be locked or written by a transaction", e);
            if (ABORTED.equals(e.getSQLState())) {
                throw TransactionFailure.aborted(failure);
            }
            throw SqlFailure.of(e) == SqlFailure.CONFLICT ? TransactionFailure.conflict(failure) : failure;
        }
    }

    @Override
    public <T extends @Nullable Object> T inTransaction(BiFunction<Connection, Duration, T> work) {
        try {
            return store.call(session -> committed(session.connection(), work));
        } catch (SQLException e) {
            throw store.failure("was not written, or may have been", e);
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
            TransactionLimit.of(sessions.product()).clear(connection);
        } catch (SQLException e) {
            LOG.debug("A connection could not be set back to what it was; it may be broken", e);
        }
    }
}
