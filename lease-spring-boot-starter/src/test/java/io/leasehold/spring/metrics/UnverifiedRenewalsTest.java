package io.leasehold.spring.metrics;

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

    @Test
    void theGaugesFollowAnOutageOfH2() throws Throwable {
        String url = "jdbc:h2:mem:" + UUID.randomUUID();
        try (Connection connection = DriverManager.getConnection(url, "sa", "");
                Statement sql = connection.createStatement();
                OutageApplication application = new OutageApplication(
                        "lease.store=jdbc", "lease.jdbc.initialize-schema=always", "spring.datasource.url=" + url)) {
            sql.execute("set lock_timeout 60000");
            application.verifyOutage(
                    () -> sql.execute("alter table lease rename to moved"),
                    () -> sql.execute("alter table moved rename to lease"));
        }
    }
}
