package io.leasehold.spring.transaction;

import com.arjuna.ats.internal.jta.transaction.arjunacore.TransactionManagerImple;
import com.arjuna.ats.internal.jta.transaction.arjunacore.TransactionSynchronizationRegistryImple;
import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.supplier.AgroalDataSourceConfigurationSupplier;
import io.agroal.narayana.NarayanaTransactionIntegration;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.jdbc.DatabaseDriver;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.jta.JtaTransactionManager;

/** Narayana, with Agroal as its pool. */
@NullMarked
public final class Jta {
    static {
        // Keeps Narayana's files in the build directory, and opens no port.
        System.setProperty("ObjectStoreEnvironmentBean.objectStoreDir", "target/narayana");
        System.setProperty("CoordinatorEnvironmentBean.transactionStatusManagerEnable", "false");
        // Its default would end a transaction after a minute of real time.
        System.setProperty("CoordinatorEnvironmentBean.defaultTimeout", "0");
        System.setProperty(
                "CoreEnvironmentBean.processImplementationClassName",
                "com.arjuna.ats.internal.arjuna.utils.UuidProcessId");
    }

    private Jta() {}

    public static JtaTransactionManager transactionManager() {
        return new JtaTransactionManager(new TransactionManagerImple());
    }

    public static AgroalDataSource xaPool(String url) {
        AgroalDataSourceConfigurationSupplier settings = new AgroalDataSourceConfigurationSupplier();
        settings.connectionPoolConfiguration()
                .maxSize(60)
                .transactionIntegration(new NarayanaTransactionIntegration(
                        new TransactionManagerImple(), new TransactionSynchronizationRegistryImple()))
                .connectionFactoryConfiguration()
                .jdbcUrl(url)
                .connectionProviderClassName(DatabaseDriver.fromJdbcUrl(url).getXaDataSourceClassName());
        return new io.agroal.pool.DataSource(settings.get());
    }

    public static LocalContainerEntityManagerFactoryBean hibernate(DataSource pool, Class<?> entity) {
        LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
        factory.setJtaDataSource(pool);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setManagedTypes(PersistenceManagedTypes.of(entity.getName()));
        factory.setJpaPropertyMap(Map.of("hibernate.transaction.jta.platform", "Narayana"));
        return factory;
    }
}
