package io.leasehold.jdbc;

import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import javax.sql.DataSource;

/** What all states of one {@link JdbcStores} share, so that the state of a partition costs little. Thread-safe. */
final class StateTable {
    private static final long SIZE_LIMIT = 16L * 1024 * 1024;
    /** The part of a MySQL packet that is reserved for the rest of the statement. */
    private static final long STATEMENT_BYTES = 16L * 1024;

    final DataSource dataSource;
    final SessionExecutor sessions;
    final TableCheck check;
    final JdbcStores.Options options;
    final TableIdentity identity;

    /** MySQL's {@code max_allowed_packet}; 0 if it wasn't read. */
    private volatile long packetBytes;

    private volatile boolean hasSnapshotIsolation;

    StateTable(DataSource dataSource, SessionExecutor sessions, TableCheck check, JdbcStores.Options options) {
        this.dataSource = dataSource;
        this.sessions = sessions;
        this.check = check;
        this.options = options;
        this.identity = new TableIdentity(sessions, options.stateTable());
    }

    boolean knowsPacketSize() {
        return packetBytes > 0;
    }

    /**
     * Precedes a statement that locks the state's row. MariaDB's snapshot isolation would fail every transaction during which
     * another one has written the state. The statement checks the latest version of the row itself. It is a comment, because
     * MySQL's driver doesn't run a query that begins with {@code set}.
     */
    String onLatestRow() {
        return hasSnapshotIsolation ? "/*M! set statement innodb_snapshot_isolation = 0 for */ " : "";
    }

    void readVariables(Session session) throws SQLException {
        try (PreparedStatement statement = session.prepare("show variables like 'innodb_snapshot_isolation'");
                ResultSet found = statement.executeQuery()) {
            hasSnapshotIsolation = found.next();
        }
        packetBytes = Long.parseLong(session.value("select @@max_allowed_packet"));
    }

    long sizeLimit() {
        // Escaping can double the size of a text.
        return knowsPacketSize() ? Math.min(SIZE_LIMIT, (packetBytes - STATEMENT_BYTES) / 2) : SIZE_LIMIT;
    }
}
