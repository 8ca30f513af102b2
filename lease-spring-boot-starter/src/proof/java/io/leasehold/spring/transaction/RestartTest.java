package io.leasehold.spring.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.jdbc.PostgresServer;
import io.leasehold.spring.support.BootModules;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A lone application that is killed and started again. Its ttl is an hour, so a takeover proves that it detected the crash. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "Crash detection needs Linux's /proc")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("full")
class RestartTest {
    private static final int RESTARTS = Integer.getInteger("leasehold.restarts", 2);

    @Test
    void itHoldsAllLeasesAndPartitionsForItsStartupWork(@TempDir Path directory) throws Exception {
        String url = PostgresServer.url() + "?user=postgres";
        try (StoringProcesses run =
                new StoringProcesses("restart", RestartingProgram.class, List.of(), url, directory)) {
            run.useTtl(Duration.ofHours(1));
            for (int number = 0; number <= RESTARTS; number++) {
                run.start(
                        "--lease.renew-interval=1s",
                        "--lease.leases.restart-orders.start-attempts=1",
                        "--lease.leases.restart-reports.start-attempts=1",
                        "--lease.leases.restart-feeds.partitions=4",
                        "--" + BootModules.only("jdbc", "transaction"));
                run.awaitLog(number, RestartingProgram.RENEWED);
                assertThat(run.log(number)).contains("Startup work: 2 leases, 4 partitions");
                run.kill(number);
            }
        }
    }
}
