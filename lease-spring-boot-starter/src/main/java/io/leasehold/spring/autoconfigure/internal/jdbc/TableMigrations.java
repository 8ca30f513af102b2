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

/**
 * Upgrades the tables of earlier releases. Recognizes them by their columns, so that it never alters an application
 * table of the same name.
 */
record TableMigrations(DataSource dataSource, TableNames tables) {
    private static final Logger LOG = LoggerFactory.getLogger(TableMigrations.class);
    private static final String SCRIPT = "io/leasehold/jdbc/migrate-1-to-2-@@platform@@.sql";
    private static final Set<String> FORMAT_1 =
            Set.of("name", "epoch", "sequence", "holder", "claim", "ttl", "expires_at", "released");
    private static final Set<String> ADDED = Set.of("state", "process", "terms");

    private static final Set<String> STATES = Set.of("name", "lease_id", "holder", "epoch", "sequence", "entries");

    /**
     * Adds the columns that format 1 lacks. Checks for them first, because an alter statement always locks the table.
     */
    void migrateLeases() {
        Set<String> columns = columns(tables.leases());
        if (columns.containsAll(FORMAT_1) && !columns.containsAll(ADDED)) {
            String script = SqlScripts.resolve(dataSource, SCRIPT);
            LOG.info("Migrating the table {} with {}", tables.leases(), script);
            DatabasePopulatorUtils.execute(connection -> run(connection, script), dataSource);
        }
    }

    /** Whether both tables exist, and this user may read them. */
    boolean tablesExist() {
        return !columns(tables.leases()).isEmpty() && !columns(tables.states()).isEmpty();
    }

    void upgradeStates() {
        if (columns(tables.states()).containsAll(STATES)) {
            DatabasePopulatorUtils.execute(
                    connection -> Dialects.ofServer(connection).upgradeStateTable(connection, tables.states()),
                    dataSource);
        }
    }

    private void run(Connection connection, String script) {
        try {
            ScriptUtils.executeSqlScript(
                    connection, tables.applyTo(new ClassPathResource(script, TableMigrations.class.getClassLoader())));
        } catch (ScriptException e) {
            try {
                Dialects.ofDriver(connection).cleanUpMigration(connection);
            } catch (SQLException alsoFailed) {
                e.addSuppressed(alsoFailed);
            }
            throw e;
        }
    }

    private Set<String> columns(String table) {
        try {
            ResultSetExtractor<Set<String>> names = TableMigrations::names;
            return JdbcClient.create(dataSource)
                    .sql("select * from " + table + " where 1 = 0")
                    .query(names);
        } catch (RuntimeException e) {
            LOG.debug("The table {} is missing or unreadable", table, e);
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
