package io.leasehold.spring.autoconfigure.internal.jdbc;

import io.leasehold.internal.ChangeAdvice;
import io.leasehold.internal.sql.Dialects;
import io.leasehold.store.LeaseConfigurationException;
import java.sql.Connection;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.springframework.jdbc.CannotGetJdbcConnectionException;

/**
 * Selects Leasehold's SQL scripts by the server's product. The driver is only a fallback, because the drivers of MySQL
 * and MariaDB work with both servers.
 */
final class SqlScripts {
    private SqlScripts() {}

    /** Replaces {@code @@platform@@} in a location. */
    static String resolve(DataSource dataSource, String location) {
        try (Connection connection = dataSource.getConnection()) {
            String name = Dialects.ofServer(connection).scriptName();
            if (name == null) {
                name = Dialects.ofDriver(connection).scriptName();
            }
            if (name == null) {
                throw new LeaseConfigurationException(
                        "lease.jdbc.initialize-schema is set, but Leasehold has no script for the database "
                                + Dialects.describeServer(connection) + ", and is not tested with it.",
                        "Use PostgreSQL, MySQL, MariaDB or H2, or another store. To try this database, create the tables"
                                + " yourself and remove the property." + ChangeAdvice.BEFORE_A_MOVE);
            }
            return location.replace("@@platform@@", name);
        } catch (SQLException e) {
            throw new CannotGetJdbcConnectionException(
                    "Can't determine the database for lease.jdbc.initialize-schema", e);
        }
    }
}
