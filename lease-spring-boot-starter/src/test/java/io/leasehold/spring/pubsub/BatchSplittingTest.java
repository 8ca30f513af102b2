package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.awaitility.Awaitility.await;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.ToLongFunction;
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

/** A container with {@code splitOn}, for which a negative number is bad data. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class BatchSplittingTest extends BatchFixture {
    @Override
    PubSubListenerContainer container(int maxSize) {
        return super.container(maxSize).splitOn(IllegalArgumentException.class);
    }

    @Test
    void aFailedCallIsHalvedBeforeTheNextBatch(CapturedOutput output) {
        start(container(8));

        assertThat(callsFor(1, 2, -3, 4, 5, 6, 7, 8, 9))
                .hasToString(
                        "[[1, 2, -3, 4, 5, 6, 7, 8], [1, 2, -3, 4], [1, 2], [-3, 4], [-3], [4], [5, 6, 7, 8], [9]]");
        assertReplies("ack", "ack", "nack", "ack", "ack", "ack", "ack", "ack", "ack");
        assertCounts(9, 1);
        assertThat(output)
                .contains("a batch of 8 messages, so it retries them in smaller batches")
                .doesNotContain("each one alone");
    }

    @Test
    void aSubclassAmongTheCausesMatchesAndAFurtherCallAddsTypes() {
        start(container(4).splitOn(ArithmeticException.class, IOException.class));
        failFor(4, new UncheckedIOException(new FileNotFoundException()));

        assertThat(callsFor(1, 2, 3, 4)).contains(List.of(1, 2));
        assertThat(callsFor(5, 6, 7, -8)).contains(List.of(5, 6));
    }

    @Test
    void anotherFailureIsRetriedOneByOneAndNotRemembered(CapturedOutput output) {
        start(container(4));
        failFor(1, new IllegalStateException("Timeout"));

        assertThat(callsFor(1, 2, 3, 4)).hasToString("[[1, 2, 3, 4], [1], [2], [3], [4]]");
        assertThat(output).contains("a batch of 4 messages, so it tries each one alone");

        duringCall = numbers -> {};
        assertThat(callsFor(1, 5, 6, -7)).contains(List.of(1, 5));
    }

    @ParameterizedTest
    @CsvSource({
        "-1 3 4 5, '[[-1], [3, 4, 5]]'",
        "3 4 5 -1, '[[3, 4, 5], [-1]]'",
        "3 4 -1 5 6 -2 7, '[[3, 4], [-1], [5, 6], [-2], [7]]'",
        "-1 -2 3 4, '[[-1], [-2], [3, 4]]'",
        "1 3 4 5 -6, '[[1], [3, 4, 5, -6], [3, 4], [5, -6], [5], [-6]]'"
    })
    void aFailedCallIsCutAroundTheRememberedMessages(String batch, String retries) {
        start(container(8));
        callsFor(-1, -2, 99);

        assertThat(callsFor((Object[]) batch.split(" ")).stream().skip(1).toList())
                .hasToString(retries);
    }

    /** Two rows can refer to each other through a deferred foreign key. */
    @Test
    void aRememberedMessageStillSharesABatch() {
        start(container(8));
        callsFor(-1);

        assertThat(callsFor(1, 2)).hasToString("[[1, 2]]");
    }

    @Test
    void aGoodMessageInABatchOf100CanReachTheHandlerNineTimes() {
        start(container(100));
        callsFor(-1);

        Object[] batch = IntStream.rangeClosed(1, 100)
                .mapToObj(number -> number % 99 == 1 ? -number : number)
                .toArray();

        assertThat(callsFor(batch))
                .filteredOn(call -> call.contains(99))
                .map(List::size)
                .containsExactly(100, 99, 50, 25, 13, 7, 4, 2, 1);
    }

    @Test
    void onlyTheLatest10000BadMessagesAreRemembered() {
        withStarterOff(4).run(context -> {
            callsFor(range(-10_000, -1));
            callsFor(-10_000, -10_001);

            assertThat(callsFor(-10_000, 20_001, 20_002, 20_003))
                    .map(List::size)
                    .containsExactly(4, 1, 3);
            assertThat(callsFor(-9_999, 20_004, 20_005, 20_006)).map(List::size).containsExactly(4, 2, 1, 1, 2);
        });
    }

    @Test
    void messagesThatAreAllBadBeginTheBackOffAndShareACallAfterTheRepair() {
        startBlocked(container(100));
        replies.clear();
        deliverWithOwnIds(range(-100, -1));
        proceed.release();
        assertCounts(1, 100);
        assertThat(calls).hasSize(1 + 199);
        assertThat(replies).containsOnlyOnce(List.of("nack"));

        assertThat(callsFor(range(1, 100))).hasSize(1);
        assertCounts(102, 100);
    }

    /** Each failed call can cost a timeout. */
    @Test
    void anOutageBetweenTwoHalvesFailsOnlyOneCallOfSeveralMessages() {
        startBlocked(container(8));
        duringCall = numbers -> {
            if (calls.contains(List.of(3, 4))) {
                throw new IllegalStateException("Timeout");
            }
        };
        send(-1, 2, 3, 4, 5, 6, 7, 8);
        proceed.release();

        assertCounts(2, 7);
        assertThat(calls.toString()).endsWith("[-1], [2], [3, 4], [3], [4], [5], [6], [7], [8]]");

        duringCall = numbers -> {};
        assertThat(callsFor(3, 4, 5, -6)).contains(List.of(3, 4));
    }

    @Test
    void anUnreadableMessageIsNackedWithoutEndingTheSplitting() {
        start(container(6));

        assertThat(callsFor(1, "{", 2, -3, 4, 5)).hasToString("[[1, 2, -3, 4, 5], [1, 2], [-3, 4, 5], [-3], [4, 5]]");
        assertReplies("ack", "nack", "ack", "nack", "ack", "ack");
    }

    @ParameterizedTest
    @EnumSource
    void aStopRetriesThePendingPartsOneByOneAndNacksTheirFirstDeliveriesAtOnce(Stop kind) {
        startBlocked(container(6));
        redeliver(0, 1, 2, -3, 4);
        send(5);
        proceedToNextBlock();
        proceedToNextBlock();

        CompletableFuture<Void> stop = begin(kind);
        assertReplies("ack", "", "", "", "", "", "nack");
        proceed.release();
        stop.join();

        assertReplies("ack", "ack", "ack", "ack", "nack", "ack", "nack");
        assertThat(calls).hasToString("[[0], [0, 1, 2, -3, 4, 5], [0, 1, 2], [-3], [4]]");
    }

    /** The batch and its single retries take 10 of the stop's 20 seconds. Halves would take more than twice as long. */
    @ParameterizedTest
    @EnumSource
    void slowRowsLeaveAStopTimeForAllGoodMessages(Stop kind, CapturedOutput output) {
        startBlocked(container(100));
        duringCall = numbers -> clock.advance(Duration.ofMillis(50L * numbers.size()));
        IntStream.rangeClosed(1, 100).forEach(number -> redeliver(number % 10 == 5 ? -number : number));

        CompletableFuture<Void> stop = begin(kind);
        proceed.release();
        stop.join();

        awaitReplies();
        assertThat(replies).filteredOn(List.of("nack")::equals).hasSize(10);
        assertThat(output).doesNotContain("smaller batches");
    }

    /** The single retries take up to 16.5 of the stop's 20 seconds. A running half would add 7.5. */
    @ParameterizedTest
    @CsvSource({"100, 1", "100, 91", "110, 101"})
    void aStopAfterASlowCallHasTimeForAllGoodMessagesOnTheirLastAttempt(int messages, int firstOnLastAttempt) {
        startBlocked(container(100));
        for (int number = 1; number <= messages; number++) {
            deliver(number < firstOnLastAttempt ? 2 : 5, number == 45 ? -number : number);
        }
        handOverDuringFirstRetry(numbers -> 150L * numbers.size());

        assertThat(replies.subList(1, messages + 1)).containsOnlyOnce(List.of("nack"));
    }

    /** The failure takes no time, but the first half would take 12.5 or 21 seconds, and a stop has 20. */
    @ParameterizedTest
    @CsvSource({"100, 51, 250", "110, 101, 420"})
    void aStopAfterAFastFailureHasTimeForAllGoodMessagesOnTheirLastAttempt(
            int messages, int firstOnLastAttempt, long rowMillis) {
        startBlocked(container(100));
        for (int number = 1; number <= messages; number++) {
            deliver(number < firstOnLastAttempt ? 1 : 5, number == 100 ? -number : number);
        }
        handOverDuringFirstRetry(numbers -> numbers.contains(-100) ? 0 : rowMillis * numbers.size());

        assertThat(IntStream.rangeClosed(firstOnLastAttempt, messages).filter(number -> number != 100))
                .map(replies::get)
                .containsOnly(List.of("ack"));
    }

    @ParameterizedTest
    @CsvSource({"4, 2", "5, 1", "6, 1"})
    void aBatchIsNotSplitFromTheFifthAttemptOn(int attempt, int sizeOfRetry, CapturedOutput output) {
        startBlocked(container(4));
        deliver(attempt, 1, 2, 3, -4);
        proceed.release();

        assertReplies("ack", "ack", "ack", "ack", "nack");
        assertThat(calls.get(2)).hasSize(sizeOfRetry);
        assertThat(output.toString().contains("each one alone. The batch isn't split"))
                .isEqualTo(sizeOfRetry == 1);
    }

    @Test
    void aFifthAttemptThatArrivesBetweenTwoHalvesEndsTheSplittingUntilItIsHandled() {
        startBlocked(container(4));
        send(0, 1, 2, -3);
        proceedToNextBlock();
        proceedToNextBlock();
        deliver(5, 4);
        proceed.release();

        awaitReplies();
        assertThat(calls).hasToString("[[0], [0, 1, 2, -3], [0, 1], [2], [-3], [4]]");
        assertThat(callsFor(5, 6, 7, -8)).contains(List.of(5, 6));
    }

    @ParameterizedTest
    @ValueSource(strings = {"-1", "{"})
    void theFifthAttemptOfAKnownBadMessageDoesNotEndTheSplitting(String bad) {
        start(container(8));
        callsFor(bad);
        block();
        replies.add(pubSub.deliver("orders", bad.replace("-", ""), bad, Map.of("googclient_deliveryattempt", "5")));
        send(2, 3, 4, -5);
        proceed.release();

        awaitReplies();
        assertThat(calls).contains(List.of(2, 3));
    }

    /** The attempt is zero without a dead-letter topic. */
    @ParameterizedTest
    @CsvSource({"1, 5000, 2", "1, 5001, 1", "0, 60000, 2"})
    void onlyADeadLetterTopicKeepsASlowCallFromBeingSplit(int attempt, long callMillis, int sizeOfRetry) {
        startBlocked(container(4));
        duringCall = numbers -> clock.advance(Duration.ofMillis(callMillis));
        deliver(attempt, 1, 2, 3, -4);
        proceed.release();

        assertReplies("ack", "ack", "ack", "ack", "nack");
        assertThat(calls.get(2)).hasSize(sizeOfRetry);
    }

    @Test
    void withTheStarterTurnedOffABatchWithADeadLetterTopicIsSplit() {
        withStarterOff(4).run(context -> {
            block();
            deliver(5, 1, 2, 3, -4);
            proceed.release();

            assertReplies("ack", "ack", "ack", "ack", "nack");
            assertThat(calls).contains(List.of(1, 2));
        });
    }

    @Test
    void withTheStarterTurnedOffABatchIsHalvedAndThenCut() {
        withStarterOff(4).run(context -> {
            assertThat(callsFor(-1, 2, 3, 4)).hasToString("[[-1, 2, 3, 4], [-1, 2], [-1], [2], [3, 4]]");
            assertThat(callsFor(-1, 5, 6, 7)).hasToString("[[-1, 5, 6, 7], [-1], [5, 6, 7]]");
        });
    }

    @Test
    void aContainerWithoutBatchesIsRefused() {
        PubSubListenerContainer singles = new PubSubListenerContainer(pubSub.template, "orders", message -> {});

        assertThatIllegalStateException()
                .isThrownBy(() -> singles.splitOn(IOException.class))
                .withMessageContainingAll("splitOn", "'orders'", "no batches", "forBatches");
    }

    @Test
    @SuppressWarnings("NullAway")
    void aMissingTypeIsRefused() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> container(4).splitOn())
                .withMessageContainingAll("splitOn", "'orders'", "at least one", "DataIntegrityViolationException");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> container(4).splitOn(IOException.class, null))
                .withMessageContaining("null as a type");
    }

    @Test
    void aLateCallIsRefusedWhetherOrNotTheContainerRuns() {
        PubSubListenerContainer running = container(4);
        start(running);
        PubSubListenerContainer waiting = container(4);
        waiting.setApplicationContext(leader.context());

        for (PubSubListenerContainer container : List.of(running, waiting)) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> container.splitOn(IOException.class))
                    .withMessageContainingAll("splitOn", "'orders'", "@Bean method");
        }
    }

    private void handOverDuringFirstRetry(ToLongFunction<List<Integer>> callMillis) {
        send(999);
        duringCall = numbers -> {
            if (calls.size() == 3) {
                begin(Stop.HAND_OVER).join();
                // The stop's time is running once it has nacked the first delivery.
                await().until(() -> replies.get(replies.size() - 1).contains("nack"));
            }
            clock.advance(Duration.ofMillis(callMillis.applyAsLong(numbers)));
        };
        proceed.release();
        awaitReplies();
    }

    private void failFor(int number, RuntimeException failure) {
        duringCall = numbers -> {
            if (numbers.contains(number)) {
                throw failure;
            }
        };
    }

    /** Queues the messages behind a blocked call, and returns their calls. Forgets the earlier replies. */
    private List<List<Integer>> callsFor(Object... messages) {
        block();
        calls.clear();
        replies.clear();
        deliverWithOwnIds(messages);
        proceed.release();
        awaitReplies();
        return calls;
    }

    /** The numbers -1 and 1 have the same id, so 1 is that message after a repair. */
    private void deliverWithOwnIds(Object[] messages) {
        for (Object message : messages) {
            replies.add(pubSub.deliver("orders", message.toString().replace("-", ""), message.toString(), Map.of()));
        }
    }

    private void awaitReplies() {
        await().until(() -> replies.stream().noneMatch(List::isEmpty));
    }

    private static Object[] range(int first, int last) {
        return IntStream.rangeClosed(first, last).boxed().toArray();
    }
}
