package io.leasehold.spring.internal.transaction;

import com.zaxxer.hikari.HikariDataSource;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.jdbc.DataSourceUnwrapper;
import org.springframework.util.ClassUtils;

/** Reads the settings of a HikariCP pool without opening it. Works without HikariCP, which is optional. */
public final class HikariPools {
    static final int DEFAULT_SIZE = 10;
    private static final Pattern COMMIT = Pattern.compile("\\bcommit\\b", Pattern.CASE_INSENSITIVE);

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

    /** The schema that the pool sets on PostgreSQL without committing it. Null if there is none, and for another pool. */
    public static @Nullable String uncommittedSchema(DataSource dataSource) {
        HikariDataSource pool = unwrap(dataSource);
        if (pool == null || pool.isAutoCommit()) {
            return null;
        }
        String driver = pool.getJdbcUrl() + " " + pool.getDataSourceClassName();
        boolean isPostgres = driver.contains(":postgresql:") || driver.contains("org.postgresql.");
        String initSql = pool.getConnectionInitSql();
        boolean commits = initSql != null
                && (pool.isIsolateInternalQueries() || COMMIT.matcher(initSql).find());
        boolean isDefault = Pattern.compile("currentSchema=" + Pattern.quote(String.valueOf(pool.getSchema())) + "\\b")
                .matcher(driver + pool.getDataSourceProperties())
                .find();
        return isPostgres && !commits && !isDefault ? pool.getSchema() : null;
    }

    /** The statement that the pool runs on each new connection. Empty if there is none, and for another pool. */
    public static String initSql(DataSource dataSource) {
        HikariDataSource pool = unwrap(dataSource);
        return pool == null ? "" : Objects.requireNonNullElse(pool.getConnectionInitSql(), "");
    }

    /** Does nothing if the pool has started, because its settings are sealed then. */
    public static void setInitSql(DataSource dataSource, String sql) {
        HikariDataSource pool = unwrap(dataSource);
        if (pool != null && pool.getHikariPoolMXBean() == null) {
            pool.setConnectionInitSql(sql);
        }
    }

    private static @Nullable HikariDataSource unwrap(DataSource dataSource) {
        ClassLoader loader = HikariPools.class.getClassLoader();
        return ClassUtils.isPresent("com.zaxxer.hikari.HikariDataSource", loader)
                        && ClassUtils.isPresent("org.springframework.boot.jdbc.DataSourceUnwrapper", loader)
                ? DataSourceUnwrapper.unwrap(dataSource, HikariDataSource.class)
                : null;
    }
}
