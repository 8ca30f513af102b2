package io.leasehold.spring.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.support.BootModules;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The gauges of unverified renewals on the stores that need no server. */
class UnverifiedRenewalsTest {
    @Test
    void theGaugesFollowAnOutageOfTheDirectory(@TempDir Path directory) throws Throwable {
        Path lease = directory.resolve("lease");
        Path moved = directory.resolve("moved");
        try (OutageApplication application = new OutageApplication("lease.file.path=" + lease)) {
            application.verifyOutage(() -> Files.move(lease, moved), () -> Files.move(moved, lease));
        }
    }

    /** The leases behind partitions run in real time. */
    @Test
    void aPartitionedLeaseHasTheSameGauges(@TempDir Path directory) throws Exception {
        Path leases = Files.createDirectory(directory.resolve("leases"));
        Path moved = directory.resolve("moved");
        try (OutageApplication application = new OutageApplication(
                "lease.file.path=" + leases,
                "lease.leases.orders.partitions=2",
                "lease.renew-interval=200ms",
                "management.health.partitions.enabled=true")) {
            await().until(() -> application.get("lease").contains("\"held\":2"));
            assertThat(application.gauges().count()).isZero();

            Files.move(leases, moved);
            await().until(() -> application.gauges().streak() >= 2);
            assertThat(application.json("lease", "/partitioned/orders").streak())
                    .isGreaterThanOrEqualTo(2);
            assertThat(application.json("health/partitions", "/details").streak())
                    .isGreaterThanOrEqualTo(2);

            Files.move(moved, leases);
            await().until(() -> application.gauges().streak() == 0);
            assertThat(application.gauges().count()).isGreaterThanOrEqualTo(2);
            assertThat(application.gauges())
                    .isEqualTo(application.json("lease", "/partitioned/orders"))
                    .isEqualTo(application.json("health/partitions", "/details"));
        }
    }

    @Test
    void theGaugesFollowAnOutageOfH2() throws Throwable {
        String url = "jdbc:h2:mem:" + UUID.randomUUID();
        try (Connection connection = DriverManager.getConnection(url, "sa", "");
                Statement sql = connection.createStatement();
                OutageApplication application = new OutageApplication(
                        BootModules.forActuator("micrometer", "jdbc"),
                        "lease.store=jdbc",
                        "lease.jdbc.initialize-schema=always",
                        "spring.datasource.url=" + url)) {
            sql.execute("set lock_timeout 60000");
            application.verifyOutage(
                    () -> sql.execute("alter table lease rename to moved"),
                    () -> sql.execute("alter table moved rename to lease"));
        }
    }
}
