package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import com.google.cloud.spring.pubsub.support.GcpPubSubHeaders;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.support.PubSubServer;
import io.leasehold.spring.support.PubSubServer.Limits;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.integration.annotation.ServiceActivator;
import org.springframework.messaging.Message;

/** The automatic prefetch limit, with the real client against {@link PubSubServer}. */
@NullMarked
class PubSubPrefetchTest {
    private static final String SUBSCRIBER = "spring.cloud.gcp.pubsub.subscriber.";
    private static final long DEFAULT_BYTES = 100 * 1024 * 1024;

    @AutoClose
    private final PubSubServer server = new PubSubServer();

    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "BEAN_NAME", "BINDING_NAME"})
    void stopsOfASlowHandlerDeadLetterNoMessage(PubSubSetUp setUp) {
        try (MessagingInstance leader = start(setUp)) {
            stopFiveTimesAtFourMessagesPerSecond(leader);

            assertThat(server.mostAttempts()).isLessThanOrEqualTo(2);
        }
    }

    /** The control for the test above. */
    @Test
    void aHighLimitOfTheApplicationStaysAndUsesUpTheAttempts() {
        try (MessagingInstance leader =
                start(PubSubSetUp.CONTAINER, SUBSCRIBER + "flow-control.max-outstanding-element-count=1000")) {
            stopFiveTimesAtFourMessagesPerSecond(leader);

            assertThat(server.mostAttempts()).isEqualTo(5);
        }
    }

    private void stopFiveTimesAtFourMessagesPerSecond(MessagingInstance leader) {
        AtomicInteger quota = new AtomicInteger();
        leader.work().beforeStoring = () -> {
            await().pollDelay(Duration.ZERO)
                    .until(() ->
                            server.openStreams() == 0 || leader.work().stored.size() < quota.get());
            leader.clock().skip(Duration.ofMillis(250));
        };
        leader.work().proceed();
        server.showAttempts();
        int total = server.acknowledged().size() + server.publish(1000).size();
        LeaderLifecycle lifecycle = leader.replica().context().getBean(LeaderLifecycle.class);
        await().until(() -> !lifecycle.listeners().running().isEmpty());
        String listener = lifecycle.listeners().running().iterator().next();
        for (int stop = 0; stop < 5; stop++) {
            lifecycle.resume(listener);
            await().until(() -> server.openStreams() > 0);
            quota.set(leader.work().stored.size() + 25);
            await().until(() -> leader.work().stored.size() >= quota.get());
            lifecycle.pause(listener);
            await().until(() -> {
                server.expireUnreceived();
                return server.waiting() + server.acknowledged().size() == total;
            });
        }
    }

    @ParameterizedTest
    @CsvSource({
        "CONTAINER, false",
        "CONTAINER, true",
        "BEAN_NAME, false",
        "BEAN_NAME, true",
        "BINDING_NAME, false",
        "BINDING_NAME, true"
    })
    void aFastHandlerGetsTheDefaultLimitAndNoMessageTwice(PubSubSetUp setUp, boolean deadLetters) {
        if (deadLetters) {
            server.showAttempts();
        }
        server.publish(2000);
        try (MessagingInstance leader = start(setUp)) {
            leader.work().proceed();
            await().until(() -> server.acknowledged().size() == 2000 && prefetch() == 1000);

            assertThat(server.mostAttempts()).isOne();
            assertThat(server.limits().stream().mapToLong(Limits::bytes).sum())
                    .isBetween(DEFAULT_BYTES - 1000, DEFAULT_BYTES);

            leader.replica().lease().rest(Duration.ofDays(1));
            await().until(() -> server.openStreams() == 0);
        }
    }

    @Test
    void eachOfManyThreadsGetsASlowMessage() {
        server.showAttempts();
        server.publish(1000);
        try (MessagingInstance leader = start(PubSubSetUp.CONTAINER, SUBSCRIBER + "executor-threads=32")) {
            await().until(() -> leader.work().begun.get() == 32 && prefetch() == 80);

            assertThat(server.limits())
                    .as("room for large messages")
                    .allMatch(limits -> limits.bytes() >= limits.messages() * 150_000);
        }
    }

    @Test
    void anAdapterThatCollectsSlowMessagesGetsAllThatItWaitsFor() {
        server.showAttempts();
        server.publish(100);
        try (MessagingInstance leader = MessagingInstance.onPubSub(
                server.address(),
                MemoryStores.lease(),
                List.of(MessagingBeans.Adapter.class, Collector.class),
                "lease.listeners=adapter",
                "adapter.ack=MANUAL")) {
            leader.work().beforeStoring = () -> leader.clock().skip(Duration.ofSeconds(1));
            leader.work().proceed();

            await().until(() -> leader.work().stored.size() == 100);
            leader.replica()
                    .context()
                    .getBean(Collector.class)
                    .kept
                    .forEach(message -> message.ack().join());
        }
    }

    static class Collector {
        final Queue<BasicAcknowledgeablePubsubMessage> kept = new ConcurrentLinkedQueue<>();
        private final MessagingInstance.Work work;

        Collector(MessagingInstance.Work work) {
            this.work = work;
        }

        @ServiceActivator(inputChannel = "input")
        public void keep(Message<String> message) {
            kept.add(GcpPubSubHeaders.getOriginalMessage(message).orElseThrow());
            work.store(message.getPayload());
        }
    }

    /** The back-off holds them, so they would fill a small limit. */
    @Test
    void manySlowFailuresKeepNoGoodMessageOut() {
        server.showAttempts();
        server.publish(30);
        server.publish("good");
        try (MessagingInstance leader =
                start(PubSubSetUp.CONTAINER, "lease.renew-interval=10m", "lease.retry-delay=10m")) {
            leader.work().beforeStoring = () -> {
                if (leader.work().begun.get() <= 30) {
                    leader.clock().skip(Duration.ofSeconds(5));
                    throw new IllegalStateException("The message is bad");
                }
            };
            leader.work().proceed();

            await().until(() -> server.acknowledged().contains("good"));
        }
    }

    @Test
    void aDeadLetterTopicThatIsAddedLaterCountsFromTheNextStart() {
        server.publish("early");
        try (MessagingInstance leader = start(PubSubSetUp.CONTAINER)) {
            await().until(() -> prefetch() == 1000);
            leader.work().proceed();
            await().until(() -> server.acknowledged().size() == 1);

            stopFiveTimesAtFourMessagesPerSecond(leader);

            assertThat(server.mostAttempts()).isLessThanOrEqualTo(3);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "CONTAINER, max-outstanding-element-count=500, 500, 104857600",
        "BEAN_NAME, max-outstanding-element-count=500, 500, 104857600",
        "CONTAINER, max-outstanding-request-bytes=1980000, 1000, 1980000",
        "CONTAINER, limit-exceeded-behavior=Block, 1000, 104857600"
    })
    void aLimitThatIsNotSetKeepsItsDefault(PubSubSetUp setUp, String setting, long messages, long bytes) {
        server.publish(1);
        try (MessagingInstance leader = start(setUp, SUBSCRIBER + "flow-control." + setting)) {
            leader.work().proceed();
            await().until(() -> prefetch() == messages);

            assertThat(server.limits().stream().mapToLong(Limits::bytes).sum()).isBetween(bytes - 1000, bytes);
        }
    }

    @Test
    void theApplicationsOwnSubscriberKeepsTheClientsLimits() {
        try (MessagingInstance leader = start(PubSubSetUp.CONTAINER)) {
            await().until(() -> server.openStreams() == 1);

            var own = leader.replica().context().getBean(PubSubTemplate.class).subscribe("orders", message -> {});

            await().until(() -> server.openStreams() == 2);
            assertThat(server.limits()).contains(new Limits(1000, DEFAULT_BYTES));
            own.stopAsync().awaitTerminated();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "BEAN_NAME"})
    void allSubscribersStartAgainIfTheServerEndsTheLatest(PubSubSetUp setUp) {
        server.publish(1);
        try (MessagingInstance leader = start(setUp)) {
            leader.work().proceed();
            await().until(() ->
                    server.openStreams() == 2 && server.acknowledged().size() == 1);

            server.denyOneStream();

            await().until(() -> server.requestedStreams() == 3 && server.openStreams() == 1);
        }
    }

    private long prefetch() {
        return server.limits().stream().mapToLong(Limits::messages).sum();
    }

    private MessagingInstance start(PubSubSetUp setUp, String... properties) {
        return setUp.start(server, MemoryStores.lease(), List.of(PubSubTuningTest.StateForPauses.class), properties);
    }
}
