package io.leasehold.jdbc;

import io.leasehold.internal.sql.Dialect;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Recognizes the state table on the connections of another pool. URLs can't tell that: two may name one database, and one may
 * lead to several schemas. Only the catalog is queried, because on PostgreSQL a missing table would abort the transaction.
 * Thread-safe.
 */
final class TableIdentity {
    private final SessionExecutor sessions;
    private final String schema;
    private final String table;
    private volatile Optional<String> own = Optional.empty();

    TableIdentity(SessionExecutor sessions, String qualifiedTable) {
        int dot = qualifiedTable.indexOf('.');
        this.sessions = sessions;
        this.schema = dot < 0 ? "" : qualifiedTable.substring(0, dot);
        this.table = qualifiedTable.substring(dot + 1);
    }

    /** Whether the table's name means the same table on that connection, and its user may update it. */
    boolean isReachedBy(Connection connection) throws SQLException {
        Dialect dialect = sessions.dialect();
        String query = dialect.tableIdentity();
        if (query == null || !dialect.matchesDriverOf(connection)) {
            return false;
        }
        Optional<String> other = read(query, connection);
        if (other.isPresent() && !other.equals(own)) {
            // A restart or a failover changes the identity.
            own = sessions.call(session -> read(query, session.connection()));
        }
        return other.isPresent() && other.equals(own);
    }

    private Optional<String> read(String query, Connection connection) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(query)) {
            statement.setString(1, table);
            statement.setString(2, schema);
            try (ResultSet result = statement.executeQuery()) {
                return result.next() ? Optional.of(result.getString(1)) : Optional.empty();
            }
        }
    }
}
