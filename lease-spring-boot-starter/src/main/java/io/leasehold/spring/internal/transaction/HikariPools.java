package io.leasehold.spring.internal.transaction;

import com.zaxxer.hikari.HikariDataSource;
import java.util.Locale;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.jdbc.DataSourceUnwrapper;
import org.springframework.util.ClassUtils;

/** Reads the settings of a HikariCP pool without opening it. Works without HikariCP, which is optional. */
public final class HikariPools {
    static final int DEFAULT_SIZE = 10;

    private HikariPools() {}

    /** The usual default for another pool. */
    static int size(DataSource dataSource) {
        HikariDataSource pool = unwrap(dataSource);
        return pool == null ? DEFAULT_SIZE : pool.getMaximumPoolSize();
    }

    /** Zero for another pool. */
    public static long leakThresholdMs(DataSource dataSource) {
        HikariDataSource pool = unwrap(dataSource);
        return pool == null ? 0 : pool.getLeakDetectionThreshold();
    }

    /** The URL and the names of the driver's properties, in lower case. Null for an open pool, and for another pool. */
    public static @Nullable String settingsIfClosed(DataSource dataSource) {
        HikariDataSource pool = unwrap(dataSource);
        return pool == null || pool.isRunning()
                ? null
                : (pool.getJdbcUrl() + " " + pool.getDataSourceProperties().keySet()).toLowerCase(Locale.ROOT);
    }

    private static @Nullable HikariDataSource unwrap(DataSource dataSource) {
        ClassLoader loader = HikariPools.class.getClassLoader();
        return ClassUtils.isPresent("com.zaxxer.hikari.HikariDataSource", loader)
                        && ClassUtils.isPresent("org.springframework.boot.jdbc.DataSourceUnwrapper", loader)
                ? DataSourceUnwrapper.unwrap(dataSource, HikariDataSource.class)
                : null;
    }
}
