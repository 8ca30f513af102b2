package io.leasehold.jdbc;

import io.leasehold.internal.DatabaseProduct;
import io.leasehold.state.StateRecord;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tags the transactions of one term, so that its successor can abort them. They can't commit any more, but while their process is
 * frozen they keep their locks, such as those on the keys that the successor has to insert. A timeout would also abort the slow
 * transactions of a healthy leader.
 *
 * <p>The tag is a named lock that no session waits for. H2 has none.
 */
final class TermTag {
    private static final Logger LOG = LoggerFactory.getLogger(TermTag.class);
    private static final int MYSQL_UNKNOWN_THREAD = 1094;

    private final DatabaseProduct product;
    private final String lease;
    private final long epoch;
    private final long key;

    /** Instances of different releases have to compute the same key. */
    TermTag(DatabaseProduct product, String lease, StateRecord term) {
        this.product = product;
        this.lease = lease;
        this.epoch = term.epoch();
        byte[] id = (lease + "/" + epoch + "/" + term.holder()).getBytes(StandardCharsets.UTF_8);
        this.key = UUID.nameUUIDFromBytes(id).getMostSignificantBits() >>> 1;
    }

    void addTo(Connection transaction) throws SQLException {
        if (product == DatabaseProduct.POSTGRESQL) {
            execute(transaction, "select pg_advisory_xact_lock_shared(?)");
        } else if (product.isMysqlFamily()) {
            execute(transaction, "select get_lock(" + lockName("connection_id()") + ", 0)");
        }
    }

    /** The named locks of MySQL outlive the transaction. */
    void removeFrom(Connection connection) throws SQLException {
        if (product.isMysqlFamily() && !connection.isClosed()) {
            execute(connection, "select release_lock(" + lockName("connection_id()") + ")");
        }
    }

    /** Closes the connections that have the tag. Only a transient failure is thrown, so that the takeover is retried. */
    void abortTransactions(Session session) throws SQLException {
        try {
            int aborted = switch (product) {
                case POSTGRESQL -> terminateBackends(session);
                case MARIADB, MYSQL -> killThreads(session);
                case H2, OTHER -> 0;
            };
            if (aborted > 0) {
                LOG.info("Lease {}: aborted the open transactions of epoch {}: {}", lease, epoch, aborted);
            }
        } catch (SQLException e) {
            if (SqlFailure.showsNoValue(e)) {
                throw e;
            }
            LOG.warn(
                    "Lease {}: can't abort the open transactions of epoch {}. They can't commit, but their locks may block"
                            + " the new leader. Use one database user for the lease and the transactions on all instances. {}",
                    lease,
                    epoch,
                    e.getMessage());
        }
    }

    private int terminateBackends(Session session) throws SQLException {
        String sql = "select pid, pg_terminate_backend(pid) from pg_locks"
                + " where locktype = 'advisory' and objsubid = 1 and (classid::bigint << 32 | objid::bigint) = ?";
        return sessionIds(session, sql).size();
    }

    private int killThreads(Session session) throws SQLException {
        String sql = "select id from information_schema.processlist where id <> connection_id() and is_used_lock("
                + lockName("id") + ") = id";
        List<Long> ids = sessionIds(session, sql);
        for (long id : ids) {
            try {
                session.execute("kill " + id);
            } catch (SQLException e) {
                if (e.getErrorCode() != MYSQL_UNKNOWN_THREAD) {
                    throw e;
                }
            }
        }
        return ids.size();
    }

    /** MySQL's locks are exclusive, so each connection needs its own. */
    private static String lockName(String connectionId) {
        return "concat('leasehold-', ?, '-', " + connectionId + ")";
    }

    private List<Long> sessionIds(Session session, String sql) throws SQLException {
        List<Long> ids = new ArrayList<>();
        try (PreparedStatement statement = session.prepare(sql)) {
            statement.setLong(1, key);
            try (ResultSet result = statement.executeQuery()) {
                while (result.next()) {
                    ids.add(result.getLong(1));
                }
            }
        }
        return ids;
    }

    private void execute(Connection connection, String sql) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.setLong(1, key);
            statement.execute();
        }
    }
}
