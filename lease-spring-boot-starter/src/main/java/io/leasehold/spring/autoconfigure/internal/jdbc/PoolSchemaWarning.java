package io.leasehold.spring.autoconfigure.internal.jdbc;

import io.leasehold.internal.CheckWarnings;
import io.leasehold.spring.internal.transaction.HikariPools;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Warns if a rollback can undo the schema of a pooled connection. Leasehold doesn't commit the schema itself, because a
 * service whose tables are already in the default schema would get a second lease.
 */
public final class PoolSchemaWarning {
    private static final Logger LOG = LoggerFactory.getLogger(PoolSchemaWarning.class);

    private PoolSchemaWarning() {}

    /** Checks the pools that no {@link JdbcStoreFactory} has checked. Creates no lazy bean. */
    public static void checkOtherPools(ConfigurableListableBeanFactory beans) {
        existing(DataSource.class, beans)
                .filter(pool -> existing(JdbcStoreFactory.class, beans).noneMatch(stores -> stores.uses(pool)))
                .forEach(PoolSchemaWarning::check);
    }

    private static <T> Stream<T> existing(Class<T> type, ConfigurableListableBeanFactory beans) {
        return Stream.of(beans.getBeanNamesForType(type, false, false))
                .filter(beans::containsSingleton)
                .map(name -> beans.getBean(name))
                .filter(type::isInstance)
                .map(type::cast);
    }

    static void check(DataSource dataSource) {
        String schema;
        try {
            schema = HikariPools.uncommittedSchema(dataSource);
        } catch (RuntimeException e) {
            // A scoped or routing data source may have no pool at the moment.
            LOG.debug("Can't read the schema of a pool", e);
            return;
        }
        if (schema != null && !schema.equals("public")) {
            CheckWarnings.log(
                    LOG,
                    "HikariCP doesn't commit the schema '{}', because auto-commit is off. A rollback, as in Leasehold's"
                            + " startup checks, can undo it, so queries can miss their tables, and the lease's tables may"
                            + " be in public. Follow \"A pool's schema\" in lease-core/docs/jdbc.md: changing only the"
                            + " pool can create a second lease",
                    schema);
        }
    }
}
