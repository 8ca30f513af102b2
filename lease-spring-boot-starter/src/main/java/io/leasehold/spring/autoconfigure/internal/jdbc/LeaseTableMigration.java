package io.leasehold.spring.autoconfigure.internal.jdbc;

import io.leasehold.internal.sql.Dialects;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.ResultSetExtractor;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.init.DatabasePopulatorUtils;
import org.springframework.jdbc.datasource.init.ScriptException;
import org.springframework.jdbc.datasource.init.ScriptUtils;

/** Adds the columns that the table {@code lease} of release 29346d7 lacks. */
final class LeaseTableMigration {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseTableMigration.class);
    private static final String SCRIPT = "io/leasehold/jdbc/migrate-1-to-2-@@platform@@.sql";
    private static final Set<String> FORMAT_1 =
            Set.of("name", "epoch", "sequence", "holder", "claim", "ttl", "expires_at", "released");
    private static final Set<String> ADDED = Set.of("state", "process", "terms");

    private LeaseTableMigration() {}

    /** Reads the columns first, because an alter statement locks the table even if it changes nothing. */
    static void runIfNeeded(DataSource dataSource) {
        Set<String> columns = columns(dataSource);
        if (columns.containsAll(FORMAT_1) && !columns.containsAll(ADDED)) {
            String script = SqlScripts.resolve(dataSource, SCRIPT);
            LOG.info("Migrating the table lease with {}", script);
            DatabasePopulatorUtils.execute(connection -> run(connection, script), dataSource);
        }
    }

    private static void run(Connection connection, String script) {
        try {
            ScriptUtils.executeSqlScript(
                    connection, new ClassPathResource(script, LeaseTableMigration.class.getClassLoader()));
        } catch (ScriptException e) {
            try {
                Dialects.ofDriver(connection).cleanUpMigration(connection);
            } catch (SQLException alsoFailed) {
                e.addSuppressed(alsoFailed);
            }
            throw e;
        }
    }

    private static Set<String> columns(DataSource dataSource) {
        try {
            ResultSetExtractor<Set<String>> names = LeaseTableMigration::names;
            return JdbcClient.create(dataSource)
                    .sql("select * from lease where 1 = 0")
                    .query(names);
        } catch (RuntimeException e) {
            LOG.debug("The table lease is missing or unreadable, and is not migrated", e);
            return Set.of();
        }
    }

    private static Set<String> names(ResultSet result) throws SQLException {
        ResultSetMetaData columns = result.getMetaData();
        Set<String> names = new HashSet<>();
        for (int i = 1; i <= columns.getColumnCount(); i++) {
            names.add(columns.getColumnName(i).toLowerCase(Locale.ROOT));
        }
        return names;
    }
}
