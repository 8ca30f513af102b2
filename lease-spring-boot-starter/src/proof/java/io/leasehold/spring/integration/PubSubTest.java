package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.MessageMeters;
import io.leasehold.spring.support.PubSubServer;
import io.leasehold.spring.support.Replica;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** The real spring-cloud-gcp client against {@link PubSubServer}. */
@ExtendWith(OutputCaptureExtension.class)
class PubSubTest {
    /** The client's defaults. */
    private static final int THREADS = 4;

    private static final int PREFETCH = 1000;

    @AutoClose
    private final PubSubServer server = new PubSubServer();

    private final LeaseStore store = MemoryStores.lease();
    private final StateStore states = MemoryStores.state();

    @ParameterizedTest
    @EnumSource
    void aHandOverFinishesTheRunningMessagesAndGivesBackTheRest(PubSubSetUp setUp, CapturedOutput output) {
        try (MessagingInstance leader = setUp.start(server, store, states);
                MessagingInstance standby = setUp.start(server, store, states)) {
            standby.work().proceed();
            List<String> published = saturate(leader);
            assertThat(server.requestedStreams()).isOne();

            leader.replica().lease().stepDown();
            await().until(() -> server.openStreams() == 0);
            assertThat(leader.replica().listeners().inFlight()).isGreaterThanOrEqualTo(THREADS);
            assertThat(standby.work().begun).hasValue(0);
            leader.work().proceed();

            assertStoredOnce(published, leader, standby);
            assertThat(leader.work().begun).hasValue(THREADS);
            assertThat(leader.work().errors).hasValue(0);
            // A container that calls enter() and leave() reports no outcomes.
            assertThat(MessageMeters.of(leader.replica().context()).handled())
                    .isEqualTo(setUp == PubSubSetUp.RECIPE ? 0 : THREADS);
            assertThat(leader.replica().listeners().refusedMessages()).isZero();
            assertThat(output).doesNotContain("confidential", "follows the lease.", "dead-letter");
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "BEAN_NAME", "BINDING_NAME", "RECIPE"})
    void aShutdownSendsItsLastAcknowledgements(PubSubSetUp setUp) {
        try (MessagingInstance leader = setUp.start(server, store, states);
                MessagingInstance standby = setUp.start(server, store, states)) {
            standby.work().proceed();
            List<String> published = saturate(leader);

            CompletableFuture<Void> closed = CompletableFuture.runAsync(leader.replica()::close);
            await().until(() -> server.openStreams() == 0);
            leader.work().proceed();
            closed.join();

            assertStoredOnce(published, leader, standby);
            assertThat(leader.work().begun).hasValue(THREADS);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "ERROR_CHANNEL", "MANUAL_ACK", "BINDING_NAME", "RECIPE"})
    void messagesThatOutliveTheirTermAreDeliveredAgain(PubSubSetUp setUp) {
        try (MessagingInstance leader = setUp.start(server, store, states);
                MessagingInstance standby = setUp.start(server, store, states)) {
            standby.work().proceed();
            List<String> published = saturate(leader);

            leader.expire();
            await().until(() -> server.openStreams() == 0);
            standby.clock().advanceUntil(standby.replica().lease()::isHeld);
            leader.work().proceed();

            assertStoredOnce(published, leader, standby);
            assertThat(leader.work().stored).isEmpty();
            assertThat(MessageMeters.of(leader.replica().context()).failed())
                    .as("refusals aren't failures")
                    .isZero();
            assertThat(leader.work().errors).hasValue(0);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"CONTAINER", "ROLE", "BINDING_NAME", "RECIPE"})
    void anEndedSubscriptionIsRestartedAndThenLeftToTheStandby(PubSubSetUp setUp) {
        try (MessagingInstance leader =
                        setUp.start(server, store, states, "lease.start-attempts=3", "lease.retry-delay=10ms");
                MessagingInstance standby = setUp.start(server, store, states)) {
            Replica.restingAfterAnOffer(leader.replica().context());
            standby.work().proceed();
            await().until(() -> server.openStreams() == 1);

            server.deny(0);
            await().until(() -> server.openStreams() == 1);
            assertThat(leader.replica().lease().isHeld()).isTrue();

            server.deny(1);
            await().until(standby.replica().lease()::isHeld);
            await().until(() -> server.openStreams() == 1);
            assertThat(server.requestedStreams()).isEqualTo(4);
            assertStoredOnce(server.publish(10), leader, standby);
            assertThat(leader.replica().listeners().startFailure()).contains("PERMISSION_DENIED");
        }
    }

    private List<String> saturate(MessagingInstance leader) {
        List<String> published = server.publish(1500);
        await().until(() -> leader.work().begun.get() == THREADS && server.received() >= PREFETCH);
        return published;
    }

    private void assertStoredOnce(List<String> published, MessagingInstance first, MessagingInstance second) {
        await().untilAsserted(() ->
                assertThat(server.acknowledged().size()).as("acknowledged").isEqualTo(published.size()));
        List<String> stored = Stream.concat(first.work().stored.stream(), second.work().stored.stream())
                .sorted()
                .toList();
        assertThat(stored.size()).as("stored").isEqualTo(published.size());
        assertThat(stored).isEqualTo(published.stream().sorted().toList());
    }
}
