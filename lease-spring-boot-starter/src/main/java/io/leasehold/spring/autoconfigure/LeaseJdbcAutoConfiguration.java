package io.leasehold.spring.autoconfigure;

import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import io.leasehold.store.LeaseConfigurationException;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.jdbc.EmbeddedDatabaseConnection;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.jdbc.metadata.CompositeDataSourcePoolMetadataProvider;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadata;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.boot.sql.init.DatabaseInitializationMode;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.boot.sql.init.dependency.DatabaseInitializationDependencyConfigurer;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.jdbc.datasource.init.ScriptException;

/** Leases and states in the application's database, where it has a {@link DataSource}. */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
            "org.springframework.boot.jdbc.autoconfigure.XADataSourceAutoConfiguration",
            "org.springframework.boot.jdbc.autoconfigure.JndiDataSourceAutoConfiguration"
        })
@ConditionalOnClass(DependsOnDatabaseInitialization.class)
@ConditionalOnBean(DataSource.class)
@ConditionalOnStore(Store.JDBC)
@EnableConfigurationProperties(LeaseJdbcProperties.class)
@Import(DatabaseInitializationDependencyConfigurer.class)
final class LeaseJdbcAutoConfiguration {
    static final String SCRIPTS = "classpath:io/leasehold/jdbc/schema-@@platform@@.sql";

    LeaseJdbcAutoConfiguration() {}

    /**
     * After whatever creates tables, such as Flyway, has done so. The data source is looked up now, not with the first lease,
     * so that the context closes it after the stores, which give their connections back.
     */
    @Bean
    @DependsOnDatabaseInitialization
    @ConditionalOnMissingBean
    JdbcBackEnd leaseJdbcStores(LeaseJdbcProperties properties, ListableBeanFactory beans) {
        return new JdbcBackEnd(properties, LeaseDataSources.find(properties, beans));
    }

    /** Warns of a pool whose only connection the lease keeps. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(DataSourcePoolMetadataProvider.class)
    static final class PoolSize {
        private static final Logger LOG = LoggerFactory.getLogger(PoolSize.class);

        @Bean
        @ConditionalOnMissingBean(name = "leasePoolSizeWarning")
        SmartInitializingSingleton leasePoolSizeWarning(
                LeaseProperties lease, LeaseJdbcProperties properties, ListableBeanFactory beans) {
            return () -> {
                DataSourcePoolMetadata pool = new CompositeDataSourcePoolMetadataProvider(
                                beans.getBeansOfType(DataSourcePoolMetadataProvider.class)
                                        .values())
                        .getDataSourcePoolMetadata(LeaseDataSources.find(properties, beans));
                if (lease.store() == Store.JDBC && pool != null && Objects.equals(pool.getMax(), 1)) {
                    LOG.warn(
                            "The lease's connection pool has a maximum size of 1, and the lease keeps that connection. The application"
                                    + " gets no connection from this pool, and the lease can't exchange its own. Set the size to 2 or more"
                                    + " (spring.datasource.hikari.maximum-pool-size)");
                }
            };
        }
    }

    /** Matches unless the mode binds to "never". */
    static final class OnSchemaInitialization extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            String name = "lease.jdbc.initialize-schema";
            DatabaseInitializationMode mode = Binder.get(context.getEnvironment())
                    .bind(name, DatabaseInitializationMode.class)
                    .orElse(DatabaseInitializationMode.NEVER);
            return new ConditionOutcome(mode != DatabaseInitializationMode.NEVER, name + " is " + mode);
        }
    }

    /** The tables, where the application asks for them. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(DataSourceScriptDatabaseInitializer.class)
    @Conditional(OnSchemaInitialization.class)
    static final class Schema {

        @Bean
        @ConditionalOnMissingBean(name = "leaseSchemaInitializer")
        DataSourceScriptDatabaseInitializer leaseSchemaInitializer(
                LeaseJdbcProperties properties, ListableBeanFactory beans) {
            if (!properties.table().equals("lease") || !properties.stateTable().equals("lease_state")) {
                throw new LeaseConfigurationException(
                        "lease.jdbc.initialize-schema creates the tables lease and lease_state, and lease.jdbc.table is '"
                                + properties.table() + "' and lease.jdbc.state-table is '" + properties.stateTable()
                                + "'.",
                        "Create the tables yourself, or leave the two properties out.");
            }
            DataSource dataSource = LeaseDataSources.find(properties, beans);
            DatabaseInitializationSettings settings = new DatabaseInitializationSettings();
            if (properties.initializeSchema() == DatabaseInitializationMode.ALWAYS
                    || EmbeddedDatabaseConnection.isEmbedded(dataSource)) {
                settings.setSchemaLocations(List.of(SqlScripts.resolve(dataSource, SCRIPTS)));
            }
            settings.setMode(properties.initializeSchema());
            return new SchemaInitializer(dataSource, settings);
        }

        /** Replicas that start together create the tables together, and "if not exists" does not part them everywhere. */
        private static final class SchemaInitializer extends DataSourceScriptDatabaseInitializer {
            private static final Logger LOG = LoggerFactory.getLogger(SchemaInitializer.class);
            private static final int ATTEMPTS = 3;

            SchemaInitializer(DataSource dataSource, DatabaseInitializationSettings settings) {
                super(dataSource, settings);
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
    }
}
