package io.leasehold.jdbc;

import io.leasehold.internal.sql.Dialect;
import io.leasehold.internal.sql.SqlFailure;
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


    private final JdbcStateStore store;
    private final DataSource dataSource;
    
    private final String name;
    private final JdbcStores.Options options;
    private final StateTable table;

    JdbcTransactions(JdbcStateStore store, StateTable table, String name) {
        this.store = store;
        this.dataSource = table.dataSource;
        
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
            new TermTag(table.dialect(), name, term).addTo(transaction);
        } catch (SQLException e) {
            throw store.failure("could not tag a transaction", e);
        }
    }

    @Override
    public void untag(Connection connection, StateRecord term) {
        try {
            new TermTag(table.dialect(), name, term).removeFrom(connection);
        } catch (SQLException e) {
            LOG.debug("Can't remove the tag of a connection, which may be broken", e);
        }
    }

    @Override
    public boolean fence(Connection transaction, Duration limit, StateRecord term) {
        String select = "select epoch from " + options.stateTable() + " where name = ? and epoch = ? and holder = ?";
        return run(transaction, limit, dialect -> {
            try (PreparedStatement statement = transaction.prepareStatement(dialect.fence(select))) {
                statement.setString(1, name);
                statement.setLong(2, term.epoch());
                statement.setString(3, term.holder());
                dialect.bindIdleLimit(statement, 4, limit);
                try (ResultSet result = statement.executeQuery()) {
                    return result.next();
                }
            }
        });
    }

    @Override
    public boolean write(Connection transaction, Duration limit, StateRecord expected, StateRecord next) {
        return run(transaction, limit, dialect -> {
            try (PreparedStatement statement =
                    transaction.prepareStatement(dialect.updateInTransaction(store.update(true)))) {
                store.bindUpdate(statement, expected, next);
                dialect.bindIdleLimit(statement, 11, limit);
                return statement.executeUpdate() == 1;
            }
        });
    }

    @Override
    public @Nullable StateRecord lock(Connection transaction, Duration limit) {
        return run(transaction, limit, dialect -> {
                    try (PreparedStatement statement = transaction.prepareStatement(dialect.lock(store.select()))) {
                        dialect.bindIdleLimit(statement, 2, limit);
                        return store.read(statement);
                    }
                })
                .orElse(null);
    }

    /** A statement that takes a lock. */
    private interface Locking<T> {
        T run(Dialect dialect) throws SQLException;
    }

    /** {@link #ended} has to follow. */
    private <T> T run(Connection transaction, Duration limit, Locking<T> statement) {
        try {
            Dialect dialect = table.dialect();
            dialect.setIdleLimit(transaction, limit);
            return statement.run(dialect);
        } catch (SQLException e) {
            StateStoreException failure = store.failure("could not be locked or written by a transaction", e);
            throw switch (SqlFailure.of(e)) {
                case ABORTED -> TransactionFailure.aborted(failure);
                case CONFLICT -> TransactionFailure.conflict(failure);
                default -> failure;
            };
        }
    }

    @Override
    public <T extends @Nullable Object> T inTransaction(BiFunction<Connection, Duration, T> work) {
        try {
            return store.call(session -> committed(session, work));
        } catch (SQLException e) {
            throw store.failure("was not written, or may have been", e);
        }
    }

    private <T extends @Nullable Object> T committed(Session session, BiFunction<Connection, Duration, T> work)
            throws SQLException {
        Connection own = session.connection();
        own.setAutoCommit(false);
        boolean committed = false;
        try {
            T result = work.apply(own, options.timeout());
            own.clearWarnings();
            own.commit();
            committed = true;
            session.requireDurable(own.getWarnings());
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
            table.dialect().clearIdleLimit(connection);
        } catch (SQLException e) {
            LOG.debug("A connection could not be set back to what it was; it may be broken", e);
        }
    }
}
