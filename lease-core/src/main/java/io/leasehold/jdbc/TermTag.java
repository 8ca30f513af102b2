package io.leasehold.jdbc;

import io.leasehold.internal.sql.Dialect;
import io.leasehold.internal.sql.SqlFailure;
import io.leasehold.state.StateRecord;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tags the transactions of one term, so that its successor can abort them. They can't commit any more, but while their
 * process is frozen they keep their locks, such as those on the keys that the successor has to insert. A timeout would
 * also abort the slow transactions of a healthy leader.
 */
final class TermTag {
    private static final Logger LOG = LoggerFactory.getLogger(TermTag.class);

    private final Dialect dialect;
    private final String lease;
    private final long epoch;
    private final long key;

    /** Instances of different releases have to compute the same key. */
    TermTag(Dialect dialect, String lease, StateRecord term) {
        this.dialect = dialect;
        this.lease = lease;
        this.epoch = term.epoch();
        byte[] id = (lease + "/" + epoch + "/" + term.holder()).getBytes(StandardCharsets.UTF_8);
        this.key = UUID.nameUUIDFromBytes(id).getMostSignificantBits() >>> 1;
    }

    void addTo(Connection transaction) throws SQLException {
        // A routing data source can lead to another product.
        if (!transaction.isClosed() && dialect.matchesDriverOf(transaction)) {
            dialect.tag(transaction, key);
        }
    }

    /** Also removes the idle limit, which shares the round trip. */
    void removeFrom(Connection connection) throws SQLException {
        if (dialect.matchesDriverOf(connection)) {
            dialect.reset(connection, key);
        }
    }

    /**
     * Closes the connections that have the tag. Only a transient failure is thrown, so that the takeover is retried.
     */
    void abortTransactions(Session session) throws SQLException {
        try {
            int aborted = dialect.abortTagged(session, key);
            if (aborted > 0) {
                LOG.info("Lease {}: aborted the open transactions of epoch {}: {}", lease, epoch, aborted);
            }
        } catch (SQLException e) {
            if (SqlFailure.isOperational(e)) {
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
}
