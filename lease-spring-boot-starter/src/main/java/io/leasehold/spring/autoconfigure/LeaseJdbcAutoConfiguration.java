package io.leasehold.spring.autoconfigure;

import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import io.leasehold.spring.autoconfigure.internal.ServerStoreFactory;
import io.leasehold.spring.autoconfigure.internal.jdbc.JdbcStoreFactory;
import io.leasehold.spring.autoconfigure.internal.jdbc.LeaseDataSources;
import io.leasehold.spring.autoconfigure.internal.jdbc.PoolSizeWarning;
import io.leasehold.spring.autoconfigure.internal.jdbc.SchemaInitializer;
import io.leasehold.spring.autoconfigure.internal.jdbc.TableNames;
import javax.sql.DataSource;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.boot.sql.init.DatabaseInitializationMode;
import org.springframework.boot.sql.init.dependency.DatabaseInitializationDependencyConfigurer;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Keeps leases and states in the application's database, if it has a {@link DataSource}. */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
            "org.springframework.boot.jdbc.autoconfigure.XADataSourceAutoConfiguration",
            "org.springframework.boot.jdbc.autoconfigure.JndiDataSourceAutoConfiguration",
            "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
            "org.springframework.boot.autoconfigure.jdbc.XADataSourceAutoConfiguration",
            "org.springframework.boot.autoconfigure.jdbc.JndiDataSourceAutoConfiguration"
        })
@ConditionalOnClass(DependsOnDatabaseInitialization.class)
@ConditionalOnConnection(DataSource.class)
@ConditionalOnStore(Store.JDBC)
@EnableConfigurationProperties(LeaseJdbcProperties.class)
@Import(DatabaseInitializationDependencyConfigurer.class)
final class LeaseJdbcAutoConfiguration {

    LeaseJdbcAutoConfiguration() {}

    /**
     * Creates the factory after tools such as Flyway have created the tables. The data source is resolved eagerly, so
     * that the context closes it only after the stores have returned their connections.
     */
    @Bean
    @DependsOnDatabaseInitialization
    @ConditionalOnMissingBean
    static JdbcStoreFactory leaseJdbcStores(LeaseJdbcProperties properties, ListableBeanFactory beans) {
        return new JdbcStoreFactory(
                LeaseDataSources.find(properties.dataSource(), beans),
                new TableNames(properties.table(), properties.stateTable()),
                properties.notices());
    }

    /** The stores that the application would have if its properties selected them. */
    static ServerStoreFactory ofApplication(ApplicationContext context) {
        return leaseJdbcStores(
                Binder.get(context.getEnvironment()).bindOrCreate("lease.jdbc", LeaseJdbcProperties.class), context);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(DataSourcePoolMetadataProvider.class)
    static final class PoolSize {

        @Bean
        @ConditionalOnMissingBean(name = "leasePoolSizeWarning")
        SmartInitializingSingleton leasePoolSizeWarning(
                LeaseProperties lease, LeaseJdbcProperties properties, ListableBeanFactory beans) {
            return () -> {
                if (lease.store() == Store.JDBC) {
                    PoolSizeWarning.check(LeaseDataSources.find(properties.dataSource(), beans), beans);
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

    /** Creates the tables if {@code lease.jdbc.initialize-schema} is set. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(DataSourceScriptDatabaseInitializer.class)
    @Conditional(OnSchemaInitialization.class)
    static final class Schema {

        @Bean
        @ConditionalOnMissingBean(name = "leaseSchemaInitializer")
        DataSourceScriptDatabaseInitializer leaseSchemaInitializer(
                LeaseJdbcProperties properties, ListableBeanFactory beans) {
            return new SchemaInitializer(
                    LeaseDataSources.find(properties.dataSource(), beans),
                    properties.initializeSchema(),
                    new TableNames(properties.table(), properties.stateTable()));
        }
    }
}
