package io.leasehold.spring.endpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.file.FileStores;
import io.leasehold.jdbc.JdbcStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.support.Application;
import io.leasehold.spring.support.BootModules;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.FakeStream;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.spring.support.PartitionedApplication;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** The page of the leases, as a person sees it in a browser. */
@Tag("full")
class LeasePageTest {
    private static final Path PICTURES = Path.of("target", "lease-page");

    private static final String HOSTILE = "<img src=x onerror=document.body.remove()>";

    private static final String WEB_ONLY =
            BootModules.only("actuate", "health", "http", "jackson", "servlet", "tomcat", "web.", "webmvc");

    @TempDir
    Path directory;

    private final JdbcDataSource database = new JdbcDataSource();
    private final LeaseStore store = new JdbcStores(database, JdbcStores.Options.DEFAULTS).lease("orders");

    @BeforeEach
    void begin() {
        database.setURL("jdbc:h2:mem:" + UUID.randomUUID()
                + ";DB_CLOSE_DELAY=-1;INIT=RUNSCRIPT FROM 'classpath:io/leasehold/jdbc/schema-h2.sql'");
    }

    @Test
    void thePageFollowsAFailoverAndShowsWhenItsInstanceStopsAnswering() throws Exception {
        Files.createDirectories(PICTURES);
        remember();
        try (Browser browser = new Browser(directory);
                Application first = start("host-1")) {
            await().until(first.lease()::isHeld);
            Application second = start("host-2");
            browser.open("http://localhost:" + second.port() + "/actuator/lease/ui");
            await().untilAsserted(() -> assertThat(browser.text())
                    .contains("orders is led by host-1", "epoch 7", "host-2 stands by", "2 on standby"));

            first.lease().stepDown();
            await().untilAsserted(() -> assertThat(browser.text())
                    .contains("orders is led by host-2", "epoch 8", "host-2 leads", "2 of 2 run", "Stepped down"));
            for (String colors : List.of("light", "dark")) {
                browser.picture(1280, 720, colors, PICTURES.resolve(colors + "-wide.png"));
                browser.picture(390, 844, colors, PICTURES.resolve(colors + "-narrow.png"));
            }
            second.close();
            await().untilAsserted(() ->
                    assertThat(browser.text()).contains("This instance doesn't answer any more. What you see is from"));
        }
    }

    @Test
    void thePageShowsWhichInstancesCouldTakeOver() throws Exception {
        Files.createDirectories(PICTURES);
        Path leases = Files.createDirectory(directory.resolve("leases"));
        String[] known = {"lease.spread=true", "lease.file.path=" + leases, "lease.state.store=none"};
        remember();
        try (Browser browser = new Browser(directory);
                Application first = start("host-1", known)) {
            await().until(first.lease()::isHeld);
            try (Application second = start("host-2", known);
                    Application third = start("host-3", known)) {
                third.lease().rest(Duration.ofHours(1));
                browser.open("http://localhost:" + second.port() + "/actuator/lease/ui");
                await().untilAsserted(
                                () -> assertThat(browser.text()).contains("host-2 can read the lease", "host-3 rests"));
                await().atMost(Duration.ofMinutes(10))
                        .until(() -> browser.text().contains("epoch 7, for"));
                for (String colors : List.of("light", "dark")) {
                    browser.picture(1280, 720, colors, PICTURES.resolve("instances-" + colors + "-wide.png"));
                    browser.picture(390, 1100, colors, PICTURES.resolve("instances-" + colors + "-narrow.png"));
                }
            }
            browser.open("http://localhost:" + first.port() + "/actuator/lease/ui/");
            await().untilAsserted(() -> assertThat(browser.text()).contains("No other instance could take over"));
            browser.picture(1280, 1000, "light", PICTURES.resolve("alone-wide.png"));
        }
    }

    @Test
    void thePageShowsHowManyPartitionsEachInstanceHas() throws Exception {
        Files.createDirectories(PICTURES);
        Files.createDirectory(directory.resolve("leases"));
        try (Browser browser = new Browser(directory);
                ConfigurableApplicationContext first = share("host-1");
                ConfigurableApplicationContext second = share("host-2")) {
            String port = second.getEnvironment().getRequiredProperty("local.server.port");
            browser.open("http://localhost:" + port + "/actuator/lease/ui");
            await().untilAsserted(() -> assertThat(browser.text())
                    .contains("12 partitions on 2 instances", "works on 6")
                    .containsPattern("(?i)Unverified renewals\\s+0")
                    .containsPattern("host-1\\s+Partitions (\\d+, ){5}\\d+"));
            browser.picture(1280, 720, "light", PICTURES.resolve("partitions-wide.png"));
            browser.picture(390, 844, "dark", PICTURES.resolve("partitions-narrow.png"));
            first.close();
            await().untilAsserted(
                            () -> assertThat(browser.text()).contains("12 partitions on 1 instance", "works on 12"));
        }
    }

