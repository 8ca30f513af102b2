package io.leasehold.spring.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Requirements;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import tools.jackson.databind.json.JsonMapper;

/** Collects expectations of a recording, and checks them with Prometheus' own engine and the shipped rules. */
@NullMarked
final class Promtool {
    private static final Path PROGRAM = Path.of("/usr/bin/promtool");

    private final List<Map<String, Object>> expectations = new ArrayList<>();

    static void require() {
        Requirements.require(Files.isExecutable(PROGRAM), "there is no " + PROGRAM + " (package prometheus)");
    }

    static void test(String... files) throws IOException, InterruptedException {
        Process tests = new ProcessBuilder(
                        Stream.concat(Stream.of(PROGRAM.toString(), "test", "rules"), Stream.of(files))
                                .toList())
                .redirectErrorStream(true)
                .start();
        String output = new String(tests.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(tests.waitFor()).as("%s: %s", List.of(files), output).isZero();
    }

    /** Expects exactly the series with these labels, whatever their values are. */
    void expect(Duration time, String query, Collection<String> labels) {
        expectations.add(Map.of(
                "expr", "0 * (" + query + ") == bool 0",
                "eval_time", time.toSeconds() + "s",
                "exp_samples",
                        labels.stream()
                                .map(each -> Map.of("labels", each, "value", 1))
                                .toList()));
    }

    void expectAny(Duration time, String query) {
        expect(time, "count(" + query + ")", List.of("{}"));
    }

    /** Leaves the file, so that a failure can be examined. JSON is YAML, too. */
    void check(Recording recording, Path file) throws IOException, InterruptedException {
        List<Map<String, String>> series = recording.series().entrySet().stream()
                .map(each -> Map.of("series", each.getKey(), "values", each.getValue()))
                .toList();
        Map<String, Object> test = Map.of(
                "interval", Recording.INTERVAL.toSeconds() + "s",
                "input_series", series,
                "promql_expr_test", expectations);
        // Evaluating hours at the usual interval is slow.
        String interval = recording.length().toHours() < 2 ? "30s" : "30m";
        Files.createDirectories(file.getParent());
        JsonMapper.shared()
                .writerWithDefaultPrettyPrinter()
                .writeValue(
                        file,
                        Map.of(
                                "rule_files",
                                List.of(MonitoringFiles.ALERTS.toAbsolutePath().toString()),
                                "evaluation_interval",
                                interval,
                                "tests",
                                List.of(test)));
        test(file.toString());
    }
}
