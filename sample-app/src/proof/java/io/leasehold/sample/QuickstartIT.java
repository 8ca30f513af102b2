package io.leasehold.sample;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Programs;
import io.leasehold.Requirements;
import io.leasehold.faults.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringBootVersion;
import org.springframework.web.client.RestClientException;
import tools.jackson.databind.json.JsonMapper;

/** Builds a copy of the quickstart outside the checkout, and follows the steps in the sample's README. */
@NullMarked
class QuickstartIT {
    private static final Path PROMETHEUS = Path.of("/usr/bin/prometheus");

    @TempDir
    static Path directory;

    private final int firstPort = Ports.reserve();
    private final int secondPort = Ports.reserve();
    private final int prometheusPort = Ports.reserve();

    @BeforeAll
    static void buildACopy() throws Exception {
        String script = Path.of("../.ci/build-quickstart").toRealPath().toString();

        assertThat(Programs.run(directory, List.of(script, "copy"), Duration.ofMinutes(10)))
                .contains("Tests run: 2, Failures: 0, Errors: 0, Skipped: 0");
    }

    @Test
    void itHasTheContainerOfTheReadmeAndTheCurrentSpringBoot() throws IOException {
        String source = Files.readString(inCopy("src/main/java/com/example/orders/OrderMessages.java"));

        assertThat(Files.readString(Path.of("../README.md"))).contains(source.substring(source.indexOf("import ")));
        assertThat(inCopy("pom.xml")).content().contains("<version>" + SpringBootVersion.getVersion() + "<");
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "Elsewhere, the standby waits for the ttl")
    void prometheusSeesTheGaugeRiseAndTheStandbyReplacesAKilledLeader() throws Exception {
        try (PubSubProcesses run = new PubSubProcesses(directory)) {
            run.startEmulator();
            startPrometheus(run);
            Process first = run.startInstance("first", firstPort, inCopy("target/orders.jar"));
            run.awaitLog("first", "Lease orders, epoch 1: starting the listener containers [orders]");
            run.startInstance("second", secondPort, inCopy("target/orders.jar"));
            run.awaitLog("second", "on standby");
            run.publish(1);
            run.awaitLog("first", "Received order 1");
            awaitOnly(run, secondPort, "lease_role == 0");

            makeTheGaugeRise(run);
            assertThat(run.log("first")).doesNotContain("stopping the listener containers");
            assertThat(run.log("second")).doesNotContain("starting the listener containers", "Received order");

            first.destroyForcibly().waitFor();
            run.awaitLog("second", "Lease orders, epoch 2: starting the listener containers [orders]");
            run.publish(2);
            run.awaitLog("second", "Received order 2");
            awaitOnly(run, secondPort, "lease_role == 1");
        }
    }

    private void makeTheGaugeRise(PubSubProcesses run) throws IOException {
        awaitOnly(run, firstPort, "lease_renew_unverified == 0 and lease_role == 1");

        Path away = Files.move(run.lease(), directory.resolve("away"));
        awaitOnly(run, firstPort, "lease_renew_unverified >= 2 and lease_renew_unverified_streak > 0");
        Files.move(away, run.lease());

        awaitOnly(run, firstPort, "ALERTS{alertname='LeaseRenewalsUnverified', alertstate='firing'}");
        awaitOnly(run, firstPort, "lease_renew_unverified_streak == 0 and lease_role == 1");
    }

    /** Uses the project's configuration, with other ports and shorter intervals. */
    private void startPrometheus(PubSubProcesses run) throws IOException {
        Requirements.require(Files.isExecutable(PROMETHEUS), PROMETHEUS + " is not installed");
        Path configuration = inCopy("prometheus.yml");
        Files.writeString(
                configuration,
                Files.readString(configuration)
                        .replace(":8080", ":" + firstPort)
                        .replace(":8081", ":" + secondPort)
                        .replace(": 5s", ": 2s"));
        run.start(
                "prometheus",
                List.of(
                        PROMETHEUS.toString(),
                        "--config.file=" + configuration,
                        "--storage.tsdb.path=" + inCopy("target/prometheus"),
                        "--web.listen-address=127.0.0.1:" + prometheusPort));
    }

    /** Waits until a query returns the instance with this port, and no other. */
    private void awaitOnly(PubSubProcesses run, int port, String query) {
        await(query)
                .atMost(PubSubProcesses.TIMEOUT)
                .ignoreExceptionsInstanceOf(RestClientException.class)
                .untilAsserted(() -> assertThat(JsonMapper.shared()
                                .readTree(run.get(prometheusPort, "/api/v1/query?query={query}", query))
                                .findValuesAsString("instance"))
                        .containsExactly("127.0.0.1:" + port));
    }

    private static Path inCopy(String path) {
        return directory.resolve("copy").resolve(path);
    }
}
