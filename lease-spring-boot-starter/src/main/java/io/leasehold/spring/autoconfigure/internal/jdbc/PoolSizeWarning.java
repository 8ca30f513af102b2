package io.leasehold.spring.autoconfigure.internal.jdbc;

import java.util.Objects;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.jdbc.metadata.CompositeDataSourcePoolMetadataProvider;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadata;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;

/** Warns if the lease would keep the only connection of a pool. */
public final class PoolSizeWarning {
    private static final Logger LOG = LoggerFactory.getLogger(PoolSizeWarning.class);

    private PoolSizeWarning() {}

    public static void check(DataSource dataSource, ListableBeanFactory beans) {
        DataSourcePoolMetadata pool = new CompositeDataSourcePoolMetadataProvider(
                        beans.getBeansOfType(DataSourcePoolMetadataProvider.class)
                                .values())
                .getDataSourcePoolMetadata(dataSource);
        if (pool != null && Objects.equals(pool.getMax(), 1)) {
            LOG.warn("The lease's connection pool has a maximum size of 1, and the lease keeps that connection. The"
                    + " application gets no connection from this pool, and the lease can't replace its"
                    + " connection. Set the size to 2 or more (spring.datasource.hikari.maximum-pool-size)");
        }
    }
}
