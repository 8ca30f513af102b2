package io.leasehold.spring.observation;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@link TracedJobs} with the real agent, which writes its spans to the log and sends nothing. */
@NullMarked
@Tag("full")
@Tag("processes")
class OpenTelemetryAgentTest {
    private static final Path AGENT = Path.of("target", "opentelemetry-agent", "opentelemetry-javaagent.jar");
    private static final Pattern SPAN = Pattern.compile(
            "'(.+)' : (\\p{XDigit}{32}) .*spring-scheduling.*(code\\.(?:function|namespace).*?=[^,}]+)");

    private record Span(String phase, String name, String trace, String code) {}

    private final List<Span> spans = new ArrayList<>();

    @Test
    void aLeadersSpansAreThoseWithoutLeaseholdAndAStandbyHasNoneOfThem(@TempDir Path directory) throws Exception {
        read(run(directory.resolve("log")));

        assertThat(of("plain").stream().map(Span::name).distinct())
                .containsExactlyInAnyOrder("Jobs.cron", "Jobs.rate", "Jobs.delay", "Jobs.caughtUp");
        for (String phase : List.of("pool", "threads")) {
            // The first calls can come before the term.
            List<Span> runs = of(phase).stream()
                    .filter(span -> !span.name().equals("Standby.skip"))
                    .toList();
            assertThat(names(runs)).as(phase).isEqualTo(names(of("plain")));
            assertThat(runs).as("each run is a trace").extracting(Span::trace).doesNotHaveDuplicates();
        }
        assertThat(of("standby")).extracting(Span::name).containsOnly("Standby.skip");
    }

    private List<Span> of(String phase) {
        return spans.stream().filter(span -> span.phase().equals(phase)).toList();
    }

    private static List<String> names(List<Span> spans) {
        return spans.stream()
                .map(span -> span.name() + " " + span.code())
                .distinct()
                .sorted()
                .toList();
    }

    private void read(String log) {
        String phase = "";
        for (String line : log.lines().toList()) {
            Matcher span = SPAN.matcher(line);
            if (line.startsWith("PHASE ")) {
                phase = line.substring("PHASE ".length());
            } else if (span.find()) {
                spans.add(new Span(phase, span.group(1), span.group(2), span.group(3)));
            }
        }
    }

    private static String run(Path log) throws Exception {
        ProcessBuilder command = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-javaagent:" + AGENT,
                        "-Dotel.traces.exporter=logging",
                        "-Dotel.metrics.exporter=none",
                        "-Dotel.logs.exporter=none",
                        // The providers for clouds would ask their metadata servers.
                        "-Dotel.java.enabled.resource.providers="
                                + "io.opentelemetry.instrumentation.resources.ProcessRuntimeResourceProvider",
                        "-cp",
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                        TracedJobs.class.getName())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        command.environment().keySet().removeIf(name -> name.startsWith("OTEL_"));
        Process process = command.start();
        try {
            boolean succeeded = process.waitFor(10, TimeUnit.MINUTES) && process.exitValue() == 0;
            String output = Files.readString(log);
            System.out.println(output);
            assertThat(succeeded).as("the process has succeeded").isTrue();
            return output;
        } finally {
            process.destroyForcibly();
        }
    }
}
