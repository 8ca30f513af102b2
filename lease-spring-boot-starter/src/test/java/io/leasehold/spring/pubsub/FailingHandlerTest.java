package io.leasehold.spring.pubsub;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Int32Value;
import io.leasehold.SurrenderReason;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.ListenersStatus;
import io.leasehold.spring.internal.runtime.Waits;
import io.leasehold.spring.support.MessageMeters;
import io.leasehold.spring.support.MockPubSub;
import io.leasehold.spring.support.Replica;
import io.micrometer.common.KeyValue;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;

/** The back-off with the default timings, and the healthy work that it leaves alone. The handler fails for negative numbers. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class FailingHandlerTest {
    private static final Duration STEP = Duration.ofMillis(500);

    private final MockPubSub pubSub = new MockPubSub();
    private final TestClock clock = TestClock.stopped();
    private final ObservationRegistry observations = ObservationRegistry.create();
    private final List<Sent> sent = new ArrayList<>();
    private Runnable duringGoodMessage = () -> {};
    private boolean deadLetterPolicy;
    private boolean recovered;
    private int usedAttempts;
    private Duration retryDelay = Duration.ZERO;

    @AutoClose
    @SuppressWarnings("NullAway.Init")
    private Replica leader;

    static class Job {
        @LeaderOnly(onStandby = SKIP)
        void run(Runnable work) {
            work.run();
        }
    }

    /** A message, and the replies to its latest delivery. */
    private final class Sent {
        final String data;
        List<String> replies = List.of();
        int attempts = usedAttempts;
        Duration sinceNack = Duration.ZERO;

        Sent(String data) {
            this.data = data;
        }

        /** To be called for each step after a nack. */
        void deliverIfDue() {
            sinceNack = sinceNack.plus(STEP);
            if (sinceNack.compareTo(retryDelay) >= 0) {
                sinceNack = Duration.ZERO;
                deliver();
            }
        }

        void deliver() {
            attempts++;
            Map<String, String> attributes =
                    deadLetterPolicy ? Map.of("googclient_deliveryattempt", Integer.toString(attempts)) : Map.of();
            replies = pubSub.deliver("orders", "id" + data, data, attributes);
        }
    }

    @Test
    void thePauseDoublesAndTheLeaseIsOfferedAfterATtl(CapturedOutput output) {
        start();
        sendBad(100);

        runFor(29);
        assertUndisturbed();
        assertThat(sent.get(99).attempts)
                .as("at 0, 0.5, 1.5, 3.5, 7.5 and 15.5 s")
                .isEqualTo(6);

        runFor(5);
        assertOffered();
        assertThat(sent).allSatisfy(message -> assertThat(message.replies).containsExactly("nack"));
        await().untilAsserted(() -> assertThat(output).contains("Listener listener has handled no message for 30"));
    }

    @Test
    void theNextLeaderGetsTwoOfFiveAttempts() {
        deadLetterPolicy = true;
        start();
        sendBad(5);

        runFor(35);

        assertOffered();
        assertThat(sent).allSatisfy(message -> assertThat(message.attempts).isLessThanOrEqualTo(3));
    }

    /** With a retry policy, the messages that were nacked last return only after the ttl has passed. */
    @ParameterizedTest
    @CsvSource({"false, 10", "true, 10", "false, 100", "true, 100"})
    void anOutageThatEndsBeforeTheTtlDoesNotMoveTheLease(boolean deadLetters, int messages) {
        deadLetterPolicy = deadLetters;
        retryDelay = Duration.ofSeconds(10);
        start();
        sendBad(messages);
        runFor(20);

        recovered = true;
        runFor(60);

        assertUndisturbed();
        assertThat(sent).allMatch(message -> message.replies.contains("ack"));
    }

    /** The nack of such a message may have no effect, so no failure would confirm the outage. */
    @Test
    void failingMessagesWithOrderingKeysMoveTheLeaseWithoutReturning() {
        deadLetterPolicy = true;
        retryDelay = Duration.ofHours(1);
        pubSub.setOrderingKey("a");
        start();
        sendBad(20);

        runFor(35);

        assertOffered();
    }

    /** Earlier leaders have used up so many attempts. */
    @ParameterizedTest
    @CsvSource({"0, false", "2, false", "2, true", "3, false"})
    void aLongerOutageMovesTheLeaseDespiteARetryPolicy(int used, boolean recovers) {
        deadLetterPolicy = true;
        usedAttempts = used;
        retryDelay = Duration.ofSeconds(10);
        start();
        sendBad(10);
        runFor(20);
        recovered = recovers;

        for (int second = 20; second < 60 && !pubSub.open().isEmpty(); second++) {
            runFor(1);
        }

        if (recovers) {
            assertUndisturbed();
        } else {
            assertOffered();
        }
    }

    @ParameterizedTest
    @CsvSource({"2, false, false", "2, true, false", "4, false, false", "5, false, true", "5, true, true"})
    void onlyFiveFailingMessagesMoveTheLease(int bad, boolean deadLetters, boolean moves) {
        deadLetterPolicy = deadLetters;
        start();
        sendBad(bad);

        runFor(moves ? 35 : 90);

        if (moves) {
            assertOffered();
        } else {
            assertUndisturbed();
        }
    }

    @ParameterizedTest
    @CsvSource({"2, 20, 35", "3, 20, 35", "2, 50, 65", "4, 80, 95", "2, 150, 320"})
    @Tag("slow")
    void aFewMessagesAreRetriedAfterAnOutageAndKeepTheirLastAttempt(int count, int outage, int handledBy) {
        deadLetterPolicy = true;
        start();
        sendBad(count);
        runFor(outage);
        assertThat(sent).allMatch(message -> message.attempts < 5);

        recovered = true;
        runFor(handledBy - outage);

        assertThat(sent).allMatch(message -> message.replies.contains("ack"));
        assertUndisturbed();
    }

    /** Only a nack makes room for another message. The fifth delivery is the last before the dead-letter topic. */
    @ParameterizedTest
    @CsvSource({"10, true", "10, false", "5, true", "5, false"})
    void aFullPrefetchLetsNewMessagesInAndSavesAnAttemptForTheNextLeader(int prefetch, boolean delayedOffer) {
        deadLetterPolicy = true;
        pubSub.setPrefetch(prefetch);
        start();
        sendBad(prefetch);

        if (delayedOffer) {
            leader.context().getBean(Job.class).run(() -> {
                for (int round = 0; round < 4; round++) {
                    int before = deliveries();
                    runFor(20);
                    assertThat(deliveries()).isGreaterThan(before);
                }
            });
        } else {
            for (int second = 0; second < 46 && !pubSub.open().isEmpty(); second++) {
                runFor(1);
            }
        }

        assertOffered();
        assertThat(sent).allSatisfy(message -> assertThat(message.attempts).isLessThan(5));
    }

    @Test
    @Tag("slow")
    void aFullPrefetchCostsOnlyOneMessageItsLastAttempt() {
        deadLetterPolicy = true;
        pubSub.setPrefetch(5);
        start();
        sendBad(5);

        leader.context().getBean(Job.class).run(() -> runFor(150));

        assertThat(sent).filteredOn(message -> message.attempts > 4).hasSize(1);
    }

    @Test
    @Tag("slow")
    void aFullPrefetchCostsOnlyTheAttemptThatConfirmsTheOutageIfTheMessagesBehindItFailToo() {
        deadLetterPolicy = true;
        pubSub.setPrefetch(5);
        start();
        sendBad(5);

        leader.context().getBean(Job.class).run(() -> {
            for (int next = 6; next <= 10; next++) {
                for (int i = 0; i < 40 && !sent.removeIf(message -> message.replies.contains("nack")); i++) {
                    step();
                }
                send("-" + next);
            }
            runFor(100);
        });

        assertThat(sent).map(message -> message.attempts).containsExactlyInAnyOrder(3, 3, 3, 3, 4);
    }

    private int deliveries() {
        return sent.stream().mapToInt(message -> message.attempts).sum();
    }

    @Test
    void ifNoOtherLeaderHelpsTheMessagesUseTheirAttemptsAndTheFailureIsReportedUntilItEnds() {
        deadLetterPolicy = true;
        start();
        sendBad(10);

        runFor(90);

        assertThat(leader.lease().requireEpoch()).isEqualTo(2);
        assertThat(sent).allSatisfy(message -> assertThat(message.attempts).isGreaterThan(5));
        assertThat(leader.listeners().stopped()).containsExactly("listener");
        assertThat(leader.context().getBean(HealthIndicator.class).health())
                .extracting("status")
                .hasToString("UNKNOWN");

        sent.clear();
        runFor(80);
        assertThat(leader.listeners().stopped())
                .as("after they were dead-lettered")
                .isEmpty();
    }

    @Test
    void aNewMessageDoesNotWaitAndItsSuccessEndsTheBackOff() {
        start();
        sendBad(10);
        runFor(20);
        assertThat(sent).allMatch(message -> message.replies.isEmpty());

        assertThat(send("1").replies).containsExactly("ack");

        assertThat(sent).noneMatch(message -> message.replies.isEmpty());
    }

    @Test
    void aSuccessThatBeganBeforeTheFailuresDoesNotEndTheBackOff() {
        start();
        duringGoodMessage = () -> sendBad(10);

        assertThat(send("1").replies).containsExactly("ack");

        assertThat(sent.get(10).replies).isEmpty();
    }

    @Test
    void oneBadMessageNeverMovesTheLease() {
        start();
        sendBad(1);

        assertNothingIsHeldForTwoTtls();
    }

    @Test
    void malformedMessagesNeverMoveTheLease() {
        start();
        IntStream.range(0, 10).forEach(i -> send("malformed" + i));

        assertNothingIsHeldForTwoTtls();
    }

    @Test
    void malformedProtobufNeverMovesTheLease() {
        start(new PubSubListenerContainer(
                pubSub.template,
                "orders",
                message -> Int32Value.parseFrom(message.getData()),
                number -> handle(number.getValue())));
        IntStream.range(0, 6).forEach(i -> send("malformed" + i));

        assertNothingIsHeldForTwoTtls();
        assertThat(sent).allMatch(message -> message.replies.contains("nack"));
        assertThat(send("\10\7").replies).as("field 1 with the value 7").containsExactly("ack");
    }

    @Test
    void aFailingHandlerBehindAFunctionMovesTheLease() {
        start(new PubSubListenerContainer(
                pubSub.template,
                "orders",
                message -> Integer.valueOf(message.getData().toStringUtf8()),
                this::handle));
        sendBad(5);

        runFor(35);

        assertOffered();
    }

    @Test
    void messagesThatFailedAmongGoodOnesNeverMoveTheLease() {
        start();
        IntStream.range(1, 190).forEach(i -> send(Integer.toString(i % 20 == 0 ? -i : i)));

        assertNothingIsHeldForTwoTtls();
    }

    @Test
    void aFewBadMessagesDoNotBlockATinyPrefetch() {
        pubSub.setPrefetch(1);
        start();
        sendBad(4);

        assertNothingIsHeldForTwoTtls();
    }

    @Test
    void aSmallPrefetchThatIsFullHasAShortPause() {
        pubSub.setPrefetch(10);
        start();
        sendBad(10);

        runFor(20);

        assertThat(sent.get(9).attempts).isGreaterThan(35);
    }

    @Test
    @Tag("slow")
    void badMessagesThatAreMinutesApartAreUnrelated() {
        start();
        send("-1");
        sent.clear();
        runFor(301);

        assertThat(send("-2").replies).containsExactly("nack");
    }

    @Test
    void aStopWaitsForNoPause() {
        start();
        sendBad(10);
        runFor(20);

        leader.close();

        assertThat(sent).allSatisfy(message -> assertThat(message.replies).containsExactly("nack"));
    }

    /** Each of them could wait for a timeout before it fails. */
    @Test
    void aStopDuringTheBackOffHandlesNoRedeliveredMessage() {
        deadLetterPolicy = true;
        start();
        Sent redelivered = new Sent("2");
        redelivered.attempts = 1;
        duringGoodMessage = () -> {
            duringGoodMessage = () -> {};
            sendBad(10);
            leader.lease().stepDown();
            await().until(() -> pubSub.open().isEmpty());
            redelivered.deliver();
        };

        send("1");

        assertThat(redelivered.replies).containsExactly("nack");
    }

    @Test
    void aRunningJobFinishesBeforeTheOfferAndCostsNoAttempts() {
        deadLetterPolicy = true;
        start();
        sendBad(10);

        leader.context().getBean(Job.class).run(() -> {
            runFor(120);
            assertThat(leader.events().published()).hasSize(1);
        });

        assertOffered();
        assertThat(sent).allSatisfy(message -> assertThat(message.attempts).isLessThanOrEqualTo(3));
    }

    @Test
    void manyFailuresMakeAFewWarningsWithCounts(CapturedOutput output) {
        start();
        sendBad(100);
        send("malformed");
        sent.clear();

        runFor(61);

        assertThat(output.getAll().lines().filter(line -> line.contains("failed to handle the message")))
                .hasSize(4);
        assertThat(output).containsOnlyOnce("{java.lang.IllegalStateException=97}");
        send("-101");
        assertThat(output).contains("failed to handle the message id-101");
    }

    @Test
    void eachMessageIsCountedAndObserved() {
        List<Observation.Context> observed = new ArrayList<>();
        observations
                .observationConfig()
                .observationHandler(
                        context -> "lease.pubsub.message".equals(context.getName()) && observed.add(context));
        duringGoodMessage =
                () -> assertThat(observations.getCurrentObservation()).isNotNull();
        start();
        MessageMeters meters = MessageMeters.of(leader.context());

        Stream.of("1", "-1", "2").forEach(this::send);

        assertThat(meters.handled()).isEqualTo(2);
        assertThat(meters.failed()).isOne();
        assertThat(observed).map(context -> context.getError() != null).containsExactly(false, true, false);
        assertThat(observed.get(0).getLowCardinalityKeyValues())
                .containsExactly(KeyValue.of("listener", "listener"), KeyValue.of("name", "orders"));
    }

    private void start() {
        start(new PubSubListenerContainer(pubSub.template, "orders", Integer.class, this::handle));
    }

    private void start(PubSubListenerContainer container) {
        leader = Replica.start(MemoryStores.lease(), context -> {
            TestPropertyValues.of("lease.ttl=30s", "lease.renew-interval=5s", "lease.drain-timeout=10s")
                    .applyTo(context);
            clock.applyTo(context);
            context.registerBean(Job.class);
            context.registerBean(ObservationRegistry.class, () -> observations);
            context.registerBean("listener", PubSubListenerContainer.class, () -> container);
        });
        await().until(() -> leader.listeners().stage() == ListenersStatus.Stage.STARTED);
    }

    private void handle(int number) {
        if (number < 0 && !recovered) {
            throw new IllegalStateException("The database is away");
        }
        duringGoodMessage.run();
    }

    private Sent send(String data) {
        Sent message = new Sent(data);
        sent.add(message);
        message.deliver();
        return message;
    }

    private void sendBad(int count) {
        IntStream.rangeClosed(1, count).forEach(i -> send("-" + i));
    }

    /** Delivers the nacked messages again, by default after each step. */
    private void runFor(int seconds) {
        for (long i = 0; i < Duration.ofSeconds(seconds).dividedBy(STEP); i++) {
            step();
            if (!pubSub.open().isEmpty()) {
                sent.stream()
                        .filter(message -> message.replies.contains("nack"))
                        .forEach(Sent::deliverIfDue);
            }
        }
    }

    private void step() {
        clock.advance(STEP);
        Waits.pollWhile(() -> !clock.isAtRest(() -> true), Duration.ofMinutes(1));
    }

    private void assertNothingIsHeldForTwoTtls() {
        runFor(60);
        assertUndisturbed();
        assertThat(sent).noneMatch(message -> message.replies.isEmpty());
    }

    private void assertUndisturbed() {
        assertThat(leader.events().published()).hasSize(1);
        assertThat(leader.listeners().startFailures()).isZero();
    }

    private void assertOffered() {
        await().until(() -> pubSub.open().isEmpty() && leader.listeners().stage() == ListenersStatus.Stage.HELD_BACK);
        assertThat(leader.events().published())
                .anyMatch(event ->
                        event instanceof LeadershipLost lost && lost.reason() == SurrenderReason.LISTENER_FAILED);
    }
}
