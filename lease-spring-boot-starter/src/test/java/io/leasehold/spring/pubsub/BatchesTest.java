package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.Lease;
import io.micrometer.observation.Observation;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** A container for batches of three. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class BatchesTest extends BatchFixture {
    @Test
    void aCallGetsTheWaitingMessagesInOrderAndAcknowledgesThemAfterwards() {
        startBlocked();
        send(1, 0, 2, 3, 4);

        proceedToNextBlock();
        assertReplies("ack", "", "", "", "", "");
        proceed.release();

        assertReplies("ack", "ack", "ack", "ack", "ack", "ack");
        assertThat(calls).hasToString("[[0], [1, 0, 2], [3, 4]]");
        assertCounts(6, 0);
    }

    @Test
    void anUnreadableMessageIsNackedAloneAndNotQuoted(CapturedOutput output) {
        startBlocked();
        send(1, "confidential", 2, "null", "{");
        proceed.release();

        assertReplies("ack", "ack", "nack", "ack", "nack", "nack");
        assertThat(calls).hasToString("[[0], [1, 2]]");
        assertCounts(3, 3);
        assertThat(output).contains("failed to handle the message id-2").doesNotContain("confidential");
    }

    @Test
    void theMessagesOfAFailedBatchAreTriedAloneBeforeTheNextBatch() {
        startBlocked();
        send(1, -2, 3, 4, 5, 6, -7);
        proceed.release();

        assertReplies("ack", "ack", "nack", "ack", "ack", "ack", "ack", "nack");
        assertThat(calls).hasToString("[[0], [1, -2, 3], [1], [-2], [3], [4, 5, 6], [-7]]");
        assertCounts(6, 2);
    }

    @Test
    void aFailureOfOnlyTheBatchIsLoggedAndLeavesNoInterrupt(CapturedOutput output) {
        startBlocked();
        duringCall = numbers -> {
            assertThat(Thread.currentThread().isInterrupted()).isFalse();
            if (numbers.size() > 1) {
                Thread.currentThread().interrupt();
                throw new StackOverflowError("too many");
            }
        };
        send(1, 2);
        proceed.release();

        assertReplies("ack", "ack", "ack");
        assertCounts(3, 0);
        assertThat(output).contains("failed to handle a batch of 2 messages", "too many");
    }

    @Test
    void aHandlerMayChangeItsListAndItsPayloads() {
        startBlocked(PubSubListenerContainer.forBatches(
                pubSub.template,
                "orders",
                message -> new AtomicInteger(Integer.parseInt(message.getData().toStringUtf8())),
                3,
                (List<AtomicInteger> batch) -> {
                    List<Integer> numbers =
                            batch.stream().map(each -> each.getAndSet(99)).toList();
                    batch.clear();
                    handle(numbers);
                }));
        send(1, -2, 3, 4, 5);
        proceed.release();

        assertReplies("ack", "ack", "nack", "ack", "ack", "ack");
        assertThat(calls).hasToString("[[0], [1, -2, 3], [1], [-2], [3], [4, 5]]");
        assertCounts(5, 1);
    }

    @ParameterizedTest
    @CsvSource({"1, ack, '[[0], [1, 2]]'", "-1, nack, '[[0], [-1, 2], [-1], [2]]'"})
    void aMessageThatIsRedeliveredWhileItWaitsIsHandledOnceInItsPlace(
            String number, String reply, String expectedCalls) {
        startBlocked();
        send(number, 2);
        replies.add(pubSub.deliver("orders", "id-1", number, Map.of()));
        replies.add(pubSub.deliver("orders", "id-1", number, Map.of()));
        proceed.release();

        assertReplies("ack", reply, "ack", reply, reply);
        assertThat(calls).hasToString(expectedCalls);
    }

    @Test
    void equalMessagesWithoutIdsAreAllHandled() {
        startBlocked();
        replies.add(pubSub.deliver("orders", "", "1", Map.of()));
        replies.add(pubSub.deliver("orders", "", "1", Map.of()));
        proceed.release();

        assertReplies("ack", "ack", "ack");
        assertThat(calls).hasToString("[[0], [1, 1]]");
    }

    @Test
    void anOutageBeginsTheBackOffAndAGoodBatchEndsIt() {
        startBlocked();
        send(-1, -2, -3, 0, 4);

        proceedToNextBlock();
        assertReplies("ack", "nack", "", "", "", "");
        proceed.release();

        assertReplies("ack", "nack", "nack", "nack", "ack", "ack");
    }

    @ParameterizedTest
    @EnumSource
    void aStopWaitsForTheCallAndHandlesOnlyRedeliveredMessages(Stop kind) {
        startBlocked();
        send(0, -1);
        redeliver(2, 3, 4);
        send(5);
        proceedToNextBlock();
        proceedToNextBlock();
        Lease term = leader.lease().current().orElseThrow();

        CompletableFuture<Void> stop = begin(kind);
        send(6);
        assertReplies("ack", "", "nack", "", "", "", "nack", "nack");
        assertThat(term.isHeld()).isTrue();
        proceed.release();
        stop.join();

        assertReplies("ack", "ack", "nack", "ack", "ack", "ack", "nack", "nack");
        assertThat(calls).hasToString("[[0], [0, -1, 2], [0], [2], [3, 4]]");
    }

    @Test
    void aBatchThatFailsDuringAHandOverCostsARedeliveredMessageNoAttempt(CapturedOutput output) {
        startBlocked();
        send(0, -1);
        redeliver(2);
        proceedToNextBlock();

        begin(Stop.HAND_OVER).join();
        proceed.release();

        assertReplies("ack", "nack", "nack", "ack");
        assertThat(calls).hasToString("[[0], [0, -1, 2], [2]]");
        assertThat(leader.listeners().refusedMessages()).isOne();
        assertThat(output).contains("while its term was ending").doesNotContain("tries each one alone");
    }

    @Test
    void aHangingBatchIsReportedAndKeepsNoOtherMessageBeyondTheTerm(CapturedOutput output) {
        startBlocked();
        send(0, 1, 2);
        redeliver(3);
        proceedToNextBlock();
        Lease term = leader.lease().current().orElseThrow();

        clock.advanceUntil(
                Duration.ofSeconds(5), () -> output.getAll().contains("listener hasn't finished or committed"));
        begin(Stop.HAND_OVER).join();
        clock.advanceUntil(() -> !term.isHeld());

        assertReplies("ack", "", "", "", "nack");
    }

    @Test
    void aBatchIsOneObservation() {
        List<Observation.Context> observed = new CopyOnWriteArrayList<>();
        observations
                .observationConfig()
                .observationHandler(
                        context -> "lease.pubsub.message".equals(context.getName()) && observed.add(context));
        startBlocked();
        send(1, 2, 3);
        proceed.release();

        assertReplies("ack", "ack", "ack", "ack");
        assertThat(observed).hasSize(2);
    }

    @Test
    void withTheStarterTurnedOffItRunsAndItsStopWaitsForTheCall() {
        withStarterOff(3).run(context -> {
            block();
            send(0, 1, 2, 3);
            proceedToNextBlock();
            CompletableFuture<Boolean> stopped = new CompletableFuture<>();

            context.getBean(PubSubListenerContainer.class).stop(() -> stopped.complete(true));
            assertReplies("ack", "", "", "", "nack");
            assertThat(stopped).isNotDone();
            proceed.release();

            stopped.join();
            assertReplies("ack", "ack", "ack", "ack", "nack");
        });
    }

    @ParameterizedTest
    @ValueSource(ints = {0, -1})
    void aMaximumBelowOneIsRefused(int maxSize) {
        assertThatThrownBy(() -> container(maxSize)).hasMessageContainingAll("maxSize", "is " + maxSize, "at least 1");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3, Integer.MAX_VALUE})
    void concurrentDeliveriesAreHandledOnceAndOneCallAtATime(int maxSize) {
        startBlocked(container(maxSize));
        duringCall = numbers -> assertThat(leader.listeners().inFlight()).isOne();
        proceed.release();

        IntStream.rangeClosed(1, 2000).parallel().forEach(number -> pubSub.deliver("orders", Integer.toString(number)));

        assertCounts(2001, 0);
        assertThat(calls).allMatch(call -> call.size() <= maxSize);
        assertThat(calls.stream().flatMap(List::stream)).hasSize(2001).doesNotHaveDuplicates();
    }
}
