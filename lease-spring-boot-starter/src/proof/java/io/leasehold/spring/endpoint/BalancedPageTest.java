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
import org.assertj.core.api.AbstractStringAssert;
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

    private static Browser browser;
    private static PageBalancer balancer;
    private static PartitionedApplication first;
    private static PartitionedApplication second;
    private static PartitionedApplication third;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        browser = new Browser(directory);
        browser.runBeforeEachPage("""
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

        awaitSteady(page -> page.contains("host-1 leads", "host-2 leads", "Failed\nIllegalStateException")
                .containsPattern(MARKUP + "\\s+Runs\\s+2\\s+1")
                .doesNotContain("stands by", "Nobody", "hasn't answered", "mail server"));
        assertThat(browser.run("return document.images.length").asInt()).isZero();
        picture("leaders", 390);
    }

    @Test
    void aPinnedConnectionDoesNotHideTheLeaders() {
        balancer.pins = true;
        open(third);
        awaitSteady(page -> page.contains("host-3"));

        balancer.ports = List.of(first.port(), second.port(), third.port());

        // The polls are counted, because Tomcat closes any connection after 100 requests.
        for (int poll = 0; poll < 12; poll++) {
            browser.run("return pollOnce()");
        }
        assertThat(browser.text()).contains("host-1 leads", "host-2 leads");
    }

    @Test
    void aKeptAnswerAgesAndYieldsToANewerEpoch() throws IOException {
        open(first, second, third);
        awaitSteady(page -> page.contains("host-1 leads"));

        balancer.ports = List.of(DOWN, second.port(), third.port());
        browser.run("testTime += 90_000");
        awaitSteady(page ->
                page.contains("host-1 leads", "host-1 last answered 1 min ago").doesNotContain("502"));
        picture("silent-leader", 1280);

        balancer.ports = List.of(DOWN, third.port());
        move("orders", first, second);
        awaitSteady(page -> page.contains("orders is led by host-2", "The leader hasn't answered")
                .doesNotContain("host-1 leads"));

        balancer.ports = List.of(DOWN);
        awaitSteady(page -> page.contains("status 502"));
    }

    @Test
    void aKeptAnswerYieldsToTheEndOfItsTermButNotToAnOutdatedStandby() throws Exception {
        String outdated = second.get("/lease").body();
        open(first);
        awaitSteady(page -> page.contains("host-1 leads"));

        balancer.ports = List.of(second.port());
        lifecycle(second, "orders").lease().rest(Duration.ofHours(1));
        lifecycle(first, "orders").lease().rest(Duration.ofHours(1));
        awaitSteady(page -> page.contains("Nobody leads orders"));

        move("orders", first, second);
        move("orders", second, first);
        balancer.ports = List.of(first.port());
        awaitSteady(page -> page.contains("host-1 leads"));
        balancer.editJson = json -> outdated;
        awaitSteady(page -> page.contains("host-1 leads"));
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
        awaitSteady(page -> page.contains("The leader of orders is unknown").doesNotContain("Nobody"));

        balancer.ports = List.of(first.port(), second.port(), third.port());
        awaitSteady(page -> page.contains("host-1 leads", "host-3, 0 s ago: " + MARKUP));
    }

    @Test
    void anInstanceWhoseTermHasExpiredIsNotShownAsTheLeader() {
        edit(json -> json.get("leases").forEach(lease -> ((ObjectNode) lease.get("instance")).putNull("leadsUntil")));
        open(first);

        awaitSteady(page -> page.contains("The leader of orders is unknown"));
    }

    @Test
    void aNonCandidateNamesTheLeaderAndShowsThatItHasNotAnswered() throws IOException {
        open(third);

        awaitSteady(page -> page.contains("orders is led by host-1", "host-3 never leads", "The leader hasn't answered")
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
            awaitSteady(page -> page.contains("Hangs", "1 call hangs").doesNotContain("Succeeded"));
            picture("hanging", 1280);
        } finally {
            release.complete(true);
            run.join();
        }
        awaitSteady(page -> page.contains("Succeeded").doesNotContain("Hangs"));
    }

    @Test
    void pausedWorkIsNeitherFailedNorOverdue() throws IOException {
        runJobs();
        LeaderLifecycle orders = lifecycle(first, "orders");
        open(first, second, third);
        for (List<String> names : List.of(List.of("*"), List.of("reports.send", "changes", MARKUP))) {
            try {
                names.forEach(orders::pause);
                awaitSteady(page -> page.contains(names.size() == 1 ? "All work is paused" : MARKUP + " is paused")
                        .containsPattern("changes\\s+Paused")
                        .containsPattern(MARKUP + "\\s+Paused")
                        .contains("Paused\nLast run failed", "0 of 2 run"));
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
        awaitSteady(page -> page.contains("Failed", "2 of 2 run").doesNotContain("Paused"));
    }

    @Test
    void theFailureOfAPartitionStaysVisibleWhicheverInstanceAnswers() throws IOException {
        FakeStream prices = second.context().getBean("prices", FakeStream.class);
        open(first);
        awaitSteady(page -> page.contains("works on 1"));
        balancer.ports = List.of(first.port(), second.port(), third.port());
        try {
            prices.fail(second.partitions().held().get(0).number());
            awaitSteady(page -> page.contains("host-1 works on 1", "host-2, 0 s ago: ")
                    .containsPattern("prices on host-1\\s+Reads")
                    .containsPattern("prices on host-2\\s+Fails"));
            picture("partitions", 1280);
        } finally {
            prices.heal();
        }

        balancer.ports = List.of(first.port());
        browser.run("testTime += 90_000");
        awaitSteady(page -> page.contains("No answer from host-2").doesNotContain("Fails"));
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

    /** Waits until the page passes the check after each poll of a whole round. */
    private static void awaitSteady(Consumer<AbstractStringAssert<?>> check) {
        await().untilAsserted(() -> {
            for (int poll = 0; poll < 4; poll++) {
                check.accept(assertThat(browser.run("return pollOnce()").asString()));
            }
        });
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
