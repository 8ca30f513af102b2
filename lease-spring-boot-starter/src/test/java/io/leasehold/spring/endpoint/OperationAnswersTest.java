package io.leasehold.spring.endpoint;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.internal.Workers;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.spring.support.MockPubSub;
import io.leasehold.spring.support.PartitionedApplication;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** An operator learns from the answer what an operation hasn't done. */
@NullMarked
@Tag("slow")
class OperationAnswersTest {
    @AutoClose
    private final PartitionedApplication application = PartitionedApplication.start(
            PartitionedApplication.newDatabase(),
            new PartitionedApplication.Work(),
            "lease.leases.orders.ttl=1h",
            "management.endpoint.lease.access=UNRESTRICTED",
            "spring.main.web-application-type=servlet",
            "spring.main.sources=" + Working.class.getName());

    private final LeaderLifecycle lifecycle = application.context().getBean(LeaderLifecycle.class);

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    static class Working {
        final MockPubSub pubSub = new MockPubSub();
        final CompletableFuture<Boolean> proceed = new CompletableFuture<>();

        @Bean
        ManualScheduler taskScheduler() {
            return new ManualScheduler(at("01 00:00"));
        }

        @Bean
        @LeaderOnly("orders")
        PubSubListenerContainer payments() {
            return new PubSubListenerContainer(pubSub.template, "payments", String.class, text -> proceed.join());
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

    @BeforeEach
    void awaitStart() {
        await().until(() -> lifecycle.listeners().stage() == Stage.STARTED);
    }

    @Test
    void aRunNamesTheTimesThatItLeavesOpen() throws Exception {
        application.context().getBean(ManualScheduler.class).runUntil(at("02 05:00"));

        assertAnswer(post("reports.send", "'run','time':'2030-06-01T01:00:00Z'"), 400, "for 2030-06-01T02:00:00Z");
        assertAnswer(post("reports.send", "'run'"), 202, "runs for 2030-06-02T02:00:00Z", "[2030-06-01T02:00:00Z]");
    }

    @Test
    void aListenerThatIsResumedBesideASlowMessageIsReportedAsStopped() throws Exception {
        Working work = application.context().getBean(Working.class);
        String why = "[payments] stays stopped until its messages from before the pause have finished";
        try {
            Workers.SHARED.execute(() -> work.pubSub.deliver("payments", "slow"));
            await().until(() -> lifecycle.listeners().inFlight() == 1);
            ManagedLease.ACCESSOR.get(lifecycle).operations().pause("payments", Duration.ZERO);
            await().until(() -> work.pubSub.open().isEmpty());
            assertThat(stopped()).isZero();

            assertAnswer(post("payments", "'resume'"), 202, "payments is resumed", why);

            JsonNode listeners = read("/lease").at("/leases/0/listeners");
            assertThat(listeners.get("stopped").toString()).isEqualTo("[\"payments\"]");
            assertThat(listeners.get("failure").asString()).contains(why);
            assertThat(stopped()).isOne();
            assertThat(application.get("/health").statusCode()).isEqualTo(200);
        } finally {
            work.proceed.complete(true);
        }

        await().until(() -> lifecycle.listeners().running().contains("payments"));
        assertThat(stopped()).isZero();
        assertThat(lifecycle.listeners().startFailure()).isNull();
        assertAnswer(post("payments", "'resume'"), 200, "payments is resumed");
    }

    private double stopped() {
        MeterRegistry meters = new SimpleMeterRegistry();
        application.context().getBeanProvider(MeterBinder.class).forEach(binder -> binder.bindTo(meters));
        return meters.get("lease.listeners.stopped").gauge().value();
    }

    private JsonNode read(String path) throws Exception {
        return JsonMapper.shared().readTree(application.get(path).body());
    }

    private HttpResponse<String> post(String work, String action) throws Exception {
        return application.send("POST", "/lease/orders/" + work, ("{'action':" + action + "}").replace('\'', '"'));
    }

    private static void assertAnswer(HttpResponse<String> answer, int status, String... parts) {
        assertThat(answer.body()).contains(parts);
        assertThat(answer.statusCode()).isEqualTo(status);
    }
}
