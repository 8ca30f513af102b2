package io.leasehold.spring.autoconfigure.internal.jdbc;

import java.util.List;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.jdbc.EmbeddedDatabaseConnection;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.DatabaseInitializationMode;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.jdbc.datasource.init.ScriptException;

/**
 * Creates and migrates the tables. It retries, because instances that start together create the tables concurrently, and "if not
 * exists" isn't atomic in every database.
 */
public final class SchemaInitializer extends DataSourceScriptDatabaseInitializer {
    private static final Logger LOG = LoggerFactory.getLogger(SchemaInitializer.class);
    private static final String SCRIPTS = "classpath:io/leasehold/jdbc/schema-@@platform@@.sql";
    private static final int ATTEMPTS = 3;

    public SchemaInitializer(DataSource dataSource, DatabaseInitializationMode mode) {
        super(dataSource, settings(dataSource, mode));
    }

    private static DatabaseInitializationSettings settings(DataSource dataSource, DatabaseInitializationMode mode) {
        DatabaseInitializationSettings settings = new DatabaseInitializationSettings();
        if (mode == DatabaseInitializationMode.ALWAYS || EmbeddedDatabaseConnection.isEmbedded(dataSource)) {
            settings.setSchemaLocations(List.of(SqlScripts.resolve(dataSource, SCRIPTS)));
        }
        settings.setMode(mode);
        return settings;
    }

    @Override
    protected void runScripts(Scripts scripts) {
        for (int attempt = 1; attempt < ATTEMPTS; attempt++) {
            try {
                migrateAndCreate(scripts);
                return;
            } catch (ScriptException e) {
                LOG.debug("The tables of the lease could not be created; another instance may be doing it", e);
            }
        }
        migrateAndCreate(scripts);
    }

    /** In this order, because H2 drops the table during a migration, and another instance must not create it then. */
    private void migrateAndCreate(Scripts scripts) {
        LeaseTableMigration.runIfNeeded(getDataSource());
        super.runScripts(scripts);
    }
}
