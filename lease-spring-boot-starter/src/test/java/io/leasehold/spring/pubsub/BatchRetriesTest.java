package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The calls that bad messages cost a container for batches of 100. */
@NullMarked
class BatchRetriesTest extends BatchFixture {
    /** Each failed call can cost a timeout. Retries of 1, 1, 2, 4 and so on would fail seven times for the 64th message. */
    @Test
    void aMessageThatFailsSlowlyLeavesAStopTimeForTheOthers() {
        startBlocked(container(100));
        duringCall = numbers -> {
            if (numbers.contains(-64)) {
                clock.advance(Duration.ofSeconds(5));
            }
        };
        IntStream.rangeClosed(1, 100).forEach(number -> redeliver(number == 64 ? -64 : number));

        CompletableFuture<Void> stop = begin(Stop.SHUTDOWN);
        proceed.release();
        stop.join();

        await().until(() -> replies.stream().noneMatch(List::isEmpty));
        assertThat(replies).containsOnlyOnce(List.of("nack"));
        assertThat(calls).filteredOn(call -> call.contains(-64)).hasSize(2);
    }

    @Test
    void anOutageCostsOneRetryForEachMessage() {
        startBlocked(container(100));
        sendRange(-100, -1);
        proceed.release();

        assertCounts(1, 100);
        assertThat(sizesFrom(2)).isEqualTo(Collections.nCopies(100, 1));
    }

    /** Two rows can refer to each other through a deferred foreign key. */
    @Test
    void aKnownBadMessageSharesACallWithTheNewMessageThatItNeeds() {
        startBlocked(container(100));
        failAndBlockAgain(-1);
        duringCall = numbers -> assertThat(numbers).contains(1, 2);
        deliverAgain(1, 1);
        send(2);
        proceed.release();

        await().until(() -> replies.stream().noneMatch(List::isEmpty));
        assertThat(calls).hasToString("[[1, 2]]");
        assertReplies("ack", "nack", "ack", "ack", "ack", "ack");
    }

    /** With a call for each of them, new messages would wait for 400 calls. */
    @Test
    void messagesThatHaveRecoveredStillShareBatches() {
        startBlocked(container(100));
        failAndBlockAgain(IntStream.rangeClosed(1, 400)
                .mapToObj(number -> number % 2 == 0 ? number : -number)
                .toArray());
        for (int number = 1; number < 400; number += 2) {
            deliverAgain(number, number);
            send(1000 + number);
        }
        proceed.release();

        assertCounts(603, 200);
        assertThat(sizesFrom(0)).containsExactly(100, 100, 100, 100);
    }

    @Test
    void knownBadMessagesThatOnlySucceedTogetherShareACall() {
        startBlocked(container(100));
        failAndBlockAgain(-1, -2);
        duringCall = numbers -> assertThat(numbers.contains(1)).isEqualTo(numbers.contains(2));
        deliverAgain(1, 1);
        send(3);
        deliverAgain(2, 2);
        proceed.release();

        assertReplies("ack", "nack", "nack", "ack", "ack", "ack", "ack", "ack");
    }

    /** A call of its own would be nacked sooner, so a temporary failure could use up all delivery attempts. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void underADeadLetterPolicyAKnownBadMessageSharesABatch(boolean duringStop) {
        startBlocked(container(100));
        failAndBlockAgain(-1);
        replies.add(pubSub.deliver("orders", "id-1", "1", Map.of("googclient_deliveryattempt", "5")));
        redeliver(2);
        if (duringStop) {
            begin(Stop.HAND_OVER).join();
        }
        proceed.release();

        assertReplies("ack", "nack", "ack", "ack", "ack", "ack");
        assertThat(calls).hasToString("[[1, 2]]");
    }

    @Test
    void theVictimsOfAnOutageShareABatchAgain() {
        startBlocked(container(100));
        failAndBlockAgain(-1, -2, -3, -4, -5);
        IntStream.rangeClosed(1, 5).forEach(number -> deliverAgain(number, number));
        send(6);
        proceed.release();

        assertCounts(9, 5);
        assertThat(calls).hasToString("[[1, 2, 3, 4, 5, 6]]");
    }

    @Test
    void aBurstOfBadMessagesCostsTheOthersNoAttempt() {
        startBlocked(container(100));
        sendRange(-50, -1);
        sendRange(1, 150);
        proceed.release();

        assertCounts(151, 50);
        assertThat(sizesFrom(102)).containsExactly(100);
        assertThat(replies.subList(1, 51)).containsOnly(List.of("nack"));
    }

    @Test
    void aHandlerThatOnlyTakesListsOfOneHandlesEveryMessage() {
        startBlocked(container(100));
        duringCall = numbers -> assertThat(numbers).hasSize(1);
        sendRange(1, 6);
        proceed.release();

        assertCounts(7, 0);
        assertThat(calls).hasToString("[[0], [1, 2, 3, 4, 5, 6], [1], [2], [3], [4], [5], [6]]");
    }

    @Test
    void withTheStarterTurnedOffABadMessageCostsTheOthersNoAttempt() {
        withStarterOff(100).run(context -> {
            block();
            failAndBlockAgain(-1);
            deliverAgain(1, -1);
            sendRange(2, 5);
            proceed.release();

            assertReplies("ack", "nack", "ack", "ack", "nack", "ack", "ack", "ack", "ack");
            assertThat(calls).hasToString("[[-1, 2, 3, 4, 5], [-1], [2], [3], [4], [5]]");
        });
    }

    /** Lets the messages fail and another one succeed, and forgets those calls. */
    private void failAndBlockAgain(Object... bad) {
        send(bad);
        send(99);
        proceed.release();
        await().until(() -> replies.stream().noneMatch(List::isEmpty));
        block();
        calls.clear();
    }

    /** Uses the id of an earlier delivery. A positive number stands for a message that the handler now accepts. */
    private void deliverAgain(int delivery, int number) {
        replies.add(pubSub.deliver("orders", "id-" + delivery, Integer.toString(number), Map.of()));
    }

    private void sendRange(int first, int last) {
        IntStream.rangeClosed(first, last).forEach(this::send);
    }

    private List<Integer> sizesFrom(int call) {
        return calls.stream().skip(call).map(List::size).toList();
    }
}
