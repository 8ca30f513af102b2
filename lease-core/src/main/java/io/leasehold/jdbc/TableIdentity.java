package io.leasehold.jdbc;

import io.leasehold.internal.sql.Dialect;
import io.leasehold.internal.sql.Precondition;
import io.leasehold.internal.sql.SqlFailure;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes the state table on the connection of a transaction. Comparing URLs isn't enough: two URLs may name the
 * same database, and one URL may lead to several schemas. The table isn't queried until it is found, because on PostgreSQL
 * a missing table would abort the transaction. Thread-safe.
 */
final class TableIdentity {
    private static final Logger LOG = LoggerFactory.getLogger(TableIdentity.class);

    private final SessionExecutor sessions;
    private final String qualifiedTable;
    private volatile Optional<String> own = Optional.empty();
    private volatile boolean identifiable;
    /** The last value of {@link #own} that has failed a combined check. */
    private volatile Optional<String> missed = Optional.empty();

    TableIdentity(SessionExecutor sessions, String qualifiedTable) {
        this.sessions = sessions;
        this.qualifiedTable = qualifiedTable;
    }

    /** Whether the table's name means the same table on that connection, and its user may update it. */
    boolean isReachedBy(Connection connection) throws SQLException {
        Dialect dialect = sessions.dialect();
        String query = dialect.tableIdentity();
        if (query == null || !dialect.matchesDriverOf(connection)) {
            return false;
        }
        Optional<String> other = dialect.identify(connection, qualifiedTable, own.orElse(null));
        return other.isPresent() && isOwn(query, other);
    }

    /** Reads the table's identity before a term opens. The term begins even if the server hides its catalog. */
    void lookUp(Session session, Dialect dialect) throws SQLException {
        String query = dialect.tableIdentity();
        try {
            own = query == null ? Optional.empty() : read(query, session.connection());
        } catch (SQLException e) {
            if (SqlFailure.isOperational(e)) {
                throw e;
            }
            LOG.debug("The state table can't be identified", e);
            own = Optional.empty();
        }
        identifiable = own.isPresent();
    }

    /**
     * Whether there is proof that the connection doesn't reach the state. Without proof, its transaction has to try the
     * fence, and fails if the state isn't there. These cases are no proof:
     *
     * <ul>
     *   <li>The lease's own connection doesn't find the table either.
     *   <li>The connection only lacks a privilege.
     *   <li>The connection finds a copy of the state. The copy may be on a former primary, which must not accept rows
     *       without their checkpoint.
     * </ul>
     */
    boolean leadsElsewhere(Connection connection, String state) throws SQLException {
        Dialect dialect = sessions.dialect();
        String query = dialect.tableIdentity();
        String presumed = dialect.presumedIdentity();
        if (!identifiable || query == null || presumed == null) {
            return false;
        }
        Optional<String> other;
        try {
            if (!dialect.matchesDriverOf(connection)) {
                return true;
            }
            other = read(presumed, connection);
        } catch (SQLException e) {
            LOG.debug("A transaction's connection has failed; the commit will report the error", e);
            return false;
        }
        return !isOwn(query, other)
                && own.isPresent()
                && (other.isEmpty() || read(query, connection).isEmpty() || !hasRow(connection, state));
    }

    /**
     * See {@link io.leasehold.internal.sql.CombinedCheck}. A failed check is an error in the server's log, so it isn't
     * tried again with the same identity. If the identity was only outdated, {@link #leadsElsewhere} reads the new one.
     */
    <T> @Nullable T withCheck(Connection transaction, Supplier<T> join) throws SQLException {
        Optional<String> expected = own;
        if (expected.isEmpty() || expected.equals(missed)) {
            return null;
        }
        Precondition condition = sessions.dialect().requireIdentity(transaction, qualifiedTable, expected.get());
        if (condition == null) {
            return null;
        }
        T joined = new PendingCheck(condition).during(join);
        if (joined == null) {
            missed = expected;
        }
        return joined;
    }

    private boolean isOwn(String query, Optional<String> other) throws SQLException {
        if (other.isEmpty() || !other.equals(own)) {
            // A restart or a failover changes the identity.
            own = sessions.call(session -> read(query, session.connection()));
        }
        return other.equals(own);
    }

    private boolean hasRow(Connection connection, String state) throws SQLException {
        try (PreparedStatement statement =
                connection.prepareStatement("select 1 from " + qualifiedTable + " where name = ?")) {
            statement.setString(1, state);
            try (ResultSet result = statement.executeQuery()) {
                return result.next();
            }
        }
    }

    private Optional<String> read(String query, Connection connection) throws SQLException {
        return Dialect.readIdentity(connection, query, qualifiedTable);
    }
}
