package io.leasehold.spring.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseStatus;
import io.leasehold.TestClock;
import io.leasehold.spring.support.BootModules;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.function.Executable;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** An application whose store fails, observed over HTTP. Its clock moves only on request, so counts can be compared. */
final class OutageApplication implements AutoCloseable {
    private static final Duration RENEW_INTERVAL = Duration.ofSeconds(20);

    record Unverified(long count, long streak) {}

    private final TestClock clock = TestClock.stopped();
    private final HttpClient http = HttpClient.newHttpClient();
    private final ConfigurableApplicationContext context;

    OutageApplication(String... properties) {
        this(beans -> {}, properties);
    }

    OutageApplication(ApplicationContextInitializer<GenericApplicationContext> beans, String... properties) {
        context = new SpringApplicationBuilder(MeteredApplication.Configured.class)
                .properties(
                        "lease.name=orders",
                        // Longer than all polls of a test can move the clock.
                        "lease.ttl=20d",
                        "lease.drain-timeout=10s",
                        "lease.renew-interval=" + RENEW_INTERVAL,
                        "server.address=127.0.0.1",
                        "server.port=0",
                        "spring.main.banner-mode=off",
                        BootModules.forActuator("micrometer"),
                        "management.health.defaults.enabled=false",
                        "management.health.lease.enabled=true",
                        "management.endpoint.health.show-details=always",
                        "management.endpoints.web.exposure.include=prometheus,lease,health")
                .properties(properties)
                .initializers(beans, clock::applyTo)
                .run();
    }

    /** Checks that the gauges rise in an outage, that the streak ends afterwards, and that all views agree. */
    void verifyOutage(Executable begin, Executable end) throws Throwable {
        advanceUntil(lease()::isHeld);
        long epoch = lease().requireEpoch();
        Unverified before = agreed();

        Unverified during;
        begin.execute();
        try {
            advanceUntil(() -> gauges().streak() >= before.streak() + 2);
            during = agreed();
            assertThat(during.count()).isGreaterThanOrEqualTo(before.count() + 2);
        } finally {
            end.execute();
        }

        advanceUntil(() -> gauges().streak() == 0);
        assertThat(agreed().count()).isGreaterThanOrEqualTo(during.count());
        assertThat(lease().requireEpoch()).isEqualTo(epoch);
    }

    /** Waits, because a renewal that began before the clock stopped can end between two requests. */
    private Unverified agreed() throws Exception {
        await().untilAsserted(() -> {
            Unverified gauges = gauges();
            LeaseStatus status = lease().status();
            assertThat(new Unverified(status.unverifiedRenews(), status.unverifiedStreak()))
                    .as("status")
                    .isEqualTo(gauges);
            assertThat(json("lease", "/leases/0")).as("page").isEqualTo(gauges);
            assertThat(json("health/lease", "/details")).as("health").isEqualTo(gauges);
        });
        return gauges();
    }

    LeaderLease lease() {
        return context.getBean(LeaderLease.class);
    }

    void advanceUntil(Callable<Boolean> condition) {
        await().until(() -> {
            boolean reached = condition.call();
            if (!reached) {
                clock.advance(RENEW_INTERVAL);
            }
            return reached;
        });
    }

    Unverified gauges() throws Exception {
        String scrape = get("prometheus");
        return new Unverified(gauge(scrape, "lease_renew_unverified"), gauge(scrape, "lease_renew_unverified_streak"));
    }

    private static long gauge(String scrape, String name) {
        Matcher sample =
                Pattern.compile("(?m)^" + name + "\\{name=\"orders\"} (.+)$").matcher(scrape);
        assertThat(sample.find()).as(name).isTrue();
        return (long) Double.parseDouble(sample.group(1));
    }

    Unverified json(String endpoint, String pointer) throws Exception {
        JsonNode node = JsonMapper.shared().readTree(get(endpoint)).requiredAt(pointer);
        return new Unverified(
                node.required("unconfirmedRenewals").asLong(),
                node.required("unconfirmedStreak").asLong());
    }

    String get(String endpoint) throws Exception {
        return http.send(
                        HttpRequest.newBuilder(URI.create(url(endpoint))).build(), HttpResponse.BodyHandlers.ofString())
                .body();
    }

    private String url(String endpoint) {
        return "http://127.0.0.1:" + context.getEnvironment().getRequiredProperty("local.server.port") + "/actuator/"
                + endpoint;
    }

    @Override
    public void close() {
        context.close();
    }
}