    @Test
    void thePageShowsProblemsAndALostStateAsText() throws Exception {
        Files.createDirectories(PICTURES);
        String url = PartitionedApplication.newDatabase();
        String web = "spring.main.web-application-type=servlet";
        PartitionedApplication.Work work = new PartitionedApplication.Work();
        work.onBegin = partition -> {
            throw new IllegalStateException(HOSTILE);
        };
        try (Browser browser = new Browser(directory)) {
            try (PartitionedApplication failing =
                    PartitionedApplication.start(url, work, web, "lease.leases.feeds.partitions=60")) {
                browser.open("http://localhost:" + failing.port() + "/actuator/lease/ui");
                await().untilAsserted(() -> assertThat(browser.text())
                        .contains("Partitions 0, 1, 2", "49 and 10 more: begin fails", "IllegalStateException")
                        .doesNotContain(HOSTILE));
                assertThat(browser.run("return document.images.length").asInt()).isZero();
                browser.picture(1280, 720, "light", PICTURES.resolve("problems-wide.png"));
            }
            new JdbcTemplate(new DriverManagerDataSource(url)).update("delete from lease_state");
            try (PartitionedApplication lost = PartitionedApplication.start(url, work, web)) {
                browser.open("http://localhost:" + lost.port() + "/actuator/lease/ui");
                await().untilAsserted(() -> assertThat(browser.text())
                        .contains("was lost", "empty the field 'state'")
                        .doesNotContain("taken over soon"));
            }
        }
    }

    @Test
    void theLeaderShowsItsJobsAndStreamsAsTextAndAStandbyShowsTheLastRunAsUnknown() throws Exception {
        Files.createDirectories(PICTURES);
        String[] working = {
            "spring.main.sources=" + Working.class.getName(),
            "lease.ttl=1h",
            "lease.listeners=",
            "lease.state.path=" + Files.createDirectory(directory.resolve("state"))
        };
        try (Browser browser = new Browser(directory);
                Application leader = start("host-1", working)) {
            leader.bean(FakeStream.class).reading(0).handle("1", () -> {});
            await().until(() -> leader.bean(LeaderLifecycle.class).listeners().stage() == Stage.STARTED);
            leader.bean(ManualScheduler.class).runUntil(JobCluster.at("01 02:20"));
            browser.open("http://localhost:" + leader.port() + "/actuator/lease/ui");
            await().untilAsserted(() -> assertThat(browser.text())
                    .containsPattern(
                            "reports.send\\s+cron 0 0 2 \\* \\* \\*\\s+\\S.*\\d.*\\s+Failed\\s+IllegalStateException\\s+\\S.*\\d.*\\s+No\\s+20 min")
                    .containsPattern("reports.collect\\s+every 1 min\\s+fixed delay\\s+\\S.*\\d.*\\s+Succeeded")
                    .containsPattern(Pattern.quote(HOSTILE) + "\\s+Reads\\s+\\d+ \\w+\\s+1\\s+0\\s+0\\s+0")
                    .doesNotContain("Only the leader knows"));
            assertThat(browser.run("return document.images.length").asInt()).isZero();
            pictureWithoutOverflow(browser, "work");

            try (Application standby = start("host-2", working)) {
                browser.open("http://localhost:" + standby.port() + "/actuator/lease/ui");
                await().untilAsserted(() -> assertThat(browser.text())
                        .contains("reports.send", "Only the leader knows the last run", "Not here")
                        .containsPattern("Times are in this browser's time zone, [A-Z]")
                        .doesNotContain("Failed"));
                pictureWithoutOverflow(browser, "work-standby");
            }
        }
    }

    @Test
    void thePageShowsTheStreamsOfPartitionsAndTheirFailures() throws Exception {
        Files.createDirectories(PICTURES);
        try (Browser browser = new Browser(directory);
                PartitionedApplication application = PartitionedApplication.start(
                        PartitionedApplication.newDatabase(),
                        new PartitionedApplication.Work(),
                        "spring.main.web-application-type=servlet",
                        "spring.main.sources=" + FakeStream.class.getName())) {
            browser.open("http://localhost:" + application.port() + "/actuator/lease/ui");
            await().untilAsserted(
                            () -> assertThat(browser.text()).containsPattern("fakeStream\\s+Reads\\s+2 readings"));

            application.context().getBean(FakeStream.class).fail(1);

            await().untilAsserted(() -> assertThat(browser.text())
                    .containsPattern("fakeStream\\s+Fails")
                    .contains("stream fakeStream, partition 1 failed"));
            pictureWithoutOverflow(browser, "streams");
            await().untilAsserted(() -> assertThat(browser.text()).contains("Partition 1: work fails"));
        }
    }

