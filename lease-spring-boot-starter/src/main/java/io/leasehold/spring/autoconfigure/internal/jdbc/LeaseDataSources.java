package io.leasehold.spring.autoconfigure.internal.jdbc;

import io.leasehold.store.LeaseConfigurationException;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.BeanNotOfRequiredTypeException;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;

/** Finds the application's DataSource for the lease. */
public final class LeaseDataSources {
    private LeaseDataSources() {}

    /** Returns the bean that {@code lease.jdbc.data-source} names, or else the only or primary one. */
    public static DataSource find(@Nullable String name, ListableBeanFactory beans) {
        DataSource found = lookUp(name, beans);
        PoolSchemas.requireCommitted(found);
        return found;
    }

    private static DataSource lookUp(@Nullable String name, ListableBeanFactory beans) {
        List<String> names = List.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, DataSource.class));
        if (name != null) {
            try {
                return beans.getBean(name, DataSource.class);
            } catch (NoSuchBeanDefinitionException | BeanNotOfRequiredTypeException e) {
                throw new LeaseConfigurationException(
                        "lease.jdbc.data-source is '" + name + "', but there is no such DataSource bean.",
                        "Set it to one of " + names + ". If the lease is in use, choose the one with its tables.",
                        e);
            }
        }
        DataSource only = beans.getBeanProvider(DataSource.class).getIfUnique();
        if (only == null) {
            throw new LeaseConfigurationException(
                    "A lease is kept in a database, and there are several DataSources without a single primary one: "
                            + names + ".",
                    "Set lease.jdbc.data-source to the name of one of them."
                            + " If the lease is in use, choose the one with its tables.");
        }
        return only;
    }
}
