package io.leasehold.spring.metrics;

import static org.awaitility.Awaitility.await;

import io.leasehold.faults.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.databind.json.JsonMapper;

/** A real Prometheus server in a process of its own, with the starter's alert rules. It asks its targets every two seconds. */
final class PrometheusServer implements AutoCloseable {
    private static final String HOST = InetAddress.getLoopbackAddress().getHostAddress();
    private static final Pattern VALUE = Pattern.compile("\\[[0-9.]+,\"[0-9.e+-]+\"]");

    private final HttpClient client = HttpClient.newHttpClient();
    private final Instant begun = Instant.now();
    private final String address;
    private final Process process;

    /** Returns when it answers. */
    PrometheusServer(Path directory, int... targets) throws IOException {
        address = HOST + ":" + Ports.reserve();
        Path configuration = directory.resolve("prometheus.yml");
        Files.writeString(configuration, """
                global: { scrape_interval: 2s, evaluation_interval: 5s }
                rule_files: [ '%s' ]
                scrape_configs:
                  - job_name: orders
                    metrics_path: /actuator/prometheus
                    static_configs: [ { targets: [ %s ] } ]
                """.formatted(
                        MonitoringFiles.ALERTS.toAbsolutePath(),
                        Arrays.stream(targets)
                                .mapToObj(port -> "'localhost:" + port + "'")
                                .collect(Collectors.joining(", "))));
        process = new ProcessBuilder(
                        "/usr/bin/prometheus",
                        "--config.file=" + configuration,
                        "--storage.tsdb.path=" + directory.resolve("data"),
                        // In a query about the future, a series lasts unless its target has gone.
                        "--query.lookback-delta=1d",
                        "--web.listen-address=" + address)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start();
        // Also where a test is broken off.
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
        await().ignoreExceptions().until(() -> get("/-/ready").contains("Ready"));
    }

    /** Whether a query has had a value since the start; that of a dashboard is asked as Grafana does. */
    boolean hasSeen(String query) throws IOException, InterruptedException {
        return hasValue(
                MonitoringFiles.asGrafana(query, "orders"),
                "/api/v1/query_range?step=1&start=" + begun.getEpochSecond() + "&end="
                        + Instant.now().getEpochSecond());
    }

    /** Whether the condition of a loaded alert rule will hold after some time, if nothing changes. */
    boolean willAlert(String alert, Duration after) throws IOException, InterruptedException {
        String condition = JsonMapper.shared().readTree(get("/api/v1/rules")).findParents("query").stream()
                .filter(rule -> rule.get("name").asString().equals(alert))
                .findFirst()
                .orElseThrow()
                .get("query")
                .asString();
        return hasValue(
                condition, "/api/v1/query?time=" + Instant.now().plus(after).getEpochSecond());
    }

    private boolean hasValue(String expression, String path) throws IOException, InterruptedException {
        String answer = get(path + "&query=" + URLEncoder.encode(expression, StandardCharsets.UTF_8));
        if (!answer.startsWith("{\"status\":\"success\"")) {
            throw new IllegalStateException(expression + ": " + answer);
        }
        return VALUE.matcher(answer).find();
    }

    private String get(String path) throws IOException, InterruptedException {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create("http://" + address + path)).build();
        return client.send(request, BodyHandlers.ofString()).body();
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
