package io.leasehold.spring.metrics;

import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInfo;

/** Records real applications, and runs the shipped rules and panels on their meters. The series stay in {@code target/recordings}. */
@NullMarked
abstract class RecordedTest {
    /** The scrape job that all expected alerts and all panels are about. */
    static final String JOB = "production";

    /** Work that stands still has to fire an alert within this time. */
    static final Duration LIMIT = Duration.ofMinutes(10);

    static final Consumer<Target> NO_CANDIDATE = target -> target.with("lease.candidate=false");

    /** The alerts that fire during a test. No other may, and none at all without this annotation. */
    @Retention(RetentionPolicy.RUNTIME)
    @interface Fires {
        String[] value();

        /** Alerts that are true as well, but depend on timing. */
        String[] perhaps() default {};
    }

    final Site site = new Site();
    final Site otherSite = new Site();
    final Recorder recorder = new Recorder();

    private final Promtool promtool = new Promtool();
    private List<String> expected = List.of();
    private List<String> tolerated = List.of();
    private String name = "";
    private Duration begun = Duration.ZERO;

    @BeforeAll
    static void requirePromtool() {
        Promtool.require();
    }

    @BeforeEach
    void readExpectedAlerts(TestInfo test) {
        Fires fires = test.getTestMethod().orElseThrow().getAnnotation(Fires.class);
        if (fires != null) {
            expected = List.of(fires.value());
            tolerated = List.of(fires.perhaps());
        }
        String method = test.getTestMethod().orElseThrow().getName();
        name = method + test.getDisplayName().replaceAll("^" + method + ".*|\\W", "");
    }

    @AfterEach
    void stopApplications() {
        try (site;
                otherSite) {
            recorder.close();
        }
    }

    static Duration minutes(int count) {
        return Duration.ofMinutes(count);
    }

    /** The first instance leads. */
    List<Target> start(int count, Consumer<Target> application) {
        return IntStream.range(0, count)
                .mapToObj(number -> recorder.start(JOB, "instance-" + number, application))
                .toList();
    }

    /** Records two healthy minutes. The incident begins after them. */
    void incident() {
        recorder.run(minutes(2));
        begun = recorder.recording.length();
        promtool.expect(begun, fired(""), List.of());
    }

    void expectAtEnd(String query) {
        promtool.expectAny(recorder.recording.length(), query);
    }

    void expectFiring(String alert) {
        expectAtEnd("ALERTS{alertstate='firing',alertname='" + alert + "'}");
    }

    /** Expects each query of a panel to meet the condition at some time since the incident began. */
    void expectPanel(String title, String condition) throws IOException {
        for (String query : MonitoringFiles.panel(title)) {
            expectAtEnd(sinceIncident("(" + query + ") " + condition));
        }
    }

    /** Checks all expectations, and that no panel's query fails. */
    void verify() throws IOException, InterruptedException {
        Duration end = recorder.recording.length();
        promtool.expect(
                end,
                fired(String.join("|", tolerated)),
                expected.stream()
                        .map(alert -> "{alertname='%s',job='%s'}".formatted(alert, JOB))
                        .toList());
        for (String title : MonitoringFiles.panels()) {
            for (String query : MonitoringFiles.panel(title)) {
                expectAtEnd("count(" + MonitoringFiles.asGrafana(query, JOB) + ") or vector(0)");
            }
        }
        promtool.check(recorder.recording, Path.of("target", "recordings", name + ".yml"));
    }

    private String sinceIncident(String query) {
        Duration range = recorder.recording.length().minus(begun).minusSeconds(1);
        return "count_over_time((%s)[%ds:30s])".formatted(MonitoringFiles.asGrafana(query, JOB), range.toSeconds());
    }

    private static String fired(String except) {
        return "count by (alertname, job) (count_over_time(ALERTS{alertstate='firing',alertname!~'%s'}[1w]))"
                .formatted(except);
    }
}
