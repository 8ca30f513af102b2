package io.leasehold.sample;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Requirements;
import io.leasehold.faults.Ports;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.NullMarked;
import org.springframework.http.HttpMethod;
import org.springframework.http.MediaType;
import org.springframework.http.client.SimpleClientHttpRequestFactory;
import org.springframework.web.client.RestClient;

/** Google's emulator with the subscription {@code orders}, and the processes that a test runs beside it. */
@NullMarked
final class PubSubProcesses implements AutoCloseable {
    static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** Without this jar from the starter's build, the emulator keeps sending messages to closed connections. */
    private static final Path GRPC = Path.of("../lease-spring-boot-starter/target/pubsub-emulator/grpc-api.jar");

    private final Path directory;
    private final Map<String, Process> processes = new HashMap<>();
    private final int emulatorPort = Ports.reserve();
    private final RestClient http = RestClient.builder()
            .requestFactory(new SimpleClientHttpRequestFactory())
            .build();

    /** @param directory for the logs and the lease */
    PubSubProcesses(Path directory) {
        this.directory = directory;
    }

    /** Skips the test if the emulator isn't installed. */
    void startEmulator() throws IOException {
        start(
                "emulator",
                java(
                        "-cp",
                        GRPC.toRealPath() + File.pathSeparator + Requirements.pubSubEmulator(),
                        "com.google.cloud.pubsub.testing.v1.Main",
                        "--host=127.0.0.1",
                        "--port=" + emulatorPort));
        awaitLog("emulator", "Server started");
        send(HttpMethod.PUT, "topics/orders", "{}");
        send(HttpMethod.PUT, "subscriptions/orders", "{\"topic\": \"projects/demo/topics/orders\"}");
    }

    Process startInstance(String name, int port, Path jar, String... arguments) throws IOException {
        return start(name, instance(port, jar, arguments));
    }

    List<String> instance(int port, Path jar, String... arguments) {
        List<String> command = java("-Djava.io.tmpdir=" + directory, "-jar", jar.toString());
        command.addAll(List.of(arguments));
        command.addAll(List.of(
                "--spring.cloud.gcp.pubsub.emulator-host=127.0.0.1:" + emulatorPort,
                "--server.address=127.0.0.1",
                "--server.port=" + port,
                "--lease.ttl=1h",
                "--lease.renew-interval=1s"));
        return command;
    }

    Process start(String name, List<String> command) throws IOException {
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve(name).toFile())
                .start();
        processes.put(name, process);
        return process;
    }

    /** Where the quickstart keeps its lease. */
    Path lease() {
        return directory.resolve("orders");
    }

    String log(String name) throws IOException {
        return Files.readString(directory.resolve(name), StandardCharsets.ISO_8859_1);
    }

    void awaitLog(String name, String text) {
        Process process = Objects.requireNonNull(processes.get(name));
        await().atMost(TIMEOUT)
                .failFast(() -> {
                    assertThat(process.isAlive())
                            .as("%s runs: %s", name, log(name))
                            .isTrue();
                })
                .untilAsserted(() -> assertThat(log(name)).contains(text));
    }

    void publish(int number) {
        String data =
                Base64.getEncoder().encodeToString(("{\"number\":" + number + "}").getBytes(StandardCharsets.UTF_8));
        send(HttpMethod.POST, "topics/orders:publish", "{\"messages\": [{\"data\": \"" + data + "\"}]}");
    }

    String get(int port, String path, Object... variables) {
        return Objects.requireNonNull(http.get()
                .uri("http://127.0.0.1:" + port + path, variables)
                .retrieve()
                .body(String.class));
    }

    @Override
    public void close() {
        processes.values().forEach(process -> process.destroyForcibly().onExit().join());
    }

    private void send(HttpMethod method, String path, String json) {
        http.method(method)
                .uri("http://127.0.0.1:" + emulatorPort + "/v1/projects/demo/" + path)
                .contentType(MediaType.APPLICATION_JSON)
                .body(json)
                .retrieve()
                .toBodilessEntity();
    }

    private static List<String> java(String... arguments) {
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-XX:TieredStopAtLevel=1"));
        command.addAll(List.of(arguments));
        return command;
    }
}
