package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Briefly;
import io.leasehold.LeaderLease;
import io.leasehold.internal.Workers;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus;
import io.leasehold.spring.support.PubSubServer;
import io.leasehold.spring.support.Replica;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.Lifecycle;
import org.springframework.context.annotation.Bean;

/** What the subscriber's properties do to a stop, with the real client against {@link PubSubServer}. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class PubSubTuningTest {
    private static final String PREFIX = "spring.cloud.gcp.pubsub.";
    private static final int STREAMS = 3;
    private static final int THREADS = 4;
    private static final int BACKLOG = 50;

    enum Stop {
        HAND_OVER,
        PAUSE,
        SHUTDOWN,
        BY_APPLICATION
    }

    @AutoClose
    private final PubSubServer server = new PubSubServer();

    private final LeaseStore store = MemoryStores.lease();

    @AutoClose
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);

    @AfterEach
    void noStreamHasOutlivedTheClientsExecutor(CapturedOutput output) {
        assertThat(output).doesNotContain("ListenerCallQueue");
    }

    @ParameterizedTest
    @CsvSource({
        "CONTAINER, HAND_OVER, subscriber",
        "CONTAINER, PAUSE, subscription.orders",
        "CONTAINER, SHUTDOWN, subscriber",
        "CONTAINER, BY_APPLICATION, subscriber",
        "BEAN_NAME, HAND_OVER, subscription.orders",
        "BEAN_NAME, PAUSE, subscriber",
        "BEAN_NAME, SHUTDOWN, subscriber",
        "BEAN_NAME, BY_APPLICATION, subscriber",
        "BINDING_NAME, HAND_OVER, subscriber",
        "BINDING_NAME, PAUSE, subscriber",
        "BINDING_NAME, SHUTDOWN, subscription[orders-in-0.shop]"
    })
    void allStreamsCloseWhileTheirMessagesRun(PubSubSetUp setUp, Stop stop, String scope) {
        server.showAttempts();
        try (MessagingInstance leader = start(setUp, scope + ".parallel-pull-count=" + STREAMS)) {
            beginAMessageOnEachStream(leader);
            server.publish(BACKLOG - STREAMS);

            assertThatAStopCostsOneAttempt(leader, stop, THREADS, BACKLOG);
        }
    }

    @Test
    void theStreamsOfALaterStartCloseTogetherToo() {
        try (MessagingInstance leader = start(PubSubSetUp.BEAN_NAME, "subscriber.parallel-pull-count=" + STREAMS)) {
            LeaderLifecycle lifecycle = leader.replica().context().getBean(LeaderLifecycle.class);
            await().until(() -> server.openStreams() == STREAMS);
            await().until(() -> lifecycle.pause("adapter") && server.openStreams() == 0);
            lifecycle.resume("adapter");
            beginAMessageOnEachStream(leader);
            server.publish(BACKLOG - STREAMS);

            assertThatAStopCostsOneAttempt(leader, Stop.HAND_OVER, THREADS, BACKLOG);
        }
    }

    @Test
    void allStreamsAreOpenedAgainIfTheServerEndsOne() {
        try (MessagingInstance leader = start(PubSubSetUp.CONTAINER, "subscriber.parallel-pull-count=" + STREAMS)) {
            await().until(() -> server.openStreams() == STREAMS);

            server.denyOneStream();

            await().until(() -> server.requestedStreams() == 2 * STREAMS && server.openStreams() == STREAMS);
            assertThat(leader.replica().lease().isHeld()).isTrue();
        }
    }

    /** The fake ignores the limit of bytes, so the client blocks with messages that it has received. */
    @ParameterizedTest
    @CsvSource({
        "HAND_OVER, subscriber.executor-threads=1, 1, 50",
        "SHUTDOWN, subscriber.executor-threads=16, 16, 50",
        "SHUTDOWN, subscription.orders.executor-threads=2, 2, 50",
        "HAND_OVER, subscriber.flow-control.max-outstanding-element-count=2, 2, 2",
        "PAUSE, subscription.orders.flow-control.max-outstanding-element-count=10, 4, 10",
        "SHUTDOWN, subscriber.flow-control.max-outstanding-request-bytes=1, 1, 50",
        "HAND_OVER, subscription.orders.flow-control.max-outstanding-request-bytes=1, 1, 50",
        "HAND_OVER, subscriber.min-duration-per-ack-extension=600, 4, 50",
        "HAND_OVER, subscription.orders.max-duration-per-ack-extension=10, 4, 50"
    })
    void otherSettingsCostNoFurtherAttempt(Stop stop, String setting, int running, int prefetched) {
        server.showAttempts();
        server.publish(BACKLOG);
        try (MessagingInstance leader = start(PubSubSetUp.CONTAINER, setting)) {
            assertThatAStopCostsOneAttempt(leader, stop, running, prefetched);
        }
    }

    /** The client forgets the message at its first extension of deadlines, and then stops without waiting for it. */
    @ParameterizedTest
    @ValueSource(strings = {"subscriber", "subscription.orders"})
    void aHandOverWaitsForAMessageThatTheClientHasForgotten(String scope) {
        server.publish(1);
        try (MessagingInstance leader = start(PubSubSetUp.CONTAINER, scope + ".max-ack-extension-period=0")) {
            await().until(() -> leader.work().begun.get() == 1 && server.received() == 1);
            other.start();
            leader.replica().lease().stepDown();
            await().until(() -> server.openStreams() == 0);

            Briefly.watch(
                    Duration.ofMillis(500), () -> assertThat(other.isHeld()).isFalse());
            leader.work().proceed();

            await().until(other::isHeld);
            assertThat(leader.work().stored).hasSize(1);
        }
    }

    /** With a fixed limit, a listener has one subscriber, which prefetches the whole backlog. */
    private MessagingInstance start(PubSubSetUp setUp, String setting) {
        return setUp.start(
                server,
                store,
                List.of(StateForPauses.class),
                PREFIX + "subscriber.flow-control.max-outstanding-element-count=500",
                PREFIX + setting);
    }

    static class StateForPauses {
        @Bean
        StateStore states() {
            return MemoryStores.state();
        }
    }

    private void beginAMessageOnEachStream(MessagingInstance leader) {
        await().until(() -> server.openStreams() == STREAMS);
        server.publishToEachStream();
        await().until(() -> leader.work().begun.get() == STREAMS);
    }

    private void assertThatAStopCostsOneAttempt(MessagingInstance leader, Stop stop, int running, int prefetched) {
        awaitStart(leader);
        await().until(() -> leader.work().begun.get() == running && server.received() == prefetched);

        CompletableFuture<Void> stopped =
                CompletableFuture.runAsync(() -> stop(leader.replica(), stop), Workers.SHARED);
        await().untilAsserted(() ->
                assertThat(server.openStreams()).as("open streams").isZero());
        assertThat(other.isHeld()).isFalse();
        leader.work().proceed();
        stopped.join();

        // A shutdown can close the connection before the client's last request.
        if (stop != Stop.SHUTDOWN) {
            await().until(() -> server.acknowledged().size() == running && server.waiting() == BACKLOG - running);
        }
        assertThat(leader.work().stored).hasSize(running).containsAll(server.acknowledged());
        assertThat(server.mostAttempts()).isOne();
    }

    private static void awaitStart(MessagingInstance leader) {
        await().until(() -> leader.replica().listeners().stage() == ListenersStatus.Stage.STARTED);
    }

    private void stop(Replica leader, Stop stop) {
        String listener = leader.listeners().running().iterator().next();
        switch (stop) {
            case HAND_OVER -> {
                other.start();
                leader.lease().stepDown();
                await().until(other::isHeld);
            }
            case PAUSE -> leader.context().getBean(LeaderLifecycle.class).pause(listener);
            case SHUTDOWN -> leader.close();
            case BY_APPLICATION ->
                leader.context().getBean(listener, Lifecycle.class).stop();
        }
    }
}
