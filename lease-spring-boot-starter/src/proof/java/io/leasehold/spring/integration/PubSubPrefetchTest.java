package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import com.google.cloud.spring.pubsub.support.GcpPubSubHeaders;
import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.support.PrefetchLimits;
import io.leasehold.spring.support.PubSubServer;
import io.leasehold.spring.support.PubSubServer.Limits;
import io.leasehold.spring.support.Replica;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.integration.annotation.ServiceActivator;
import org.springframework.messaging.Message;

/** The automatic prefetch limit, with the real client against {@link PubSubServer}. */
@NullMarked
class PubSubPrefetchTest {
    private static final String SUBSCRIBER = "spring.cloud.gcp.pubsub.subscriber.";
    private static final long DEFAULT_BYTES = 100 * 1024 * 1024;
    private static final Limits DEFAULT = new Limits(1000, DEFAULT_BYTES);

    @AutoClose
    private final PubSubServer server = new PubSubServer();

    private final LeaseStore store = MemoryStores.lease();
    private final StateStore states = MemoryStores.state();
    private final AtomicInteger quota = new AtomicInteger();

    @ParameterizedTest
    @CsvSource({
        "CONTAINER, false",
        "CONTAINER, true",
        "BEAN_NAME, false",
        "BEAN_NAME, true",
        "BINDING_NAME, false",
        "BINDING_NAME, true"
    })
    void aFastHandlerHasOneOrdinarySubscriber(PubSubSetUp setUp, boolean deadLetters) {
        if (deadLetters) {
            server.showAttempts();
        }
        server.publish(2000);
        try (MessagingInstance leader = start(setUp)) {
            leader.work().proceed();
            await().until(() -> server.acknowledged().size() == 2000);

            assertThat(server.mostAttempts()).isOne();
            assertThat(server.requestedStreams()).isOne();
            assertThat(server.limits()).containsExactly(DEFAULT);
            awaitStored(leader, deadLetters ? List.of("1000") : List.of());
        }
    }

