package io.leasehold.sample;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs the built jar as a user would, with real processes that are killed and frozen. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "The demo needs SIGSTOP")
@Tag("full")
class DemoIT {
    private static final int LONGEST_RUN_MINUTES = 15;
    private static final Pattern PAGE = Pattern.compile("Watch it live: (http://\\S+)/ui");
    private static final Pattern LATER_EPOCH = Pattern.compile("\"epoch\":([2-9]|\\d{2})");

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    @Timeout(value = LONGEST_RUN_MINUTES, unit = TimeUnit.MINUTES)
    void nothingIsLostAndNothingStoredTwiceOverThreeHandOvers() throws IOException, InterruptedException {
        Path output = directory.resolve("output");
        Process demo = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Djava.io.tmpdir=" + directory,
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-jar",
                        System.getProperty("sample.jar"),
                        "demo",
                        // Act 4 needs one term to last. With the default of 3 s, a short pause of the machine ends it.
                        "--ttl=10s",
                        "--patience=5m")
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        int status;
        boolean seen;
        try {
            seen = showsALaterLeader(output, demo);
            status = demo.waitFor();
        } finally {
            demo.destroy();
        }
        String text = Files.readString(output, StandardCharsets.UTF_8);

        assertThat(status).as(text).isZero();
        assertThat(seen).as(text).isTrue();
        assertThat(figure(text, "orders published")).as(text).isPositive();
        assertThat(figure(text, "orders lost")).as(text).isZero();
        assertThat(figure(text, "orders stored twice")).as(text).isZero();
        assertThat(figure(text, "payments lost")).as(text).isZero();
        assertThat(text).contains("killed (SIGKILL)   ", "frozen (SIGSTOP)   ", "shut down   ");
        assertThat(text)
                .containsPattern("still leads; lease_renew_unverified rose from \\d+ to [1-9]\\d*: ok")
                .containsPattern("has stepped down; lease_renew_unverified is [1-9]\\d*: ok")
                .containsPattern("the claim on disk is still that of [FG], epoch \\d+: ok")
                .containsPattern("[FG] is alive, reads again, and is back in the election")
                .doesNotContain("FAILED");
        assertWorkGoesOn(text);
        assertStartsAreReported(text);
        assertEventsAreInOrder(text);
        try (var left = Files.list(directory)) {
            assertThat(left).containsExactly(output);
        }
    }

    private static void assertWorkGoesOn(String text) {
        assertThat(text)
                .containsPattern("the job has run \\d+ times without the feed, [1-9]\\d+ times in one term: ok")
                .containsPattern("entries that wait for the feed: [1-9]\\d*: ok")
                .contains("reading has resumed; entries lost: 0, stored twice: 0: ok")
                .containsPattern("long runs begun: 1, finished in [AB], epoch \\d+: 1: ok")
                .contains("runs of the successor before that run's end: 0: ok")
                .containsSubsequence("the feed is down", "without the feed", "feed is back", "has resumed", "Act 3")
                .containsSubsequence("has begun a long run", "(SIGTERM)", "the run may end", "first order", "Result");
    }

    private static void assertStartsAreReported(String text) {
        assertThat(text).containsSubsequence("starting backend", "backend is up", "Act 1");
        assertThat(text).containsSubsequence("starting publisher", "publisher is up");
        for (String replica : List.of("A", "B")) {
            assertThat(text).containsSubsequence("starting A, B", replica + " is up", "Act 2");
        }
        assertThat(text).containsSubsequence("starting F, G", "Act 3", "Act 5", "starting C, D, E", "Act 6");
    }

    private static void assertEventsAreInOrder(String text) {
        assertThat(text)
                .containsSubsequence("Act 2", ": is killed", ": leads", "first order", "starting", "is up", "Act 3")
                .containsSubsequence("Act 3", ": is frozen", ": leads", ": is resumed", "no longer leads", "Act 4")
                .containsSubsequence("Act 4", ": is shut down", ": leads", "first order", "Result")
                .containsSubsequence("Act 4", ": is shut down", "has exited", "Result")
                .containsSubsequence("Act 5", "all its reads fail", "has stepped down", "does not: ok", "Act 6")
                .containsSubsequence("Act 6", "D=4", "D is killed", "{C=6, E=6}", "starting D", "D is up", "D=4");
        // A standby waits for the lease to expire, so these events never happen together.
        assertPrintedApart(text, ": is frozen", ": leads");
    }

    /** Compares the time on the line of an event with the time on the line of the event that follows it. */
    private static void assertPrintedApart(String text, String first, String second) {
        int index = text.indexOf(first);
        assertThat(timeOfLine(text, index)).as(text).isLessThan(timeOfLine(text, text.indexOf(second, index)));
    }

    private static double timeOfLine(String text, int index) {
        String line = text.substring(text.lastIndexOf('\n', index) + 1, index);
        return Double.parseDouble(line.substring(0, line.indexOf(" s ")));
    }

    /** Whether the page that the demo names has live data after a fail-over. */
    private static boolean showsALaterLeader(Path output, Process demo) throws IOException, InterruptedException {
        HttpClient client = HttpClient.newHttpClient();
        while (demo.isAlive()) {
            Matcher page = PAGE.matcher(Files.readString(output, StandardCharsets.UTF_8));
            if (page.find()) {
                HttpRequest json =
                        HttpRequest.newBuilder(URI.create(page.group(1))).build();
                try {
                    if (LATER_EPOCH
                            .matcher(client.send(json, BodyHandlers.ofString()).body())
                            .find()) {
                        return true;
                    }
                } catch (IOException e) {
                    // The page ends with the demo.
                }
            }
            Thread.sleep(250);
        }
        return false;
    }

    private static long figure(String text, String name) {
        return Long.parseLong(value(text, name));
    }

    private static String value(String text, String name) {
        Matcher line = Pattern.compile("^ +" + Pattern.quote(name) + " {2,}(\\d[\\d, ]*)$", Pattern.MULTILINE)
                .matcher(text);
        assertThat(line.find()).as(name + " in: " + text).isTrue();
        return line.group(1);
    }
}
