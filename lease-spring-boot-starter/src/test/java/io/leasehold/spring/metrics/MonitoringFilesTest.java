package io.leasehold.spring.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.memory.MemoryStores;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.manual.Manual;
import io.leasehold.spring.support.FakeStream;
import io.leasehold.spring.support.MockPubSub;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.yaml.snakeyaml.Yaml;

/** The manual, the alert rules and the dashboard name what an application really has after a term. */
@Tag("slow")
class MonitoringFilesTest {
    private static final Pattern SERIES = Pattern.compile("(lease_[a-z_]+)(?:\\{([^}]*)})?");
    private static final Pattern LABEL = Pattern.compile("([a-z]+)\\s*(?:=~|!~|!=|=)");
    private static final Pattern GROUPING = Pattern.compile("(?:by|without) \\(([^)]*)\\)");
    /** Prometheus adds these to whatever it scrapes. */
    private static final Set<String> OF_THE_TARGET = Set.of("instance", "job", "namespace");

    private static Set<String> meters = Set.of();
    /** The labels of each series that is scraped. */
    private static final Map<String, Set<String>> SCRAPED = new HashMap<>();

    @BeforeAll
    static void leadOnce() {
        try (MeteredApplication application = MeteredApplication.start(MemoryStores.lease(), MemoryStores.state())) {
            await().until(application.lease()::isHeld);
            application.lease().state().commit("key", "value");
            application.context().getBean(FakeStream.class).reading(0).handle("1", () -> {});
            MockPubSub pubSub = application.context().getBean(MockPubSub.class);
            await().until(() -> pubSub.open().contains("orders"));
            pubSub.deliver("orders", "tea");
            await().until(() ->
                    application.meters().find("lease.messages.failed").meter() != null);
            await().until(() -> has(application, "lease.renew"));
            application.lease().stepDown();
            await().until(() -> has(application, "lease.drain"));
            application.context().getBean(Partitions.class).start();
            await().until(() ->
                    application.meters().find("lease.partitions.problem").gauge() != null);
            await().until(() -> application.meters().find("lease.job.missed").meter() != null
                    && application
                                    .meters()
                                    .find("lease.stream.positions.forgotten")
                                    .meter()
                            != null);
            meters = application.meters().getMeters().stream()
                    .map(meter -> meter.getId().getName())
                    .filter(name -> name.startsWith("lease."))
                    .collect(Collectors.toSet());
            application.meters().scrape().lines().forEach(line -> {
                Matcher series = SERIES.matcher(line);
                if (series.lookingAt()) {
                    SCRAPED.computeIfAbsent(series.group(1), name -> new HashSet<>())
                            .addAll(labels(series.group(2)));
                }
            });
        }
    }

    private static boolean has(MeteredApplication application, String timer) {
        return application.meters().find(timer).timer() != null;
    }

    private static Set<String> labels(String matchers) {
        return LABEL.matcher(matchers).results().map(found -> found.group(1)).collect(Collectors.toSet());
    }

    static Stream<String> queries() throws IOException {
        return Stream.concat(
                MonitoringFiles.queries(MonitoringFiles.ALERTS).stream(),
                MonitoringFiles.queries(MonitoringFiles.DASHBOARD).stream());
    }

    @ParameterizedTest
    @MethodSource("queries")
    void aQueryNamesOnlySeriesAndLabelsThatExist(String query) {
        Set<String> all = new HashSet<>(OF_THE_TARGET);
        Matcher series = SERIES.matcher(query);
        while (series.find()) {
            assertThat(SCRAPED).containsKey(series.group(1));
            Set<String> known = SCRAPED.getOrDefault(series.group(1), Set.of());
            all.addAll(known);
            if (series.group(2) != null) {
                assertThat(labels(series.group(2)))
                        .isSubsetOf(Stream.concat(known.stream(), OF_THE_TARGET.stream())
                                .toList());
            }
        }
        assertThat(all).hasSizeGreaterThan(OF_THE_TARGET.size());
        GROUPING.matcher(query)
                .results()
                .forEach(grouping ->
                        assertThat(List.of(grouping.group(1).split(", "))).isSubsetOf(all));
    }

    @Test
    void everyQueryKeepsScrapeJobsApart() throws IOException {
        for (String title : MonitoringFiles.panels()) {
            assertThat(MonitoringFiles.panel(title).stream()
                            .flatMap(query -> SERIES.matcher(query).results()))
                    .allSatisfy(series -> assertThat(series.group()).contains("job=~\"$job\""));
        }
        assertThat(MonitoringFiles.queries(MonitoringFiles.ALERTS))
                .noneMatch(query -> query.matches("(?s).*(sum|min|max|count) by \\((?!namespace, job, name).*"));
    }

    @Test
    void theManualListsEveryMeterAndNoOther() {
        // Micrometer adds these to observations by itself.
        Set<String> own =
                meters.stream().filter(name -> !name.endsWith(".active")).collect(Collectors.toSet());
        assertThat(own)
                .isEqualTo(Stream.of("## Metrics", "## Listeners", "## Jobs", "## Streams")
                        .flatMap(heading -> Manual.page("monitoring.md").table(heading).keySet().stream())
                        .collect(Collectors.toSet()));
    }

    @Test
    void theManualListsEveryAlertAndNoOther() throws IOException {
        assertThat(alerts("alert"))
                .containsExactlyElementsOf(
                        Manual.page("monitoring.md").table("## Alerts").keySet());
    }

    @Test
    void everyAlertHasASummaryADiagnosticHintAnActionAndARunbook() throws IOException {
        assertThat(alerts("annotations"))
                .allSatisfy(annotations -> assertThat(annotations)
                        .asInstanceOf(InstanceOfAssertFactories.MAP)
                        .containsOnlyKeys("summary", "look_at", "action", "runbook"));
    }

    /** {@code LinksTest} checks the manual's links. */
    @Test
    void everyAlertNamesTheSameTaskAsTheManual() throws IOException {
        Map<String, ?> rows = Manual.page("monitoring.md").table("## Alerts");
        assertThat(alerts("alert"))
                .zipSatisfy(
                        alerts("runbook"),
                        (alert, task) -> assertThat(String.valueOf(rows.get(alert.toString())))
                                .contains("(" + task + ")"));
    }

    private static List<Object> alerts(String key) throws IOException {
        Path file = MonitoringFiles.ALERTS;
        return MonitoringFiles.values(new Yaml().load(Files.readString(file)), Set.of(key))
                .toList();
    }
}
