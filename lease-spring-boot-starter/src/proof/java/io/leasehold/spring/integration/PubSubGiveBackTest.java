package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Briefly;
import io.leasehold.HookedLeaseStore;
import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.ListenersStatus;
import io.leasehold.spring.support.PubSubServer;
import io.leasehold.spring.support.Replica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.Lifecycle;
import org.springframework.integration.endpoint.SourcePollingChannelAdapter;
import org.springframework.util.StringUtils;

/**
 * Which fetched messages a stop gives back, with the real client against {@link PubSubServer}. The client can report its stop before
 * it has sent its last replies, so these arrive late after a step-down, and possibly never after a shutdown.
 */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class PubSubGiveBackTest {
    private static final String PREFETCH =
            "spring.cloud.gcp.pubsub.subscriber.flow-control.max-outstanding-element-count";
    private static final int THREADS = 4;
    private static final int BACKLOG = 100;

    @AutoClose
    private final PubSubServer server = new PubSubServer();

    private final HookedLeaseStore store = new HookedLeaseStore(MemoryStores.lease());

    @AutoClose
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);

    @ParameterizedTest
    @CsvSource({
        "CONTAINER, false",
        "CONTAINER, true",
        "ROLE, false",
        "SERVICE_ACTIVATOR, true",
        "BINDING_NAME, false",
        "RECIPE, false"
    })
    void underADeadLetterPolicyOnlyAFirstDeliveryIsGivenBack(PubSubSetUp setUp, boolean shutdown) {
        List<String> rest = giveBackOnce(setUp);
        try (MessagingInstance second = receiveTheRest(setUp)) {
            if (shutdown) {
                second.closeAfterTheRunningMessages();
            } else {
                stepDown(second);
                await().until(() -> server.acknowledged().size() == BACKLOG);
            }

            assertThat(second.work().stored).containsExactlyInAnyOrderElementsOf(rest);
            assertThat(server.mostAttempts()).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "BEAN_NAME"})
    void messagesThatAStopCannotFinishInTimeAreGivenBackWithAWarning(PubSubSetUp setUp, CapturedOutput output) {
        giveBackOnce(setUp);
        try (MessagingInstance second = receiveTheRest(setUp)) {
            assertThat(output).doesNotContain(PREFETCH);
            second.work().beforeStoring = () -> second.clock().advance(Duration.ofSeconds(5));

            stepDown(second);

            assertThat(second.work().stored).hasSizeBetween(THREADS + 1, 4 * THREADS);
            await().until(() -> server.waiting() + server.acknowledged().size() == BACKLOG);
            assertThat(output).containsOnlyOnce(PREFETCH + " is 200").contains("within 20 s");
        }
    }

    /** The running messages need the drain timeout to finish before the term does. */
    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "BEAN_NAME"})
    void aLeaderThatCannotRenewBeginsNoFurtherMessage(PubSubSetUp setUp) {
        giveBackOnce(setUp);
        try (MessagingInstance second = receiveTheRest(setUp)) {
            store.beforeWrite = () -> {
                throw new IllegalStateException("down");
            };
            await().until(() -> !second.replica().lease().status().reachable());
            second.clock().advance(Duration.ofMinutes(55));
            await().until(() -> server.openStreams() == 0);
            second.work().proceed();
            await().until(() -> server.waiting() + server.acknowledged().size() == BACKLOG);

            assertThat(second.work().stored).hasSize(THREADS);
            store.beforeWrite = () -> {};
        }
    }

    @ParameterizedTest
    @CsvSource({"CONTAINER, container", "BEAN_NAME, adapter"})
    void anAdapterThatTheApplicationStopsBeginsNoFurtherMessage(PubSubSetUp setUp, String bean) {
        giveBackOnce(setUp);
        try (MessagingInstance second = receiveTheRest(setUp)) {
            second.replica().context().getBean(bean, Lifecycle.class).stop();
            await().until(() -> server.openStreams() == 0);
            second.work().proceed();
            await().until(() -> server.waiting() + server.acknowledged().size() == BACKLOG);

            assertThat(second.work().stored).hasSize(THREADS);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "BEAN_NAME", "BINDING_NAME"})
    void aHighFixedPrefetchIsReportedUnderADeadLetterPolicy(PubSubSetUp setUp, CapturedOutput output) {
        server.showAttempts();
        try (MessagingInstance leader = setUp.start(server, store, PREFETCH + "=1000")) {
            leader.work().proceed();
            await().until(() -> leader.replica().listeners().stage() == ListenersStatus.Stage.STARTED);
            server.publish(10);
            await().until(() -> leader.work().stored.size() == 10);

            assertThat(output).containsOnlyOnce(PREFETCH + " is 1000").doesNotContain("confidential");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"AUTO", "AUTO_ACK"})
    void aStoppingPollerGivesBackItsFetchedMessagesAndFetchesNoMore(String ackMode, CapturedOutput output) {
        server.publish(2 * BACKLOG);
        try (MessagingInstance leader = startPoller("adapter.ack=" + ackMode)) {
            SourcePollingChannelAdapter poller = leader.replica().context().getBean(SourcePollingChannelAdapter.class);
            // After two messages, a source that is asked for a whole fetch runs empty, and would pull again.
            leader.work().beforeStoring = () -> {
                if (leader.work().begun.get() == 2) {
                    leader.replica().lease().stepDown();
                    await().until(() -> poller.getMaxMessagesPerPoll() == 0);
                }
            };
            other.start();
            leader.work().proceed();
            await().until(other::isHeld);

            assertThat(server.waiting())
                    .isEqualTo(2 * BACKLOG - leader.work().stored.size());
            assertThat(server.requestedPolls()).isOne();
            assertThat(output).containsOnlyOnce("maxFetchSize=100").doesNotContain("confidential");

            leader.work().beforeStoring = () -> {};
            other.close();
            await().until(() -> server.acknowledged().size() == 2 * BACKLOG);
            assertThat(leader.work().stored).hasSize(2 * BACKLOG).doesNotHaveDuplicates();
        }
    }

    @Test
    void aShutdownGivesBackAPollersFetchedMessages() {
        server.publish(BACKLOG);
        try (MessagingInstance leader = startPoller()) {
            await().until(() -> leader.work().begun.get() == 1);

            leader.closeAfterTheRunningMessages();

            await().until(() ->
                    server.waiting() == BACKLOG - leader.work().stored.size());
        }
    }

    @Test
    void aPollThatOutlastsTheStopIsGivenBack() {
        server.publish(BACKLOG);
        CompletableFuture<Boolean> polls = server.holdPolls();
        try (MessagingInstance leader = startPoller()) {
            await().until(() -> server.requestedPolls() == 1);
            stepDown(leader);

            polls.complete(true);

            await().until(() -> server.waiting() == BACKLOG);
            assertThat(leader.work().begun).hasValue(0);
            assertThat(server.acknowledged()).isEmpty();
        }
    }

    @Test
    void aStopWaitsForALateAcknowledgementWithoutADrainTimeout() {
        server.publish(1);
        try (MessagingInstance leader = MessagingInstance.onPubSub(
                server.address(),
                store,
                List.of(MessagingBeans.Adapter.class, MessagingBeans.AcknowledgesLater.class),
                "lease.listeners=adapter",
                "adapter.ack=MANUAL",
                "lease.drain-timeout=0")) {
            MessagingBeans.AcknowledgesLater handler =
                    leader.replica().context().getBean(MessagingBeans.AcknowledgesLater.class);
            await().until(handler.received::isDone);
            other.start();

            leader.replica().lease().stepDown();
            await().until(() -> server.openStreams() == 0);
            Briefly.watch(
                    Duration.ofMillis(300),
                    () -> assertThat(leader.replica().listeners().stage()).isEqualTo(ListenersStatus.Stage.STOPPING));
            handler.received.join().ack().join();

            await().until(other::isHeld);
            await().until(() -> server.acknowledged().size() == 1);
        }
    }

    /** Returns the messages that were given back. It steps down, because a shutdown could cut off the last nacks. */
    private List<String> giveBackOnce(PubSubSetUp setUp) {
        server.showAttempts();
        List<String> rest = new ArrayList<>(server.publish(BACKLOG));
        try (MessagingInstance first = setUp.start(server, store, PREFETCH + "=200")) {
            await().until(() -> first.work().begun.get() == THREADS && server.received() == BACKLOG);
            first.replica().lease().rest(Duration.ofDays(1));
            await().until(() -> server.openStreams() == 0);
            first.work().proceed();
            await().until(() -> server.waiting() == BACKLOG - THREADS
                    && server.acknowledged().size() == THREADS);
            rest.removeAll(first.work().stored);
        }
        return rest;
    }

    private MessagingInstance receiveTheRest(PubSubSetUp setUp) {
        MessagingInstance second = setUp.start(server, store, PREFETCH + "=200");
        await().until(() -> second.work().begun.get() == THREADS && server.received() == 2 * BACKLOG - THREADS);
        return second;
    }

    private void stepDown(MessagingInstance leader) {
        other.start();
        leader.replica().lease().stepDown();
        await().until(() -> leader.replica().listeners().running().isEmpty() && server.openStreams() == 0);
        leader.work().proceed();
        await().until(other::isHeld);
    }

    private MessagingInstance startPoller(String... properties) {
        return MessagingInstance.onPubSub(
                server.address(),
                store,
                List.of(MessagingBeans.Poller.class),
                StringUtils.addStringToArray(properties, "lease.listeners=*"));
    }
}
