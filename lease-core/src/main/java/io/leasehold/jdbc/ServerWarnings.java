package io.leasehold.jdbc;

import io.leasehold.internal.DatabaseProduct;
import java.sql.SQLException;
import java.util.Set;
import org.postgresql.PGConnection;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns at startup of a database, or a setting of it, that weakens a guarantee. */
final class ServerWarnings {
    private static final Logger LOG = LoggerFactory.getLogger(ServerWarnings.class);

    private ServerWarnings() {}

    static void log(Session session, DatabaseProduct product) throws SQLException {
        switch (product) {
            case POSTGRESQL -> {
                warnOfLoss(session, "fsync", "show fsync", Set.of("off"), "on");
                warnOfPooler(session);
            }
            case MARIADB, MYSQL -> {
                String setting = "innodb_flush_log_at_trx_commit";
                // MariaDB's 3 is as durable as 1.
                warnOfLoss(session, setting, "select @@global." + setting, Set.of("0", "2"), "1");
            }
            case H2 -> warnOfH2(session);
            case OTHER ->
                LOG.warn(
                        "Leasehold is not tested with the database {}. Its statements may fail there, and a frozen leader's"
                                + " transaction may block the takeover. Use PostgreSQL, MySQL, MariaDB or H2, or another store",
                        DatabaseProduct.describe(session.connection()));
        }
    }

    /** Spring Boot falls back to H2 in memory if no URL is set. */
    private static void warnOfH2(Session session) throws SQLException {
        if (String.valueOf(session.connection().getMetaData().getURL()).startsWith("jdbc:h2:mem:")) {
            LOG.warn("The lease's database is H2 in the memory of this process. Other instances don't share it, so each"
                    + " of them can lead, and a restart loses the state. Outside of tests, use a database that all instances"
                    + " reach (spring.datasource.url)");
        } else {
            LOG.info("On H2, a frozen leader's transaction keeps its row locks until the process resumes or ends."
                    + " A new leader that needs those rows has to wait");
        }
    }

    private static void warnOfLoss(Session session, String setting, String sql, Set<String> lossy, String safe) {
        try {
            String value = session.value(sql);
            if (lossy.contains(value)) {
                LOG.warn(
                        "The database can lose the last acknowledged commits in a crash, and with them a lease or its state:"
                                + " {} is {}. Set it to {}",
                        setting,
                        value,
                        safe);
            }
        } catch (SQLException e) {
            LOG.debug("The database does not tell whether it keeps acknowledged commits in a crash", e);
        }
    }

    /** A pooler invents the process id that it reports to the driver. */
    private static void warnOfPooler(Session session) throws SQLException {
        if (!session.usesPostgresDriver()) {
            return;
        }
        PGConnection driver = session.connection().unwrap(PGConnection.class);
        if (driver.getPrepareThreshold() != 0
                && !session.value("select pg_backend_pid()").equals(Integer.toString(driver.getBackendPID()))) {
            LOG.warn("The connections to PostgreSQL pass through a pooler. {}", SqlFailure.POOLER_ADVICE);
        }
    }
}
