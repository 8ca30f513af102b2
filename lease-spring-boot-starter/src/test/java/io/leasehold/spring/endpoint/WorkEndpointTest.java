package io.leasehold.spring.endpoint;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream.Reading;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.spring.internal.container.WorkOperations;
import io.leasehold.spring.support.FakeStream;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.spring.support.PartitionedApplication;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Jobs and streams in the endpoint's JSON, for one lease with partitions and one without. */
@NullMarked
@Tag("slow")
class WorkEndpointTest {
    private final PartitionedApplication application = PartitionedApplication.start(
            PartitionedApplication.newDatabase(),
            new PartitionedApplication.Work(),
            "lease.leases.orders.ttl=1h",
            "lease.start-attempts=1000",
            "spring.main.web-application-type=servlet",
            "spring.main.sources=" + Working.class.getName());

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    static class Working {
        @Bean
        ManualScheduler taskScheduler() {
            return new ManualScheduler(at("01 01:00"));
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
        @LeaderOnly("orders")
        @Scheduled(cron = "0 0 2 * * *")
        public void send() {
            throw new IllegalStateException("The mail server is down");
        }
    }

    @AfterEach
    void close() {
        application.close();
    }

    private JsonNode read(String pointer) throws Exception {
        return JsonMapper.shared().readTree(application.get("/lease").body()).at(pointer);
    }

    private FakeStream stream(String name) {
        return application.context().getBean(name, FakeStream.class);
    }

    @Test
    void onlyTheLeaderReportsTheLastRunOfAJob() throws Exception {
        LeaderLifecycle lifecycle = application.context().getBean(LeaderLifecycle.class);
        await().until(() -> lifecycle.listeners().stage() == Stage.STARTED);
        application.context().getBean(ManualScheduler.class).runUntil(at("01 02:20"));

        assertThat(read("/leases/0/jobs")).isEqualTo(JsonMapper.shared().readTree("""
                [{"name": "reports.send", "schedule": "cron 0 0 2 * * *", "lastRun": "2030-06-01T02:00:00Z",
                  "outcome": "failure", "nextRun": "2030-06-02T02:00:00Z", "running": false, "overdueSeconds": 1200,
                  "successes": 0, "failures": 1, "missed": 0,
                  "failure": "java.lang.IllegalStateException", "runningSince": null, "stuck": false}]
                """));

        LeaderLease lease = lifecycle.lease();
        lease.rest(Duration.ofDays(1));
        await().until(() -> !lease.isHeld());
        JsonNode job = read("/leases/0/jobs/0");
        assertThat(job.hasNonNull("lastRun") || job.hasNonNull("outcome") || job.hasNonNull("overdueSeconds"))
                .as(job.toString())
                .isFalse();
    }

    @Test
    void aPauseIsListedAsPausingUntilItsWorkHasFinished() throws Exception {
        LeaderLifecycle lifecycle = application.context().getBean(LeaderLifecycle.class);
        await().until(() -> lifecycle.listeners().stage() == Stage.STARTED);
        WorkOperations operations = ManagedLease.ACCESSOR.get(lifecycle).operations();

        Reading reading = stream("changes").reading(0);
        CompletableFuture<Boolean> begun = new CompletableFuture<>();
        CompletableFuture<Boolean> release = new CompletableFuture<>();
        CompletableFuture<Void> event = CompletableFuture.runAsync(
                () -> reading.handle("1", () -> {
                    begun.complete(true);
                    assertThat(release.join()).isTrue();
                }),
                task -> new Thread(task).start());
        try {
            assertThat(begun.join()).isTrue();
            assertThat(read("/leases/0/pausing")).hasToString("[]");
            assertThat(operations.pause("*", Duration.ZERO)).isFalse();
            assertThat(read("/leases/0/pausing")).hasToString("[\"*\",\"changes\"]");
        } finally {
            release.complete(true);
            event.join();
        }

        await().until(() -> read("/leases/0/pausing").isEmpty());
        assertThat(read("/leases/0/pauses").has("*")).isTrue();
    }

    @Test
    void eachLeaseReportsOnlyItsOwnStreams() throws Exception {
        stream("prices").reading(0).handle("1", () -> {});
        stream("prices").reading(1).handle("1", () -> {});
        stream("changes").fail(0);

        await().until(() -> read("/leases/0/streams/0/failure").toString().contains("stream changes failed"));
        assertThat(read("/leases/0/streams")).hasSize(1);
        assertThat(read("/partitioned/feeds/streams")).singleElement().satisfies(prices -> {
            assertThat(prices.get("name").asString()).isEqualTo("prices");
            assertThat(prices.get("handled").asInt()).isEqualTo(2);
        });
        await().until(() -> application.health().getStatus().equals(Status.UP));
    }
}
