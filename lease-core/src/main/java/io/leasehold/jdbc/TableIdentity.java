package io.leasehold.jdbc;

import io.leasehold.internal.DatabaseProduct;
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
    private static final String POSTGRESQL = """
            select concat_ws('/', extract(epoch from pg_postmaster_start_time()), current_database(), c.oid)
            from pg_class c join pg_namespace n on n.oid = c.relnamespace
            where c.relname = lower(?)::name and coalesce(n.nspname = lower(nullif(?, '')), pg_table_is_visible(c.oid))
            and has_schema_privilege(n.oid, 'usage')
            and has_table_privilege(c.oid, 'select') and has_table_privilege(c.oid, 'update')
            """;
    private static final String MYSQL = """
            select concat_ws('/', @@server_id, @@hostname, @@port, @@datadir, table_schema)
            from information_schema.columns
            where table_name = ? and table_schema = coalesce(nullif(?, ''), database())
            and column_name = 'entries' and privileges like '%select%update%'
            """;
    private static final String H2 = """
            select concat_ws('/', database_path(), table_catalog, table_schema) from information_schema.tables
            where upper(table_name) = upper(?) and upper(table_schema) = upper(coalesce(nullif(?, ''), current_schema))
            """;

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
        DatabaseProduct product = sessions.product();
        if (product == DatabaseProduct.OTHER || !product.matchesDriverOf(connection)) {
            return false;
        }
        Optional<String> other = read(product, connection);
        if (other.isPresent() && !other.equals(own)) {
            // A restart or a failover changes the identity.
            own = sessions.call(session -> read(product, session.connection()));
        }
        return other.isPresent() && other.equals(own);
    }

    private Optional<String> read(DatabaseProduct product, Connection connection) throws SQLException {
        String sql = product.isMysqlFamily() ? MYSQL : product == DatabaseProduct.H2 ? H2 : POSTGRESQL;
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.setString(1, table);
            statement.setString(2, schema);
            try (ResultSet result = statement.executeQuery()) {
                return result.next() ? Optional.of(result.getString(1)) : Optional.empty();
            }
        }
    }
}
