package io.leasehold.spring.endpoint;

import static io.leasehold.spring.endpoint.PageBalancer.DOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.spring.internal.work.MessageCounts;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.FakeStream;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.spring.support.PartitionedApplication;
import io.leasehold.spring.support.PartitionedApplication.Work;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * The live page behind a load balancer. Before each test, host-1 leads {@code orders} and host-2 leads {@code billing}.
 * Both share the partitions of {@code feeds}, and host-3 is no candidate. The tests control the page's polls and clock.
 */
@Tag("full")
@NullMarked
@SuppressWarnings("NullAway.Init")
class BalancedPageTest {
    private static final String MARKUP = "<img src=x>";

    /** The lowest WCAG contrast of any text, with the opacity of its ancestors. */
    private static final String LOWEST_CONTRAST = """
            const channels = colour => colour.match(/[\\d.]+/g).map(Number);
            const luminance = rgb => [0.2126, 0.7152, 0.0722].reduce((sum, weight, i) =>
              sum + weight * (rgb[i] <= 10 ? rgb[i] / 3294.6 : ((rgb[i] / 255 + 0.055) / 1.055) ** 2.4), 0);
            const styles = element => element ? [getComputedStyle(element), ...styles(element.parentElement)] : [];
            return Math.min(...[...document.querySelectorAll('main *')]
              .filter(element => [...element.childNodes].some(child => child instanceof Text))
              .map(styles)
              .map(all => {
                const paper = all.map(style => channels(style.backgroundColor)).find(rgb => rgb.length === 3);
                const opacity = all.reduce((product, style) => product * style.opacity, 1);
                const ink = channels(all[0].color).map((value, i) => value * opacity + paper[i] * (1 - opacity));
                const [dark, light] = [luminance(ink), luminance(paper)].sort((a, b) => a - b);
                return (light + 0.05) / (dark + 0.05);
              }));
            """;

