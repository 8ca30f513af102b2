package io.leasehold.internal.sql;

import java.sql.SQLException;
import java.util.List;

/** MariaDB, as far as it differs from MySQL. */
final class MariaDbDialect extends MysqlDialect {
    /**
     * Turns off snapshot isolation for one statement. Otherwise a transaction would fail whenever another one has
     * written the state since it began. The statements check the latest version of the row themselves. The prefix is an
     * executable comment, because MySQL's driver doesn't run a query that begins with {@code set}.
     */
    private static final String WITHOUT_SNAPSHOT = "/*M! set statement innodb_snapshot_isolation = 0 for */ ";

    /** Precedes each statement that locks the state's row in a transaction. */
    private final String onLatestRow;

    MariaDbDialect() {
        this.onLatestRow = "";
    }

    private MariaDbDialect(long packetBytes, boolean hasSnapshotIsolation) {
        super(packetBytes);
        this.onLatestRow = hasSnapshotIsolation ? WITHOUT_SNAPSHOT : "";
    }

    @Override
    public String scriptName() {
        return "mariadb";
    }

    @Override
    boolean matchesServer(String description) {
        return description.contains("MariaDB");
    }

    @Override
    public Dialect adaptTo(SqlSession session, String stateTable) throws SQLException {
        return new MariaDbDialect(
                packetBytes(session),
                !session.value("show variables like 'innodb_snapshot_isolation'")
                        .isEmpty());
    }

    @Override
    public String updateInTransaction(String update) {
        return onLatestRow + super.updateInTransaction(update);
    }

    @Override
    public String lock(String select) {
        return onLatestRow + super.lock(select);
    }

    @Override
    public List<String> fences(String select) {
        return super.fences(select).stream().map(onLatestRow::concat).toList();
    }

    /** These two timeouts cover all transactions, and take precedence over {@code idle_transaction_timeout}. */
    @Override
    List<String> idleTimeouts() {
        return List.of("idle_write_transaction_timeout", "idle_readonly_transaction_timeout");
    }
}
