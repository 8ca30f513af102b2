package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.support.AcknowledgeablePubsubMessage;
import io.leasehold.Briefly;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.internal.Workers;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderOnly.OnStandby;
import io.leasehold.spring.internal.container.ContextLeases;
import io.leasehold.spring.support.PhaseBeforeLease;
import io.leasehold.spring.support.PubSubClient;
import io.leasehold.spring.support.PubSubServer;
import io.leasehold.spring.support.Replica;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** The thread pools of Spring Cloud GCP in a shutdown. {@code ListenerContract} has the handler and the job that publish. */
@NullMarked
class PubSubShutdownTest {
    private static final String PUBLISHER = "pubsubPublisherThreadPool";

    @AutoClose
    private final PubSubServer server = new PubSubServer();

    private final CompletableFuture<Boolean> executorsStopped = new CompletableFuture<>();

    static class Jobs {
        @LeaderOnly(onStandby = OnStandby.SKIP)
        void run(Runnable job) {
            job.run();
        }
    }

    @Test
    void aJobCanAcknowledgeAPulledMessageDuringAShutdown() {
        server.publish(1);
        CompletableFuture<Boolean> pulled = new CompletableFuture<>();
        CompletableFuture<Boolean> acknowledged = new CompletableFuture<>();
        try (Replica leader = start()) {
            PubSubTemplate template = leader.context().getBean(PubSubTemplate.class);
            Workers.SHARED.execute(() -> leader.context().getBean(Jobs.class).run(() -> {
                AcknowledgeablePubsubMessage message =
                        template.pull("orders", 1, true).get(0);
                pulled.complete(true);
                executorsStopped.join();
                message.ack().join();
                acknowledged.complete(
                        leader.context().getBean(ContextLeases.class).isRunning());
            }));
            await().until(pulled::isDone);
        }
        assertThat(acknowledged).as("acknowledged before the last phase").isCompletedWithValue(true);
        assertThat(server.acknowledged()).hasSize(1);
    }

    /** The publisher's pool runs the scheduled methods of an application without a scheduler of its own. */
    @Test
    void aTaskThatFollowsNoLeaseIsStillAwaited() throws Exception {
        try (Replica leader = start()) {
            ThreadPoolTaskScheduler pool = leader.context().getBean(PUBLISHER, ThreadPoolTaskScheduler.class);
            Future<?> task = pool.submit(() -> {
                await().until(() -> leader.lease().status().phase() == Phase.CLOSED && executorsStopped.isDone());
                Briefly.watch(
                        Duration.ofMillis(500),
                        () -> assertThat(pool.getScheduledExecutor().isShutdown())
                                .isFalse());
            });
            await().until(() -> pool.getActiveCount() > 0);

            leader.close();

            assertThat(task).isDone();
            task.get();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "lease.enabled=true, false",
        "spring.cloud.gcp.pubsub.publisher.executorAcceptTasksAfterContextClose=false, true"
    })
    void theApplicationsOwnSettingComesFirst(String property, boolean closesEarly) {
        CompletableFuture<Boolean> closed;
        try (Replica leader = start(property)) {
            ThreadPoolTaskScheduler pool = leader.context().getBean(PUBLISHER, ThreadPoolTaskScheduler.class);
            closed = executorsStopped.thenApply(
                    stopped -> pool.getScheduledExecutor().isShutdown());
        }
        assertThat(closed).isCompletedWithValue(closesEarly);
    }

    /** With this property, the handler runs on a pool that Spring closes early. */
    @Test
    void aHandlerOnSpringsPoolCanPublishAndItsPrefetchedMessagesAreGivenBack() {
        try (MessagingInstance leader = PubSubSetUp.CONTAINER.start(
                server, MemoryStores.lease(), "spring.cloud.gcp.pubsub.subscriber.executor-threads=1")) {
            PubSubTemplate template = leader.replica().context().getBean(PubSubTemplate.class);
            ThreadPoolTaskScheduler pool = leader.replica()
                    .context()
                    .getBean("globalPubSubSubscriberThreadPoolScheduler", ThreadPoolTaskScheduler.class);
            leader.work().beforeStoring = () -> {
                await().until(pool.getScheduledExecutor()::isShutdown);
                template.publish("orders", "reply").join();
            };
            server.publish(10);
            await().until(() -> server.received() == 10 && leader.work().begun.get() == 1);

            leader.closeAfterTheRunningMessages();

            assertThat(server.acknowledged()).hasSize(1);
            assertThat(server.waiting()).isEqualTo(10);
        }
    }

    private Replica start(String... properties) {
        return Replica.start(MemoryStores.lease(), context -> {
            PubSubClient.connect(context, server.address());
            TestPropertyValues.of(properties).applyTo(context);
            Replica.awaitingTheElection(context);
            context.registerBean(Jobs.class);
            context.registerBean(
                    PhaseBeforeLease.class, () -> new PhaseBeforeLease(() -> executorsStopped.complete(true)));
        });
    }
}