    @Test
    void schedulesOfEverySizeAreReadableWhileTheJsonKeepsIsoDurations() throws Exception {
        try (Browser browser = new Browser(directory);
                Application leader = start(
                        "host-1",
                        "spring.main.sources=" + Working.class.getName() + "," + Intervals.class.getName(),
                        "lease.ttl=1h",
                        "lease.listeners=",
                        "lease.state.path=" + Files.createDirectory(directory.resolve("state")))) {
            browser.open("http://localhost:" + leader.port() + "/actuator/lease/ui");

            await().untilAsserted(() -> assertThat(browser.text())
                    .contains(
                            "every 0.5 ms\nfixed rate",
                            "every 250 ms\nfixed rate",
                            "every 1.05 s\nfixed rate",
                            "every 1 min 30 s\nfixed delay",
                            "every 1 h 7 ms\nfixed delay",
                            "every 1 d 12 h\nfixed delay",
                            "every 400 d\nfixed delay",
                            "cron 0 0 0 * * *")
                    .doesNotContainPattern("PT\\d"));
            assertThat(browser.run("return fetch('/actuator/lease').then(response => response.text())")
                            .asString())
                    .contains("fixed rate PT0.25S", "fixed delay PT36H");
        }
    }

    static class Intervals {
        @LeaderOnly
        @Scheduled(fixedRateString = "PT0.0005S")
        @Scheduled(fixedRate = 250)
        @Scheduled(fixedRate = 1050)
        @Scheduled(fixedDelayString = "90s")
        @Scheduled(fixedDelay = 3_600_007)
        @Scheduled(fixedDelayString = "36h")
        @Scheduled(fixedDelayString = "400d")
        @Scheduled(cron = "@daily")
        public void run() {}
    }

    @Test
    void durationsInProblemsAndFailuresAreReadableButNamesStay() throws Exception {
        PartitionedApplication.Work work = new PartitionedApplication.Work();
        try (Browser browser = new Browser(directory);
                PartitionedApplication application = PartitionedApplication.start(
                        PartitionedApplication.newDatabase(),
                        work,
                        "spring.main.web-application-type=servlet",
                        "lease.stuck-after=200ms")) {
            application.awaitHeld(2);
            application.partitions().forEach("work", task -> new Thread(task).start(), partition -> work.hang());
            browser.open("http://localhost:" + application.port() + "/actuator/lease/ui");

            await().untilAsserted(() -> assertThat(browser.text()).contains("hasn't finished within 200 ms."));
            String failure = "PT1H.json in /data/PT5M of DEPT1S: no answer within PT2.5S (PT0S left)";
            assertThat(browser.run("return notes('" + failure + "')[0].textContent")
                            .asString())
                    .isEqualTo("PT1H.json in /data/PT5M of DEPT1S: no answer within 2.5 s (0 ms left)");
        }
    }

