package io.leasehold.spring.autoconfigure.internal.jdbc;

import io.leasehold.internal.DatabaseProduct;
import io.leasehold.store.LeaseConfigurationException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Locale;
import javax.sql.DataSource;
import org.springframework.jdbc.CannotGetJdbcConnectionException;

/** Selects the library's SQL scripts by the server, not by the driver: the drivers of MySQL and MariaDB serve both. */
final class SqlScripts {
    private SqlScripts() {}

    /** Replaces {@code @@platform@@} in a location. */
    static String resolve(DataSource dataSource, String location) {
        try (Connection connection = dataSource.getConnection()) {
            DatabaseProduct product = DatabaseProduct.of(connection);
            if (product == DatabaseProduct.OTHER && DatabaseProduct.POSTGRESQL.matchesDriverOf(connection)) {
                product = DatabaseProduct.POSTGRESQL;
            }
            if (product == DatabaseProduct.OTHER) {
                throw new LeaseConfigurationException(
                        "lease.jdbc.initialize-schema is set, but Leasehold has no script for the database "
                                + DatabaseProduct.describe(connection) + ", and is not tested with it.",
                        "Use PostgreSQL, MySQL, MariaDB or H2, or another store. To try this database, create the tables"
                                + " yourself and remove the property.");
            }
            return location.replace("@@platform@@", product.name().toLowerCase(Locale.ROOT));
        } catch (SQLException e) {
            throw new CannotGetJdbcConnectionException(
                    "Can't determine the database for lease.jdbc.initialize-schema", e);
        }
    }
}
