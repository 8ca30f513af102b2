package io.leasehold.spring.autoconfigure.internal.jdbc;

import io.leasehold.spring.internal.transaction.HikariPools;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns once if HikariCP will report the connection that a lease keeps as a leak. Thread-safe. */
final class LeakDetectionWarning {
    private static final Logger LOG = LoggerFactory.getLogger(LeakDetectionWarning.class);

    /** Allows for an idle connection that is replaced up to two seconds late, and for borrowing the next one. */
    private static final Duration MARGIN = Duration.ofSeconds(3);

    private final DataSource dataSource;
    private final AtomicBoolean warned = new AtomicBoolean();

    LeakDetectionWarning(DataSource dataSource) {
        this.dataSource = dataSource;
    }

    /** @param kept how long a lease keeps a connection before it replaces it */
    void check(Duration kept) {
        long thresholdMs = HikariPools.leakThresholdMs(dataSource);
        long neededMs = kept.plus(MARGIN).toMillis();
        if (thresholdMs > 0 && thresholdMs < neededMs && warned.compareAndSet(false, true)) {
            LOG.warn(
                    "HikariCP reports a leak after {} ms, and the lease keeps each connection for about {} ms. These"
                            + " reports are harmless. To avoid them, set spring.datasource.hikari.leak-detection-threshold to"
                            + " {} or more",
                    thresholdMs,
                    kept.toMillis(),
                    neededMs);
        }
    }
}
