package io.leasehold.sample;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.abort;

import io.leasehold.faults.Ports;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.http.HttpMethod;
import org.springframework.http.MediaType;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.util.StringUtils;
import org.springframework.web.client.RestClient;

/** The README's steps for the role {@code pubsub}, with the built jar. Skipped where Google's emulator isn't installed. */
@NullMarked
@Tag("full")
class PubSubRoleIT {
    private static final Duration LONG = Duration.ofMinutes(3);

    private final List<Process> processes = new ArrayList<>();
    private final int emulatorPort = Ports.reserve();

    private final RestClient http = RestClient.builder()
            .requestFactory(new SimpleClientHttpRequestFactory())
            .build();

    @TempDir
    Path directory;

    @AfterEach
    void endAll() throws InterruptedException {
        for (Process process : processes) {
            process.destroyForcibly().waitFor();
        }
    }

    @Test
    void onlyTheLeaderReceivesAndTheStandbyTakesOver() throws IOException {
        java("emulator", findEmulator(), "--host=127.0.0.1", "--port=" + emulatorPort);
        awaitLog("emulator", "Server started");
        send(HttpMethod.PUT, "topics/orders", "{}");
        send(HttpMethod.PUT, "subscriptions/orders", "{\"topic\": \"projects/demo/topics/orders\"}");
        int port = Ports.reserve();
        Process first = instance("first", port);
        awaitLog("first", "leads with epoch 1");
        instance("second", Ports.reserve());
        awaitLog("second", "on standby");

        publish(1);
        awaitLog("first", "Received order 1");
        assertThat(http.get()
                        .uri("http://127.0.0.1:" + port + "/actuator/prometheus")
                        .retrieve()
                        .body(String.class))
                .contains("lease_renew_unverified{name=\"orders\"} ");

        first.destroy();
        awaitLog("second", "leads with epoch 2");
        publish(2);

        awaitLog("second", "Received order 2");
        assertThat(directory.resolve("second")).content().doesNotContain("Received order 1");
    }

    private Process instance(String name, int port) throws IOException {
        return java(
                name,
                System.getProperty("sample.jar"),
                "pubsub",
                "--spring.cloud.gcp.project-id=demo",
                "--spring.cloud.gcp.pubsub.emulator-host=127.0.0.1:" + emulatorPort,
                "--spring.cloud.gcp.pubsub.subscriber.max-duration-per-ack-extension=10",
                "--server.port=" + port,
                "--lease.ttl=1h",
                "--lease.renew-interval=1s",
                "--lease.file.path=" + directory.resolve("lease"));
    }

    private Process java(String name, String jar, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-jar",
                jar));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(name).toFile())
                .start();
        processes.add(process);
        return process;
    }

    private void awaitLog(String name, String text) {
        await().atMost(LONG)
                .untilAsserted(
                        () -> assertThat(directory.resolve(name)).content().contains(text));
    }

    private void publish(int number) {
        String data =
                Base64.getEncoder().encodeToString(("{\"number\":" + number + "}").getBytes(StandardCharsets.UTF_8));
        send(HttpMethod.POST, "topics/orders:publish", "{\"messages\": [{\"data\": \"" + data + "\"}]}");
    }

    private void send(HttpMethod method, String path, String json) {
        http.method(method)
                .uri("http://127.0.0.1:" + emulatorPort + "/v1/projects/demo/" + path)
                .contentType(MediaType.APPLICATION_JSON)
                .body(json)
                .retrieve()
                .toBodilessEntity();
    }

    /** Looks beside each {@code gcloud} on the path. */
    private static String findEmulator() throws IOException {
        for (String entry : StringUtils.tokenizeToStringArray(System.getenv("PATH"), File.pathSeparator)) {
            Path gcloud = Path.of(entry, "gcloud");
            Path lib = Files.exists(gcloud)
                    ? gcloud.toRealPath().resolveSibling("../platform/pubsub-emulator/lib")
                    : gcloud;
            if (Files.isDirectory(lib)) {
                try (DirectoryStream<Path> jars = Files.newDirectoryStream(lib, "*.jar")) {
                    for (Path jar : jars) {
                        return jar.toString();
                    }
                }
            }
        }
        return abort("Google's Pub/Sub emulator is not installed (package google-cloud-cli-pubsub-emulator)");
    }
}
