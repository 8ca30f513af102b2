package io.leasehold.spring.endpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Requirements;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.assertj.core.api.AbstractStringAssert;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A headless Chromium, which is told what to do by the WebDriver protocol. */
final class Browser implements AutoCloseable {
    private static final Path PROGRAM = Path.of("/usr/bin/chromium");
    private static final Path DRIVER = Path.of("/usr/bin/chromedriver");
    private static final Pattern STARTED = Pattern.compile("started successfully on port (\\d+)");
    private static final Duration LIMIT = Duration.ofSeconds(90);

    private final HttpClient client = HttpClient.newHttpClient();
    private final JsonMapper json = JsonMapper.shared();
    private final Process driver;
    private final String session;

    /**
     * Returns when it is ready.
     *
     * @param directory for the log and the profile
     */
    Browser(Path directory) throws IOException {
        for (Path needed : List.of(PROGRAM, DRIVER)) {
            Requirements.require(Files.isExecutable(needed), needed + " is not installed");
        }
        Path log = directory.resolve("driver.log");
        driver = new ProcessBuilder(DRIVER.toString(), "--port=0")
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        Matcher started = await().atMost(LIMIT).until(() -> STARTED.matcher(Files.readString(log)), Matcher::find);
        String address = "http://127.0.0.1:" + started.group(1) + "/session";
        Map<String, Object> chromium =
                Map.of("binary", PROGRAM.toString(), "args", arguments(directory.resolve("profile")));
        JsonNode answer =
                post(address, Map.of("capabilities", Map.of("alwaysMatch", Map.of("goog:chromeOptions", chromium))));
        session = address + "/" + answer.get("sessionId").asString();
    }

    private static List<String> arguments(Path profile) {
        List<String> arguments = new ArrayList<>(List.of(
                "--headless=new",
                "--user-data-dir=" + profile,
                "--disable-gpu",
                "--disable-quic",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--hide-scrollbars"));
        if ("root".equals(System.getProperty("user.name"))) {
            arguments.add("--no-sandbox");
        }
        return arguments;
    }

    /** Returns when the page is loaded. */
    void open(String url) {
        post(session + "/url", Map.of("url", url));
    }

    /** From now on, a page polls only when the test calls {@code pollOnce()}, and its clock is {@code testTime}. */
    void controlPolls() {
        runBeforeEachPage("""
                let scheduled = Promise.withResolvers();
                window.setTimeout = task => scheduled.resolve(task);
                window.pollOnce = async () => {
                  const task = await scheduled.promise;
                  scheduled = Promise.withResolvers();
                  await task();
                  return document.body.innerText;
                };
                window.testTime = Date.now();
                Date.now = () => testTime;
                """);
    }

    /** Waits until the page passes the check after each of four polls. Needs {@link #controlPolls()}. */
    void awaitSteady(Consumer<AbstractStringAssert<?>> check) {
        await().untilAsserted(() -> {
            for (int poll = 0; poll < 4; poll++) {
                check.accept(assertThat(poll()));
            }
        });
    }

    /** Returns the text after the next poll. Needs {@link #controlPolls()}. */
    String poll() {
        return run("return pollOnce()").asString();
    }

    String title() {
        return run("return document.title").asString();
    }

    /** The texts that the page shows in red. */
    List<String> alarms() {
        return run("return [...document.querySelectorAll('.bad, .note:not(.neutral, :empty)')].map(red => red.innerText)")
                .valueStream()
                .map(JsonNode::asString)
                .toList();
    }

    private void runBeforeEachPage(String script) {
        tell("Page.addScriptToEvaluateOnNewDocument", Map.of("source", script));
    }

    /** What a person reads. */
    String text() {
        return run("return document.body.innerText").asString();
    }

    JsonNode run(String script) {
        return post(session + "/execute/sync", Map.of("script", script, "args", List.of()));
    }

    /** Saves a picture of the top of the page. */
    void picture(int width, int height, String colors, Path file) throws IOException {
        Map<String, Object> scheme = Map.of("name", "prefers-color-scheme", "value", colors);
        tell("Emulation.setEmulatedMedia", Map.of("features", List.of(scheme)));
        tell(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", height, "deviceScaleFactor", 2, "mobile", false));
        String png = tell("Page.captureScreenshot", Map.of()).get("data").asString();
        Files.write(file, Base64.getDecoder().decode(png));
    }

    private JsonNode tell(String command, Map<String, Object> parameters) {
        return post(session + "/goog/cdp/execute", Map.of("cmd", command, "params", parameters));
    }

    private JsonNode post(String url, Map<String, Object> body) {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url))
                .timeout(LIMIT)
                .POST(BodyPublishers.ofString(json.writeValueAsString(body)))
                .build();
        try {
            HttpResponse<String> response = client.send(request, BodyHandlers.ofString());
            assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
            return json.readTree(response.body()).get("value");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Returns when nothing writes into the directory any more. */
    @Override
    public void close() {
        List<ProcessHandle> started = driver.descendants().toList();
        driver.destroyForcibly().onExit().join();
        started.forEach(ProcessHandle::destroyForcibly);
        started.forEach(process -> process.onExit().join());
    }
}