    private static void pictureWithoutOverflow(Browser browser, String name) throws Exception {
        for (int width : List.of(390, 1280)) {
            browser.picture(width, width < 1000 ? 1500 : 1000, "light", PICTURES.resolve(name + "-" + width + ".png"));
            assertThat(browser.run("return document.documentElement.scrollWidth")
                            .asInt())
                    .isEqualTo(width);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    static class Working {
        @Bean
        ManualScheduler taskScheduler() {
            return new ManualScheduler(JobCluster.at("01 01:55"));
        }

        @Bean(HOSTILE)
        FakeStream stream() {
            return new FakeStream();
        }

        @Bean
        Reports reports() {
            return new Reports();
        }
    }

    static class Reports {
        @LeaderOnly
        @Scheduled(fixedDelayString = "1m")
        public void collect() {}

        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        public void send() {
            throw new IllegalStateException("The mail server is down");
        }
    }

    private ConfigurableApplicationContext share(String holder) {
        return new SpringApplicationBuilder(Sharing.class)
                .properties(
                        "lease.leases.feeds.partitions=12",
                        "lease.file.path=" + directory.resolve("leases"),
                        "lease.ttl=1h",
                        "lease.drain-timeout=10s",
                        "lease.renew-interval=500ms",
                        "lease.holder-id=" + holder,
                        "server.port=0",
                        "spring.main.banner-mode=off",
                        WEB_ONLY,
                        "management.endpoints.web.exposure.include=lease")
                .run();
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Sharing {}

    @Test
    void aStoredHolderNameIsNotRenderedAsHtml() throws Exception {
        try (Browser browser = new Browser(directory);
                Application leader = start(HOSTILE)) {
            await().until(leader.lease()::isHeld);
            browser.open("http://localhost:" + leader.port() + "/actuator/lease/ui");
            await().untilAsserted(() -> assertThat(browser.text()).contains("orders is led by " + HOSTILE));
            assertThat(browser.run("return document.images.length").asInt()).isZero();
        }
    }

    @Test
    void thePageWorksUnderAStrictContentSecurityPolicy() throws Exception {
        remember();
        try (Browser browser = new Browser(directory);
                Application leader =
                        start("host-1", "lease.ttl=1h", "spring.main.sources=" + StrictHeaders.class.getName())) {
            browser.open("http://localhost:" + leader.port() + "/actuator/lease/ui");
            assertThat(violations(browser)).isEmpty();
            String first = await().until(browser::text, text -> text.contains("orders is led by host-1"));
            await().until(() -> !browser.text().equals(first));

            assertThat(browser.run("return getComputedStyle(document.querySelector('.strip span')).backgroundColor")
                            .asString())
                    .as("set by the script and the style sheet together")
                    .startsWith("rgb(");
            assertThat(violations(browser)).isEmpty();
        }
    }

    private static String violations(Browser browser) {
        return browser.run("""
                const observer = new ReportingObserver(() => {}, {types: ['csp-violation'], buffered: true});
                observer.observe();
                return observer.takeRecords().map(report => report.body.effectiveDirective).join();
                """).asString();
    }

    @Configuration(proxyBeanMethods = false)
    static class StrictHeaders extends Listeners {
        @Bean
        Filter strictHeadersFilter() {
            return (request, response, chain) -> {
                HttpServletResponse http = (HttpServletResponse) response;
                http.setHeader("Content-Security-Policy", "default-src 'self'");
                http.setHeader("X-Content-Type-Options", "nosniff");
                chain.doFilter(request, response);
            };
        }
    }

    @Test
    void thePageShowsUnverifiedRenewalsAndTheirStreak() throws Exception {
        Path lease = directory.resolve("lease");
        Path moved = directory.resolve("moved");
        try (Browser browser = new Browser(directory);
                Application leader = new Application(
                        FileStores.lease(lease, "orders", FileStores.Options.DEFAULTS),
                        WEB_ONLY,
                        "lease.ttl=1h",
                        "lease.renew-interval=500ms",
                        "management.endpoints.web.exposure.include=lease")) {
            await().until(leader.lease()::isHeld);
            Files.move(lease, moved);
            browser.open("http://localhost:" + leader.port() + "/actuator/lease/ui");
            await().untilAsserted(
                            () -> assertThat(browser.text())
                                    .containsPattern(
                                            "(?i)Unverified renewals\\s+(\\d+)\\s+By this instance, since its start; now \\1 in a row"));

            Files.move(moved, lease);

            await().untilAsserted(() -> assertThat(browser.text())
                    .containsPattern("(?i)Unverified renewals\\s+"
                            + leader.lease().status().unverifiedRenews() + "\\s")
                    .doesNotContain("in a row"));
        }
    }

    /** Lets others have led in the last hours. */
    private void remember() throws LeaseStoreException {
        String terms = String.join(
                "\n",
                term(1, "host-3", 158, 121, "shut down"),
                term(2, "host-1", 121, 96, "process ended"),
                term(3, "host-2", 96, 88, "stepped down"),
                term(4, "host-1", 88, 42, "went silent"),
                term(5, "host-3", 41, 29, "shut down"),
                term(6, "host-2", 29, 0, "process ended"));
        LeaseRecord last = new LeaseRecord("host-2", "claim", 6, 1, Duration.ofSeconds(30), Instant.now(), true);
        store.replace(store.read(), last.withTerms(terms));
    }

    private static String term(int epoch, String holder, int begunMinutesAgo, int endedMinutesAgo, String reason) {
        Instant now = Instant.now();
        return String.join(
                "\t",
                Integer.toString(epoch),
                holder + "-0123456789ab",
                now.minus(Duration.ofMinutes(begunMinutesAgo)).toString(),
                now.minus(Duration.ofMinutes(endedMinutesAgo)).toString(),
                reason);
    }

    private Application start(String holder, String... more) {
        // The default ttl, because the pictures show it.
        Stream<String> all = Stream.of(
                "lease.holder-id=" + holder,
                WEB_ONLY,
                "lease.ttl=30s",
                "lease.renew-interval=1s",
                "lease.listeners=orders, prices",
                "spring.main.sources=" + Listeners.class.getName(),
                "management.endpoints.web.exposure.include=lease");
        return new Application(store, Stream.concat(all, Stream.of(more)).toArray(String[]::new));
    }

    @Configuration(proxyBeanMethods = false)
    static class Listeners {
        @Bean
        FakeContainer orders() {
            return new FakeContainer("orders");
        }

        @Bean
        FakeContainer prices() {
            return new FakeContainer("prices");
        }
    }
}