    private static Browser browser;
    private static PageBalancer balancer;
    private static PartitionedApplication first;
    private static PartitionedApplication second;
    private static PartitionedApplication third;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        browser = new Browser(directory);
        browser.controlPolls();
        balancer = new PageBalancer();
        String url = PartitionedApplication.newDatabase();
        first = instance(url, "host-1", true);
        second = instance(url, "host-2", true);
        third = instance(url, "host-3", false);
        second.awaitHeld(1);
    }

    @AfterAll
    static void stop() throws Exception {
        for (AutoCloseable started : new AutoCloseable[] {browser, balancer, third, second, first}) {
            if (started != null) {
                started.close();
            }
        }
    }

    @BeforeEach
    void reset() {
        balancer.pins = false;
        balancer.editJson = json -> json;
        move("orders", second, first);
        move("billing", first, second);
    }

    @Test
    void eachLeaseStaysWithTheAnswerOfItsOwnLeader() throws IOException {
        runJobs();
        MessageCounts counts = ManagedLease.ACCESSOR
                .get(lifecycle(first, "orders"))
                .work()
                .counts()
                .messageCountsOf(MARKUP);
        counts.countHandled();
        counts.countHandled();
        counts.countFailed();
        open(first, second, third);

        browser.awaitSteady(page -> page.contains("host-1 leads", "host-2 leads", "Failed\nIllegalStateException")
                .containsPattern(MARKUP + "\\s+Runs\\s+2\\s+1")
                .doesNotContain("stands by", "Nobody", "Only the leader knows", "mail server"));
        assertThat(browser.run("return document.images.length").asInt()).isZero();
        picture("leaders", 390);
    }

    @Test
    void aPinnedConnectionDoesNotHideTheLeaders() {
        balancer.pins = true;
        open(third);
        browser.awaitSteady(page -> page.contains("host-3"));

        balancer.ports = List.of(first.port(), second.port(), third.port());

        // The polls are counted, because Tomcat closes any connection after 100 requests.
        for (int poll = 0; poll < 12; poll++) {
            browser.poll();
        }
        assertThat(browser.text()).contains("host-1 leads", "host-2 leads");
    }

    @Test
    void aKeptAnswerAgesAndYieldsToANewerEpoch() throws IOException {
        open(first, second, third);
        browser.awaitSteady(page -> page.contains("host-1 leads"));

        balancer.ports = List.of(DOWN, second.port(), third.port());
        browser.run("testTime += 90_000");
        browser.awaitSteady(page ->
                page.contains("host-1 leads", "host-1 last answered 1 min ago").doesNotContain("502"));
        assertThat(browser.title()).startsWith("Outdated: ");
        picture("silent-leader", 1280);

        balancer.ports = List.of(DOWN, third.port());
        move("orders", first, second);
        browser.awaitSteady(page -> page.contains("orders is led by host-2", "Only the leader knows whether")
                .doesNotContain("host-1 leads"));

        balancer.ports = List.of(DOWN);
        browser.awaitSteady(page -> page.contains("status 502"));
    }

    @Test
    void aKeptAnswerYieldsToTheEndOfItsTermButNotToAnOutdatedStandby() throws Exception {
        String outdated = second.get("/lease").body();
        open(first);
        browser.awaitSteady(page -> page.contains("host-1 leads"));

        balancer.ports = List.of(second.port());
        lifecycle(second, "orders").lease().rest(Duration.ofHours(1));
        lifecycle(first, "orders").lease().rest(Duration.ofHours(1));
        browser.awaitSteady(page -> page.contains("Nobody leads orders"));

        move("orders", first, second);
        move("orders", second, first);
        balancer.ports = List.of(first.port());
        browser.awaitSteady(page -> page.contains("host-1 leads"));
        balancer.editJson = json -> outdated;
        browser.awaitSteady(page -> page.contains("host-1 leads"));
    }

    @Test
    void aStandbyThatCannotReadTheLeaseShowsTheLeaderAsUnknown() {
        edit(json -> json.get("leases").forEach(lease -> {
            if (lease.at("/instance/holder").asString().startsWith("host-3")) {
                ((ObjectNode) lease).putNull("leader");
                ((ObjectNode) lease.get("instance")).put("readable", false).put("failure", MARKUP);
            }
        }));
        open(third);
        browser.awaitSteady(
                page -> page.contains("The leader of orders is unknown").doesNotContain("Nobody"));

        balancer.ports = List.of(first.port(), second.port(), third.port());
        browser.awaitSteady(page -> page.contains("host-1 leads", "host-3, 0 s ago: " + MARKUP));
    }

    @Test
    void anInstanceWhoseTermHasExpiredIsNotShownAsTheLeader() {
        edit(json -> json.get("leases").forEach(lease -> ((ObjectNode) lease.get("instance")).putNull("leadsUntil")));
        open(first);

        browser.awaitSteady(
                page -> page.contains("The leader of orders is unknown", "host-1 has lost its term", "Expired")
                        .doesNotContain("host-1 leads"));
    }

    @Test
    void aNonCandidateNamesTheLeaderAndSaysWhatItDoesNotKnow() throws IOException {
        open(third);

        browser.awaitSteady(
                page -> page.contains("orders is led by host-1", "host-3 never leads", "Only the leader knows whether")
                        .doesNotContain("Nobody", "Rests", "taken over soon"));
        picture("no-candidate", 1280);
    }

    @Test
    void aHangingJobIsNotShownAsASuccess() throws IOException {
        runJobs();
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        first.context().getBean(Reports.class).blockUntil(release);
        CompletableFuture<Void> run = CompletableFuture.runAsync(BalancedPageTest::runJobs);
        try {
            open(first);
            browser.awaitSteady(page -> page.contains("Hangs", "1 call hangs").doesNotContain("Succeeded"));
            picture("hanging", 1280);
        } finally {
            release.complete(true);
            run.join();
        }
        browser.awaitSteady(page -> page.contains("Succeeded").doesNotContain("Hangs"));
    }

    @Test
    void pausedWorkIsNeitherFailedNorOverdue() throws IOException {
        runJobs();
        LeaderLifecycle orders = lifecycle(first, "orders");
        open(first, second, third);
        for (List<String> names : List.of(List.of("*"), List.of("reports.send", "changes", MARKUP))) {
            try {
                names.forEach(orders::pause);
                browser.awaitSteady(
                        page -> page.contains(names.size() == 1 ? "All work is paused" : MARKUP + " is paused")
                                .containsPattern("changes\\s+Paused")
                                .containsPattern(MARKUP + "\\s+Paused")
                                .containsPattern("Failed\\s+IllegalStateException\\s+Paused")
                                .contains("0 of 2 run")
                                .doesNotContain("still running"));
                assertThat(browser.run("""
                        const orders = [...document.querySelectorAll('article')].find(a => a.innerText.startsWith('orders'));
                        return [...orders.querySelectorAll('.bad, .note:not(.neutral), img')].map(red => red.outerHTML);
                        """)).isEmpty();
                if (names.size() > 1) {
                    picture("paused", 1280);
                }
            } finally {
                names.forEach(orders::resume);
            }
        }
        browser.awaitSteady(page -> page.contains("Failed", "2 of 2 run").doesNotContain("Paused"));
    }

    @Test
    void aPausedJobThatIsRunByHandShowsItsOutcomeAndItsPause() {
        LeaderLifecycle orders = lifecycle(first, "orders");
        open(first);
        try {
            orders.pause("reports.collect");
            runJobs();
            orders.runJob("reports.collect");
            runJobs();

            browser.awaitSteady(page -> page.containsPattern("fixed delay\\s+.*\\d.*\\s+Succeeded\\s+Paused"));
        } finally {
            orders.resume("reports.collect");
        }
    }

    @Test
    void aPauseThatWaitsForItsWorkIsNotShownAsFinished() throws IOException {
        LeaderLifecycle orders = lifecycle(first, "orders");
        FakeContainer listener = first.context().getBean(FakeContainer.class);
        CompletableFuture<Runnable> stopped = new CompletableFuture<>();
        listener.onStop(stopped::complete);
        open(first);
        try {
            assertThat(ManagedLease.ACCESSOR.get(orders).operations().pause("*", Duration.ZERO))
                    .isFalse();
            browser.awaitSteady(page -> page.containsPattern("All work is paused, since .*, but still running")
                    .containsPattern(MARKUP + "\\s+Pausing")
                    .containsPattern("changes\\s+Paused"));
            picture("pausing", 1280);

            stopped.join().run();
            browser.awaitSteady(
                    page -> page.containsPattern(MARKUP + "\\s+Paused").doesNotContain("still running"));
        } finally {
            listener.onStop(Runnable::run);
            stopped.getNow(() -> {}).run();
            orders.resume("*");
        }
    }

    @Test
    void aHealthyInstanceShowsNoAlarmAtItsOwnAddress() throws IOException {
        for (PartitionedApplication instance : List.of(third, second)) {
            open(instance);

            browser.awaitSteady(page -> {
                page.contains("orders is led by host-1", "2 on standby")
                        .doesNotContain("0 of 2", "No answer", "hasn't answered");
                assertThat(browser.run("return document.querySelectorAll('.note:not(:empty)').length")
                                .asInt())
                        .isZero();
                assertThat(browser.alarms()).isEmpty();
            });
        }
        picture("healthy", 1280);
    }

    @Test
    void aMessageInProgressMovesNothing() throws IOException {
        String positions = "return [...document.querySelectorAll('table')].map(table => table.offsetTop).join()";
        open(first);
        for (int width : List.of(390, 800, 1280)) {
            picture("steady", width);
            edit(json -> json.get("leases").forEach(lease -> ((ObjectNode) lease.get("listeners")).put("inFlight", 0)));
            browser.awaitSteady(page -> page.contains("host-1 leads"));
            String idle = browser.run(positions).asString();

            edit(json ->
                    json.get("leases").forEach(lease -> ((ObjectNode) lease.get("listeners")).put("inFlight", 250)));

            assertThat(browser.poll()).contains("250");
            assertThat(browser.run(positions).asString()).isEqualTo(idle);
        }
    }

    @Test
    void aSilentAddressMarksTheTitleAndLeavesTheTextReadable() throws IOException {
        open(first);
        browser.awaitSteady(page -> page.contains("host-1 leads"));
        assertThat(browser.title()).doesNotContain("Outdated");

        balancer.ports = List.of(DOWN);
        browser.awaitSteady(page -> page.contains("status 502"));
        assertThat(browser.title()).startsWith("Outdated: ").contains("orders is led by host-1");
        // The first is dark, and the second light.
        for (int width : List.of(390, 1280)) {
            picture("silent-" + width, width);
            assertThat(browser.run(LOWEST_CONTRAST).asDouble()).isGreaterThanOrEqualTo(4.5);
        }

        // Another host has taken over the address.
        balancer.ports = List.of(third.port());
        assertThat(browser.poll()).contains("host-3 never leads").doesNotContain("host-1 leads", "status 502");
        assertThat(browser.title()).doesNotContain("Outdated");
    }

    @Test
    void instancesThatReportTheSameAddressAreNotTakenForRestarts() {
        edit(json -> ((ObjectNode) json).put("address", "localhost:8080"));
        open(first);
        browser.awaitSteady(page -> page.contains("host-1 leads"));

        balancer.ports = List.of(second.port());

        browser.awaitSteady(
                page -> page.contains("host-1 leads", "host-2 leads").doesNotContain("another process"));
    }

    @Test
    void theAnswerOfTheLastReleaseShowsTheOwnersOfPartitions() {
        edit(json -> {
            ((ObjectNode) json).remove(List.of("address", "started"));
            json.get("partitioned").forEach(view -> ((ObjectNode) view).remove("known"));
            json.get("leases").forEach(lease -> ((ObjectNode) lease).remove("pausing"));
        });
        open(first);

        browser.awaitSteady(page -> page.contains("host-1 leads", "2 partitions on 2 instances"));
    }

    @Test
    void theFailureOfAPartitionStaysVisibleWhicheverInstanceAnswers() throws IOException {
        FakeStream prices = second.context().getBean("prices", FakeStream.class);
        open(first);
        browser.awaitSteady(page -> page.contains("works on 1"));
        balancer.ports = List.of(first.port(), second.port(), third.port());
        try {
            prices.fail(second.partitions().held().get(0).number());
            browser.awaitSteady(page -> page.contains("host-1 works on 1", "host-2, 0 s ago: ")
                    .containsPattern("prices on host-1\\s+Reads")
                    .containsPattern("prices on host-2\\s+Fails"));
            picture("partitions", 1280);
        } finally {
            prices.heal();
        }

        balancer.ports = List.of(first.port());
        browser.run("testTime += 90_000");
        browser.awaitSteady(
                page -> page.contains("problems of host-2 are unknown").doesNotContain("Fails"));
    }

    private static void edit(Consumer<JsonNode> change) {
        balancer.editJson = text -> {
            JsonNode json = JsonMapper.shared().readTree(text);
            change.accept(json);
            return json.toString();
        };
    }

    private static void open(PartitionedApplication... instances) {
        balancer.ports = Stream.of(instances).map(PartitionedApplication::port).toList();
        browser.open(balancer.page());
    }

    private static void picture(String name, int width) throws IOException {
        Path pictures = Files.createDirectories(Path.of("target", "lease-page"));
        browser.picture(width, 2600, width < 1000 ? "dark" : "light", pictures.resolve("balanced-" + name + ".png"));
        assertThat(browser.run("return document.documentElement.scrollWidth").asInt())
                .isEqualTo(width);
    }

    private static void runJobs() {
        ManualScheduler scheduler = first.context().getBean(ManualScheduler.class);
        scheduler.runUntil(scheduler.clock().instant().plusSeconds(90));
    }

    private static void move(String lease, PartitionedApplication from, PartitionedApplication to) {
        lifecycle(to, lease).lease().rest(Duration.ZERO);
        lifecycle(from, lease).lease().rest(Duration.ofHours(1));
        await().until(() -> lifecycle(to, lease).listeners().stage() == Stage.STARTED);
    }

    private static LeaderLifecycle lifecycle(PartitionedApplication instance, String lease) {
        return instance.context().getBeanProvider(LeaderLifecycle.class).stream()
                .filter(each -> each.lease().settings().name().equals(lease))
                .findFirst()
                .orElseThrow();
    }

    private static PartitionedApplication instance(String url, String holder, boolean candidate) {
        return PartitionedApplication.start(
                url,
                new Work(),
                "lease.holder-id=" + holder,
                "lease.candidate=" + candidate,
                "lease.renew-interval=500ms",
                "lease.start-attempts=1000",
                "lease.leases.orders.listeners=" + MARKUP,
                "lease.leases.billing.ttl=1h",
                "spring.main.web-application-type=servlet",
                "spring.main.sources=" + Working.class.getName());
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    static class Working {
        @Bean
        ManualScheduler taskScheduler() {
            return new ManualScheduler(Instant.now().minus(Duration.ofMinutes(20)));
        }

        @Bean(MARKUP)
        FakeContainer listener() {
            return new FakeContainer(MARKUP);
        }

        @Bean
        @LeaderOnly("orders")
        FakeStream changes() {
            return new FakeStream();
        }

        @Bean
        @LeaderOnly("feeds")
        FakeStream prices() {
            return new FakeStream();
        }

        @Bean
        Reports reports() {
            return new Reports();
        }
    }

    static class Reports {
        private volatile CompletableFuture<Boolean> release = CompletableFuture.completedFuture(true);

        public void blockUntil(CompletableFuture<Boolean> released) {
            release = released;
        }

        @LeaderOnly(value = "orders", stuckAfter = "1s")
        @Scheduled(fixedDelayString = "1m")
        public void collect() {
            assertThat(release.join()).isTrue();
        }

        @LeaderOnly("orders")
        @Scheduled(cron = "0 * * * * *")
        public void send() {
            throw new IllegalStateException("The mail server is down");
        }
    }
}