    /** Each leader is a new application. Only the first one prefetches the backlog. */
    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "BEAN_NAME", "BINDING_NAME"})
    void handOversOfASlowHandlerDeadLetterNoMessage(PubSubSetUp setUp) {
        server.showAttempts();
        server.publish(1000);
        for (int term = 0; term < 5; term++) {
            try (MessagingInstance leader = start(setUp)) {
                handleSlowlyAndStop(leader, () -> leader.replica().lease().rest(Duration.ofDays(1)));
            }
        }

        assertThat(server.mostAttempts()).isLessThanOrEqualTo(3);
    }

    /** The control for the test above, and the limit of plain Spring. */
    @Test
    void aHighLimitOfTheApplicationStaysAndUsesUpTheAttempts() {
        server.showAttempts();
        server.publish(1000);
        for (int term = 0; term < 5; term++) {
            try (MessagingInstance leader =
                    start(PubSubSetUp.CONTAINER, SUBSCRIBER + "flow-control.max-outstanding-element-count=1000")) {
                handleSlowlyAndStop(leader, () -> leader.replica().lease().rest(Duration.ofDays(1)));
            }
        }

        assertThat(server.mostAttempts()).isEqualTo(5);
    }

    @Test
    void withoutAStateEachProcessBeginsWithASmallLimit() {
        server.showAttempts();
        server.publish(1000);
        for (int term = 0; term < 5; term++) {
            try (MessagingInstance leader = PubSubSetUp.CONTAINER.start(server, store)) {
                handleSlowlyAndStop(leader, () -> leader.replica().lease().rest(Duration.ofDays(1)));
            }
        }

        assertThat(server.mostAttempts()).isLessThanOrEqualTo(2);
    }

    @Test
    void aDeadLetterTopicThatIsAddedLaterCountsFromTheNextStart() {
        server.publish("early");
        try (MessagingInstance leader = start(PubSubSetUp.CONTAINER)) {
            leader.work().proceed();
            await().until(() -> server.acknowledged().size() == 1);
            server.showAttempts();
            leader.work().beforeStoring = () -> await().until(() -> quota.get() > 0);
            server.publish(999);
            LeaderLifecycle lifecycle = leader.replica().context().getBean(LeaderLifecycle.class);
            for (int stop = 0; stop < 5; stop++) {
                lifecycle.resume("container");
                handleSlowlyAndStop(leader, () -> lifecycle.pause("container"));
            }

            assertThat(server.mostAttempts()).isLessThanOrEqualTo(4);
        }
    }

    /** Handles 25 of the 1,000 messages at four per second, and waits until the stop has returned the others. */
    private void handleSlowlyAndStop(MessagingInstance leader, Runnable stop) {
        await().until(() -> server.openStreams() > 0);
        quota.set(leader.work().stored.size() + 25);
        leader.work().beforeStoring = () -> {
            await().pollDelay(Duration.ZERO)
                    .until(() ->
                            server.openStreams() == 0 || leader.work().stored.size() < quota.get());
            leader.clock().skip(Duration.ofMillis(250));
        };
        leader.work().proceed();
        await().until(() -> leader.work().stored.size() >= quota.get());
        stop.run();
        await().until(() -> {
            server.expireUnreceived();
            return server.openStreams() == 0
                    && server.waiting() + server.acknowledged().size() == 1000;
        });
    }

    @Test
    void theLimitIsStoredBeforeAnyCallHasEnded() {
        server.showAttempts();
        server.publish(1);
        try (MessagingInstance leader = start(PubSubSetUp.CONTAINER)) {
            awaitStored(leader, List.of("10"));
        }
    }

    /** The outage may go on, and cost each message that the next leader prefetches an attempt. */
    @Test
    void theLeaderAfterAnOutageBeginsWithTheSmallestLimit() {
        afterALeaderThatStored("1000");
        server.publish(50);
        try (MessagingInstance leader = start(PubSubSetUp.CONTAINER)) {
            leader.work().beforeStoring = () -> {
                throw new IllegalStateException("The database is away");
            };
            leader.work().proceed();

            awaitStored(leader, List.of("10"));
        }
    }

    /** As Google's emulator does. A message that the client hasn't read would wait for its deadline. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStopReturnsTheBacklogOfAServerThatIgnoresTheLimit(boolean smallLimit) {
        if (smallLimit) {
            afterALeaderThatStored("10");
        }
        server.ignoreLimits();
        server.publish(800);
        try (MessagingInstance leader = start(PubSubSetUp.CONTAINER)) {
            await().until(() -> server.received() == 800 && leader.work().begun.get() == 4);
            assertThat(prefetch()).isEqualTo(smallLimit ? 10 : 1000);

            leader.replica().lease().rest(Duration.ofDays(1));
            await().until(() -> server.openStreams() == 0);
            leader.work().proceed();

            await().until(() -> server.waiting() == 796);
        }
    }

    @ParameterizedTest
    @CsvSource({"CONTAINER, orders", "BEAN_NAME, orders", "BINDING_NAME, orders-in-0.shop"})
    void aHandlerThatHasBecomeFastGetsTheDefaultLimit(PubSubSetUp setUp, String subscription) {
        server.showAttempts();
        store(subscription, "10");
        server.publish(3000);
        try (MessagingInstance leader = start(setUp)) {
            await().until(() -> prefetch() == 10);
            leader.work().proceed();
            await().until(() -> leader.work().stored.size() == 3000);

            await().until(() -> prefetch() == 1000);
            assertThat(server.mostAttempts()).isOne();
            assertThat(leader.work().stored).doesNotHaveDuplicates();
            awaitStored(leader, List.of("1000"));

            leader.replica().lease().rest(Duration.ofDays(1));
            await().until(() -> server.openStreams() == 0);
        }
    }

    /** The client gives a prefetched message up after an hour, which costs an attempt. */
    @Test
    void theFirstLeaderLowersALimitThatItWouldNeedHoursFor() {
        server.showAttempts();
        server.publish(20);
        try (MessagingInstance leader = start(PubSubSetUp.CONTAINER)) {
            leader.work().beforeStoring = () -> leader.clock().skip(Duration.ofSeconds(15));
            leader.work().proceed();

            await().until(() -> server.acknowledged().size() == 20 && prefetch() == 10);
            assertThat(server.mostAttempts()).isOne();
        }
    }

    @Test
    void withoutAStateAndADeadLetterTopicTheFirstMessageRaisesTheLimit() {
        server.publish(1);
        try (MessagingInstance _ = PubSubSetUp.CONTAINER.start(server, store)) {
            await().untilAsserted(() ->
                    assertThat(server.limits()).map(Limits::messages).containsExactly(10L, 1000L));
        }
    }

    @Test
    void theLimitIsRemovedWithTheDeadLetterTopic() {
        store("10");
        server.publish(1);
        try (MessagingInstance leader = start(PubSubSetUp.CONTAINER)) {
            awaitStored(leader, List.of());
        }
    }

    @ParameterizedTest
    @CsvSource({"many, 10", "-5, 10", "0, 10", "40, 40", "999999999, 1000"})
    void aDamagedLimitIsClamped(String text, long limit) {
        afterALeaderThatStored(text);
        try (MessagingInstance _ = start(PubSubSetUp.CONTAINER)) {
            await().until(() -> prefetch() == limit);
        }
    }

    @Test
    void eachOfManyThreadsGetsASlowMessage() {
        afterALeaderThatStored("10");
        server.publish(1000);
        try (MessagingInstance leader = start(PubSubSetUp.CONTAINER, SUBSCRIBER + "executor-threads=32")) {
            await().until(() -> leader.work().begun.get() == 32 && prefetch() == 80);
        }
    }

    @Test
    void anAdapterThatCollectsSlowMessagesGetsAllThatItWaitsFor() {
        afterALeaderThatStored("10");
        server.publish(100);
        try (MessagingInstance leader = MessagingInstance.onPubSub(
                server.address(),
                store,
                List.of(MessagingBeans.Adapter.class, Collector.class),
                context -> context.registerBean(StateStore.class, () -> states),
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

    /** That mode leaves a failed message without a reply. An adapter that follows no lease is the control. */
    @ParameterizedTest
    @CsvSource({"'', false", "adapter, false", "adapter, true"})
    void slowFailuresWithAutoAckKeepNoGoodMessageOut(String listeners, boolean smallLimit) {
        if (smallLimit) {
            store("10");
        }
        server.showAttempts();
        server.publish(100);
        AtomicInteger calls = new AtomicInteger();
        try (MessagingInstance leader =
                start(PubSubSetUp.BEAN_NAME, "adapter.ack=AUTO_ACK", "lease.listeners=" + listeners)) {
            leader.work().beforeStoring = () -> {
                leader.clock().skip(Duration.ofSeconds(1));
                if (calls.incrementAndGet() <= 12) {
                    throw new IllegalStateException("The message is bad");
                }
            };
            leader.work().proceed();

            await().until(() -> server.acknowledged().size() == 88);
        }
    }

    /** The back-off holds them, so they would fill a small limit. */
    @Test
    void manySlowFailuresKeepNoGoodMessageOut() {
        afterALeaderThatStored("10");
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

    @ParameterizedTest
    @CsvSource({
        "CONTAINER, max-outstanding-element-count=500, 500, 104857600",
        "BEAN_NAME, max-outstanding-element-count=500, 500, 104857600",
        "CONTAINER, max-outstanding-request-bytes=1980000, 1000, 1980000",
        "CONTAINER, limit-exceeded-behavior=Block, 1000, 104857600"
    })
    void aLimitThatIsNotSetKeepsItsDefault(PubSubSetUp setUp, String setting, long messages, long bytes) {
        try (MessagingInstance _ = start(setUp, SUBSCRIBER + "flow-control." + setting)) {
            await().untilAsserted(() -> assertThat(server.limits()).containsExactly(new Limits(messages, bytes)));
        }
    }

    @Test
    void theApplicationsOwnSubscriberKeepsTheClientsLimits() {
        afterALeaderThatStored("10");
        try (MessagingInstance leader = start(PubSubSetUp.CONTAINER)) {
            await().until(() -> server.openStreams() == 1);

            var own = leader.replica().context().getBean(PubSubTemplate.class).subscribe("orders", message -> {});

            await().until(() -> server.openStreams() == 2);
            assertThat(server.limits()).containsExactly(new Limits(10, DEFAULT_BYTES), DEFAULT);
            own.stopAsync().awaitTerminated();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "BEAN_NAME"})
    void aListenerStartsAgainIfTheServerEndsItsSecondSubscriber(PubSubSetUp setUp) {
        afterALeaderThatStored("100");
        server.publish(1000);
        try (MessagingInstance leader = start(setUp)) {
            leader.work().proceed();
            await().until(() -> server.acknowledged().size() == 1000 && prefetch() == 1000);

            server.denyOneStream();

            await().until(() -> server.requestedStreams() == 3 && server.openStreams() == 1);
        }
    }

    private void afterALeaderThatStored(String limit) {
        server.showAttempts();
        store(limit);
    }

    private void store(String limit) {
        store("orders", limit);
    }

    private void store(String subscription, String limit) {
        try (LeaderLease earlier = new LeaderLease(Replica.SETTINGS, store, states)) {
            earlier.start();
            await().until(earlier::isHeld);
            PrefetchLimits.stateOf(earlier).commitAlone(Map.of("@leasehold/prefetch/" + subscription, limit), Set.of());
        }
    }

    private static void awaitStored(MessagingInstance leader, List<String> limits) {
        await().untilAsserted(() ->
                assertThat(PrefetchLimits.stored(leader.replica().lease())).isEqualTo(limits));
    }

    private long prefetch() {
        return server.limits().stream().mapToLong(Limits::messages).max().orElse(0);
    }

    private MessagingInstance start(PubSubSetUp setUp, String... properties) {
        return setUp.start(server, store, states, properties);
    }
}
