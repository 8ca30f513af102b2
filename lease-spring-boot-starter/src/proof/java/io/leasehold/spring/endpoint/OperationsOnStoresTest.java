package io.leasehold.spring.endpoint;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.kubernetes.MockApiServer;
import io.leasehold.mongodb.MongoReplicaSet;
import io.leasehold.redis.RedisServer;
import io.leasehold.s3.SeaweedServer;
import io.leasehold.spring.JobRun;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.BootModules;
import io.leasehold.spring.support.ManualScheduler;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import software.amazon.awssdk.services.s3.S3Client;

/** What an operator has done outlasts a restart on each store. {@link RunbookTest} covers PostgreSQL. */
@NullMarked
@Tag("full")
class OperationsOnStoresTest {

    @Test
    void onFiles(@TempDir Path directory) {
        verify(beans -> {}, BootModules.only(), "lease.file.path=" + directory);
    }

    @Test
    void onRedis(@TempDir Path data) throws Exception {
        try (RedisServer server = new RedisServer()) {
            server.startSynced(data);
            verify(
                    beans -> {},
                    BootModules.only("data.redis"),
                    "lease.store=redis",
                    "spring.data.redis.host=127.0.0.1",
                    "spring.data.redis.port=" + server.port());
        }
    }

    @Test
    void onMongoDb() throws Exception {
        verify(
                beans -> {},
                BootModules.only("mongodb", "data.mongodb"),
                "lease.store=mongodb",
                "spring.mongodb.database=" + MongoReplicaSet.newDatabase(),
                "spring.mongodb.uri="
                        + MongoReplicaSet.directUri(MongoReplicaSet.shared().primaryPort()));
    }

    @Test
    void onS3() throws Exception {
        try (S3Client client = SeaweedServer.clientBuilder(
                        SeaweedServer.shared().port(), SeaweedServer.ADMIN)
                .build()) {
            verify(
                    beans -> beans.getBeanFactory().registerSingleton("client", client),
                    BootModules.only(),
                    "lease.store=s3",
                    "lease.s3.bucket=" + SeaweedServer.BUCKET,
                    "lease.s3.prefix=" + UUID.randomUUID() + "/");
        }
    }

    @Test
    void onKubernetes() throws Exception {
        try (MockApiServer server = new MockApiServer()) {
            verify(
                    beans -> beans.getBeanFactory().registerSingleton("client", server.client()),
                    BootModules.only(),
                    "lease.store=kubernetes");
        }
    }

    private static void verify(ApplicationContextInitializer<GenericApplicationContext> beans, String... properties) {
        try (ConfigurableApplicationContext first = lead("01 00:00", beans, properties)) {
            LeaderLifecycle leader = first.getBean(LeaderLifecycle.class);
            ManualScheduler scheduler = first.getBean(ManualScheduler.class);
            leader.lease().state().commit("kept", "1");
            leader.pause("reports.send");
            scheduler.runUntil(at("01 03:00"));
            assertThat(leader.runJob("reports.send", at("01 03:00")).time()).isEqualTo(at("01 02:00"));
            scheduler.runDue();
            leader.lease().setCheckpoints(Map.of("set", "2"), Map.of());
        }
        try (ConfigurableApplicationContext second = lead("01 04:00", beans, properties)) {
            LeaderLifecycle leader = second.getBean(LeaderLifecycle.class);
            ManualScheduler scheduler = second.getBean(ManualScheduler.class);
            assertThat(leader.lease().state().entries()).isEqualTo(Map.of("kept", "1", "set", "2"));
            assertThat(leader.runJob("reports.send", at("01 03:00")).outcome())
                    .isEqualTo(JobRun.Outcome.ALREADY_COMPLETED);
            scheduler.runUntil(at("02 03:00"));
            assertThat(leader.jobs().get(0).successes()).isZero();
            leader.resume("reports.send");
            scheduler.runDue();
            assertThat(leader.jobs().get(0).successes()).isOne();
            assertThat(leader.lease().stepDown(leader.lease().requireEpoch(), Duration.ofMinutes(1)))
                    .isTrue();
            await().until(() -> !leader.lease().isHeld());
        }
    }

    private static ConfigurableApplicationContext lead(
            String time, ApplicationContextInitializer<GenericApplicationContext> beans, String... properties) {
        ApplicationContextInitializer<GenericApplicationContext> work = context -> {
            context.registerBean("taskScheduler", ManualScheduler.class, () -> new ManualScheduler(at(time)));
            context.registerBean("reports", Reports.class);
        };
        ConfigurableApplicationContext context = new SpringApplicationBuilder(Shop.class)
                .web(WebApplicationType.NONE)
                .properties("lease.name=orders", "lease.ttl=1h", "lease.drain-timeout=10s", "lease.renew-interval=20s")
                .properties(properties)
                .initializers(beans, work)
                .run();
        await().until(() -> context.getBean(LeaderLifecycle.class).listeners().stage() == Stage.STARTED);
        return context;
    }

    @EnableAutoConfiguration
    @EnableScheduling
    static class Shop {}

    static class Reports {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *")
        public void send() {}
    }
}
