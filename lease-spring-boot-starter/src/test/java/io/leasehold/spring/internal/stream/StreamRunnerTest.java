package io.leasehold.spring.internal.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseSettings;
import io.leasehold.TestClock;
import io.leasehold.internal.Workers;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.LeaderStream.Reading;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateStoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** Drives one stream with a clock that moves by hand. The test thread plays the source's callback. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class StreamRunnerTest {
    private static final Duration TTL = Duration.ofSeconds(30);
    private static final Duration RETRY = Duration.ofSeconds(1);
    private static final Duration SILENCE = Duration.ofMinutes(5);

    private record Connection(Reading reading, CompletableFuture<Boolean> open) {}

    private final TestClock clock = TestClock.stopped();
    private final AtomicBoolean ending = new AtomicBoolean();
    private final AtomicBoolean noThreads = new AtomicBoolean();
    private final Entries state = new Entries();
    private final List<String> givenUp = new CopyOnWriteArrayList<>();
    private final BlockingQueue<Connection> connections = new LinkedBlockingQueue<>();
    private final List<Running> started = new CopyOnWriteArrayList<>();

    private final LeaderStream blocking = reading -> {
        CompletableFuture<Boolean> open = new CompletableFuture<>();
        reading.closeOnStop(() -> open.complete(false));
        connections.add(new Connection(reading, open));
        open.get();
    };

    @AfterEach
    void stop() {
        started.forEach(Running::stop);
    }

    @Test
    void aNewConnectionContinuesAfterTheLastEvent() throws Exception {
        Running stream = start(blocking);
        Connection first = connection();
        assertThat(first.reading.position()).isEmpty();
        first.reading.handle("b/ä", () -> {});
        first.reading.handle("a", () -> {});

        stream.drop(first);
        stream.advance(RETRY);

        assertThat(connection().reading.position()).contains("a");
        assertThat(stream.bean.handled()).isEqualTo(2);
    }

    @Test
    void anEventThatFailsIsNotSkippedEvenIfTheCallerGoesOn() throws Exception {
        start(blocking);
        Connection first = connection();
        first.reading.handle("1", () -> {});
        AtomicBoolean ran = new AtomicBoolean();

        assertThatThrownBy(() -> first.reading.handle("2", StreamRunnerTest::fail))
                .isInstanceOf(ArithmeticException.class);

        assertThatThrownBy(() -> first.reading.handle("3", () -> ran.set(true)))
                .isInstanceOf(CancellationException.class);
        assertThatThrownBy(() -> first.reading.keepAlive("4")).isInstanceOf(CancellationException.class);
        assertThatThrownBy(first.reading::forgetPosition).isInstanceOf(CancellationException.class);
        assertThat(ran).isFalse();
        assertThat(state.entries()).isEqualTo(Map.of("stream.orders", "1"));
        assertThat(first.open.join()).isFalse();
    }

    @Test
    void anEventOfAnotherThreadWaitsAndIsRefusedAfterAFailure() throws Exception {
        start(blocking);
        Reading reading = connection().reading;
        CompletableFuture<Throwable> second = new CompletableFuture<>();
        Thread other = new Thread(() -> second.complete(catchThrowable(() -> reading.handle("2", () -> {}))));

        assertThatThrownBy(() -> reading.handle("1", () -> {
                    other.start();
                    await().until(() -> other.getState() == Thread.State.WAITING);
                    fail();
                }))
                .isInstanceOf(ArithmeticException.class);

        assertThat(second.join()).isInstanceOf(CancellationException.class);
        assertThat(state.entries()).isEmpty();
    }

    @Test
    void theBackOffDoublesAndGoesOnAfterGivingUp() throws Exception {
        Running stream = start(blocking);
        stream.drop(connection());
        stream.advance(RETRY);
        stream.drop(connection());
        assertThat(stream.bean.failure()).contains("attempt 2 of 3: read() threw java.io.IOException");

        stream.advance(RETRY.multipliedBy(2).minusMillis(1));
        assertThat(stream.bean.readings()).isZero();
        stream.advance(Duration.ofMillis(1));
        assertThat(stream.bean.readings()).isOne();
        assertThat(stream.bean.failure()).isNull();
        assertThat(givenUp).isEmpty();

        stream.drop(connection());
        await().until(() -> givenUp.size() == 1);
        assertThat(stream.bean.failures()).isEqualTo(3);
        for (int seconds : List.of(4, 8, 15, 15)) {
            stream.expectPause(Duration.ofSeconds(seconds));
            stream.drop(connection());
        }
        assertThat(stream.bean.failure()).contains("attempt 7:");
        await().until(() -> givenUp.size() == 2);
    }

    @Test
    void thePauseAfterAFailingEventGrowsToTenTtlsAcrossTerms() throws Exception {
        Running stream = start(blocking);

        for (int seconds : List.of(1, 2, 4, 8, 16, 32, 64, 128, 256, 300, 300)) {
            stream.failEvent(connection());
            stream = stream.inNextTerm();
            assertThat(stream.bean.failure()).contains("an event failed");
            stream.expectPause(Duration.ofSeconds(seconds));
        }
    }

    @Test
    void aFailingCommitOfThePositionGetsThePausesOfAConnection() throws Exception {
        Running stream = start(blocking);

        for (int seconds : List.of(1, 2, 4, 8, 15, 15)) {
            Reading reading = connection().reading;
            stream.awaitEnd(() -> assertThatThrownBy(() -> reading.handle("1", () -> {
                        throw new StateStoreException("The store is down", new IOException());
                    }))
                    .isInstanceOf(StateStoreException.class));
            stream.expectPause(Duration.ofSeconds(seconds));
        }
    }

    @Test
    void aTransactionThatCannotBeginGetsThePausesOfAConnection() throws Exception {
        Running stream = start(blocking, event -> {
            throw new IllegalStateException("The database is down");
        });

        for (int seconds : List.of(1, 2, 4, 8, 15, 15)) {
            Reading reading = connection().reading;
            stream.awaitEnd(() ->
                    assertThatThrownBy(() -> reading.handle("1", () -> {})).hasMessage("The database is down"));
            stream.expectPause(Duration.ofSeconds(seconds));
        }
    }

    @Test
    void aGreetingThatKeepsThePositionDoesNotEndTheBackOff() throws Exception {
        state.commit("stream.orders", "7");
        Running stream = start(blocking);

        for (int seconds : List.of(1, 2, 4)) {
            Connection connection = connection();
            connection.reading.handle("7", () -> {});
            stream.failEvent(connection);
            stream.expectPause(Duration.ofSeconds(seconds));
        }
    }

    @Test
    void anEventWithoutAPositionWritesNothing() throws Exception {
        Running stream = start(blocking);
        Reading reading = connection().reading;
        AtomicInteger ran = new AtomicInteger();

        reading.handle(ran::incrementAndGet);
        assertThat(reading.position()).isEmpty();
        reading.keepAlive("7");
        reading.handle(ran::incrementAndGet);

        assertThat(reading.position()).contains("7");
        assertThat(state.commits).hasValue(1);
        assertThat(ran).hasValue(2);
        assertThat(stream.bean.handled()).isEqualTo(2);
    }

    @Test
    void anEventWithoutAPositionEndsItsReadingIfItFailsAndTheBackOffIfItSucceeds(CapturedOutput log) throws Exception {
        Running stream = start(blocking);
        for (int seconds : List.of(1, 2)) {
            Reading reading = connection().reading;
            stream.awaitEnd(() -> assertThatThrownBy(() -> reading.handle(StreamRunnerTest::fail))
                    .isInstanceOf(ArithmeticException.class));
            assertThatThrownBy(() -> reading.handle(() -> {})).isInstanceOf(CancellationException.class);
            stream.expectPause(Duration.ofSeconds(seconds));
        }
        assertThat(log).contains("an event failed with").doesNotContain("has the position");

        Connection connection = connection();
        connection.reading.handle(() -> {});
        stream.failEvent(connection);

        assertThat(stream.bean.failure()).contains("attempt 1 of 3");
    }

    @Test
    @SuppressWarnings("NullAway")
    void aNullPositionIsNotTakenForAnEventWithoutOne() throws Exception {
        start(blocking);
        Reading reading = connection().reading;

        assertThatThrownBy(() -> reading.handle(null, StreamRunnerTest::fail)).hasMessage("The event has no position");
    }

    @Test
    void aNewPositionEndsTheBackOff() throws Exception {
        Running stream = start(blocking);
        stream.failEvent(connection());
        stream.expectPause(RETRY);
        stream.failEvent(connection());

        state.commit("stream.orders", "repaired");
        stream = stream.inNextTerm();

        assertThat(stream.bean.readings()).isOne();
        stream.failEvent(connection());
        assertThat(stream.bean.failure()).contains("attempt 1 of 3");
    }

    @Test
    void failuresFromLongAgoAreForgottenInANewTerm() throws Exception {
        Running stream = start(blocking);
        stream.drop(connection());
        stream.stop();

        clock.advance(Duration.ofHours(2));
        stream = stream.inNextTerm();
        stream.drop(connection());

        assertThat(stream.bean.failure()).contains("attempt 1 of 3");
    }

    @Test
    void aSourceThatClosesEachConnectionAtOnceIsReconnectedLessAndLessOften() throws Exception {
        Running stream = start(blocking);

        for (int seconds : List.of(1, 2, 4, 8, 15, 15)) {
            stream.closeAfter(Duration.ZERO, connection());
            stream.expectPause(Duration.ofSeconds(seconds));
        }

        assertThat(stream.bean.failures()).isZero();
        assertThat(givenUp).isEmpty();
        Connection delivering = connection();
        delivering.reading.handle("1", () -> {});
        stream.closeAfter(Duration.ZERO, delivering);
        stream.expectPause(RETRY);
    }

    @Test
    void aLongPollIsRepeatedAfterTheRetryDelay() throws Exception {
        Running stream = start(blocking);

        for (int i = 0; i < 8; i++) {
            stream.closeAfter(Duration.ofSeconds(20), connection());
            stream.expectPause(RETRY);
        }
    }

    @Test
    void aReconnectNeedsNoPoll() throws Exception {
        Running stream = start(blocking);

        connection().open.completeExceptionally(new IOException("reset"));

        await().until(() -> {
            clock.advance(RETRY);
            return stream.bean.reconnects() == 1 && stream.bean.readings() == 1;
        });
    }

    @Test
    void aSourceThatDropsConnectionsButDeliversIsNotGivenUp() throws Exception {
        Running stream = start(blocking);
        for (int i = 0; i < 10; i++) {
            Connection connection = connection();
            connection.reading.handle("p" + i, () -> {});
            stream.drop(connection);
            stream.advance(RETRY);
        }
        assertThat(givenUp).isEmpty();
    }

    @Test
    void aQuietSourceThatStaysConnectedForATtlIsNotGivenUp() throws Exception {
        Running stream = start(blocking);
        for (int i = 0; i < 10; i++) {
            Connection connection = connection();
            connection.reading.keepAlive();
            stream.advance(TTL);
            stream.drop(connection);
            stream.advance(RETRY);
        }
        assertThat(givenUp).isEmpty();
    }

    @Test
    void keepAlivesDoNotHideAnEventThatAlwaysFails() throws Exception {
        Running stream = start(blocking);
        for (int i = 0; i < 3; i++) {
            Reading reading = connection().reading;
            reading.keepAlive("keep-alive " + i);
            stream.advance(TTL);
            stream.awaitEnd(() -> assertThatThrownBy(() -> reading.handle("poison", StreamRunnerTest::fail))
                    .isInstanceOf(ArithmeticException.class));
            stream.advance(TTL);
        }
        await().until(() -> givenUp.size() == 1);
        assertThat(givenUp.get(0))
                .contains("an event failed with java.lang.ArithmeticException")
                .doesNotContain("secret");
    }

    @Test
    void theWarningNamesThePositionOfAFailedEventButTheStatusDoesNot(CapturedOutput log) throws Exception {
        state.commit("stream.orders", "41");
        Running stream = start(blocking);

        stream.failEvent(connection());

        assertThat(log)
                .contains("; reconnecting in 1.0 s. The committed position is \"41\"."
                        + " The failed event or batch has the position \"poison\"");
        assertThat(stream.bean.failure()).doesNotContain("41", "poison");
    }

    @Test
    void theWarningNamesThePartitionAndTheEventThatFailsWithinAList(CapturedOutput log) throws Exception {
        StreamBean bean = bean(blocking);
        Running stream =
                new Running(bean, bean.start(new StreamOwner(state, 17, ending::get, Runnable::run, givenUp::add)));
        started.add(stream);
        Reading reading = connection().reading;

        stream.awaitEnd(() -> assertThatThrownBy(() -> reading.handle(
                        List.of(1, 0, 2),
                        event -> "p" + event,
                        event -> assertThat(1 / event).isNotNegative(),
                        (event, e) -> fail()))
                .isInstanceOf(ArithmeticException.class));

        assertThat(log.toString().lines())
                .anyMatch(line -> line.contains("stream orders, partition 17 failed")
                        && line.endsWith("is \"p1\". The failed event or batch has the position \"p0\""));
    }

    @Test
    void aFailureOfTheSourceOrTheStoreBlamesNoEvent(CapturedOutput log) throws Exception {
        Running stream = start(blocking);
        Connection first = connection();
        first.reading.handle("1", () -> {});
        stream.drop(first);
        stream.advance(RETRY);
        Reading reading = connection().reading;

        stream.awaitEnd(() -> assertThatThrownBy(() -> reading.handle("2", () -> {
                    throw new StateStoreException("The store is down", new IOException());
                }))
                .isInstanceOf(StateStoreException.class));

        assertThat(log).contains("The committed position is \"1\"").doesNotContain("The failed event");
    }

    @Test
    void aPositionInTheLogIsOneBoundedLine() {
        for (String lineBreak : List.of("\n", "\r", "\r\n", "\u000b", "\f", "\u0085", "\u2028", "\u2029")) {
            assertThat(Positions.quote("7" + lineBreak + "secret")).isEqualTo("\"7\" (shortened)");
        }
        assertThat(Positions.quote("x".repeat(1000))).isEqualTo('"' + "x".repeat(1000) + '"');
        assertThat(Positions.quote("x".repeat(1001))).isEqualTo('"' + "x".repeat(1000) + "\" (shortened)");
        assertThat(Positions.quote("{\"a\": \"\\é\t\"}")).isEqualTo("\"{\\\"a\\\": \\\"\\\\é\\u0009\\\"}\"");
        assertThat(Positions.quote("")).isEqualTo("\"\"");
    }

    @Test
    void aReadThatReturnsHasFailedOnlyIfTheSourceSentNothing() throws Exception {
        Running stream = start(blocking);
        Connection answered = connection();
        answered.reading.keepAlive();
        stream.awaitEnd(() -> answered.open.complete(true));
        assertThat(stream.bean.failures()).isZero();

        stream.advance(RETRY);
        Connection empty = connection();
        stream.awaitEnd(() -> empty.open.complete(true));
        assertThat(stream.bean.failure()).contains("returned without an event");
    }

    @Test
    void aSilentConnectionIsReplaced(CapturedOutput log) throws Exception {
        Running stream = start(blocking);
        Connection first = connection();
        stream.advance(SILENCE.minusSeconds(1));
        first.reading.keepAlive();
        stream.advance(SILENCE.minusSeconds(1));
        assertThat(stream.bean.readings()).isOne();

        stream.awaitEnd(() -> stream.advance(Duration.ofSeconds(1)));

        assertThat(first.open.join()).isFalse();
        assertThat(log).contains("no event or keep-alive within lease.silence-timeout");
        stream.advance(RETRY);
        assertThat(connection()).isNotEqualTo(first);
        assertThat(stream.bean.silence()).isEqualTo(SILENCE.plus(RETRY));
        assertThat(stream.bean.failures()).isZero();
    }

    @Test
    void aSourceThatNeverAnswersIsGivenUp() {
        Running stream = start(blocking);
        for (int i = 0; i < 3; i++) {
            stream.awaitEnd(() -> stream.advance(SILENCE));
            stream.advance(TTL);
        }
        await().until(() -> givenUp.size() == 1);
    }

    @Test
    void aLongEventIsReportedAndNotCutOff() throws Exception {
        Running stream = start(blocking);
        Reading reading = connection().reading;

        reading.handle("1", () -> {
            stream.advance(SILENCE);
            assertThat(stream.bean.failure()).contains("an event hasn't finished");
        });

        stream.advance(RETRY);
        reading.handle("2", () -> {});
        assertThat(stream.bean.failure()).isNull();
    }

    @Test
    void aKeepAliveWritesOnlyANewPosition() throws Exception {
        start(blocking);
        Reading reading = connection().reading;

        reading.keepAlive("7");
        reading.keepAlive("7");
        reading.keepAlive();

        assertThat(reading.position()).contains("7");
        assertThat(state.commits).hasValue(1);
    }

    @Test
    void onlyTheApplicationForgetsAPosition(CapturedOutput log) throws Exception {
        state.commit("stream.orders", "expired");
        Running stream = start(blocking);
        stream.drop(connection());
        stream.advance(RETRY);
        Reading reading = connection().reading;
        assertThat(reading.position()).contains("expired");

        reading.forgetPosition();

        assertThat(reading.position()).isEmpty();
        assertThat(stream.bean.forgottenPositions()).isOne();
        assertThat(log).contains("has given up the position");
    }

    @Test
    void aSourceThatAlsoRejectsTheReplacementCountsAsFailing() throws Exception {
        state.commit("stream.orders", "expired");
        Running stream = start(blocking);
        for (int i = 0; i < 2; i++) {
            Connection connection = connection();
            connection.reading.forgetPosition("oldest");
            stream.awaitEnd(() -> connection.open.complete(true));
            stream.advance(RETRY);
        }

        assertThat(state.get("stream.orders")).contains("oldest");
        assertThat(stream.bean.forgottenPositions()).isOne();
        assertThat(stream.bean.failures()).isOne();
    }

    @Test
    void aStopWaitsForTheRunningEventAndDoesNotInterruptIt() {
        CountDownLatch inEvent = new CountDownLatch(1);
        CountDownLatch closed = new CountDownLatch(1);
        CompletableFuture<Boolean> proceed = new CompletableFuture<>();
        AtomicBoolean interrupted = new AtomicBoolean();
        Running stream = start(reading -> {
            reading.closeOnStop(closed::countDown);
            reading.handle("1", () -> {
                inEvent.countDown();
                proceed.join();
                interrupted.set(Thread.currentThread().isInterrupted());
            });
        });
        await().until(() -> inEvent.getCount() == 0);

        CompletableFuture<Void> stopped = CompletableFuture.runAsync(stream::stop, Workers.SHARED);

        await().until(() -> closed.getCount() == 0);
        // Longer than a stop waits for a thread that has no event.
        assertThatThrownBy(() -> stopped.get(700, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
        proceed.complete(true);
        stopped.join();
        assertThat(interrupted).isFalse();
        assertThat(state.get("stream.orders")).contains("1");
    }

    @Test
    void aReadWithoutAConnectionIsInterrupted() {
        CompletableFuture<Throwable> ended = new CompletableFuture<>();
        Running stream = start(reading -> ended.complete(catchThrowable(new CountDownLatch(1)::await)));

        stream.stop();

        assertThat(ended.join()).isInstanceOf(InterruptedException.class);
    }

    @Test
    void aReadAndACloseThatHangDelayNoStopAndCommitNothing(CapturedOutput log) {
        CompletableFuture<Boolean> hang = new CompletableFuture<>();
        CompletableFuture<Boolean> socketClosed = new CompletableFuture<>();
        CompletableFuture<Boolean> connected = new CompletableFuture<>();
        CompletableFuture<Throwable> late = new CompletableFuture<>();
        Running stream = start(reading -> {
            reading.closeOnStop(() -> socketClosed.complete(true));
            reading.closeOnStop(hang::join);
            connected.complete(true);
            hang.join();
            late.complete(catchThrowable(() -> reading.handle("late", () -> {})));
        });
        connected.join();

        stream.stop();

        assertThat(socketClosed.join()).isTrue();
        await().until(() -> log.toString().contains("Register the connection with closeOnStop"));
        hang.complete(true);
        assertThat(late.join()).isInstanceOf(CancellationException.class);
        assertThat(state.entries()).isEmpty();
    }

    @Test
    void aConnectionThatOpensAfterTheEndIsClosedAtOnce() throws Exception {
        Running stream = start(blocking);
        Reading reading = connection().reading;
        stream.stop();
        AtomicBoolean closed = new AtomicBoolean();

        assertThatThrownBy(() -> reading.closeOnStop(() -> closed.set(true))).isInstanceOf(CancellationException.class);

        assertThat(closed).isTrue();
    }

    @Test
    void noEventBeginsOnceTheTermIsEnding() throws Exception {
        Running stream = start(blocking);
        Connection connection = connection();

        ending.set(true);

        assertThatThrownBy(() -> connection.reading.handle("1", () -> {})).isInstanceOf(CancellationException.class);
        assertThat(connection.open.join()).isFalse();
        stream.advance(TTL);
        assertThat(stream.bean.readings()).isZero();
        assertThat(stream.bean.failures()).isZero();
    }

    @Test
    void aStreamReconnectsAfterNoThreadCouldBeStarted() throws Exception {
        Running stream = start(blocking);
        Connection first = connection();
        noThreads.set(true);

        assertThatThrownBy(() -> first.reading.handle("1", StreamRunnerTest::fail))
                .isInstanceOf(ArithmeticException.class);
        stream.advance(RETRY);
        assertThat(stream.bean.reconnects()).isZero();
        stream.awaitEnd(() -> noThreads.set(false));
        stream.advance(RETRY);

        assertThat(first.open.join()).isFalse();
        assertThat(connection()).isNotEqualTo(first);
    }

    @Test
    void anEventInATransactionIsRefusedWithoutWaitingForTheRunningOne() throws Exception {
        start(blocking);
        Reading reading = connection().reading;
        TransactionTemplate transactions =
                new TransactionTemplate(new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:")));
        FutureTask<Boolean> second =
                new FutureTask<>(() -> transactions.executeWithoutResult(status -> reading.keepAlive("2")), true);

        reading.handle("1", () -> {
            new Thread(second).start();
            await().until(second::isDone);
        });

        assertThatThrownBy(second::get).hasMessageContaining("within a transaction or another event");
        assertThat(state.entries()).containsValue("1");
    }

    @Test
    void anEventWithinAnEventIsRefused() throws Exception {
        start(blocking);
        Reading reading = connection().reading;

        assertThatThrownBy(() -> reading.handle("1", () -> reading.keepAlive("2")))
                .hasMessageContaining("within a transaction or another event");

        assertThat(state.entries()).isEmpty();
    }

    private static void fail() {
        throw new ArithmeticException("secret");
    }

    private Connection connection() throws InterruptedException {
        return Objects.requireNonNull(connections.poll(1, TimeUnit.MINUTES));
    }

    private Running start(LeaderStream stream) {
        return start(stream, Runnable::run);
    }

    private Running start(LeaderStream stream, Consumer<Runnable> admit) {
        return start(bean(stream), admit);
    }

    private StreamBean bean(LeaderStream stream) {
        LeaseSettings settings =
                LeaseSettings.builder("feed").ttl(TTL).retryDelay(RETRY).build();
        return new StreamBean(
                "orders",
                stream,
                new StreamLease(settings, null, List.of(), 3, SILENCE),
                EventTransactions.NONE,
                new StreamBean.Setup(
                        clock.runtime(task -> {
                            if (noThreads.get()) {
                                throw new OutOfMemoryError("no thread");
                            }
                            Workers.SHARED.execute(task);
                        }),
                        Workers.daemons("test"),
                        EventObserver.NONE));
    }

    private Running start(StreamBean bean, Consumer<Runnable> admit) {
        Running running = new Running(bean, bean.start(new StreamOwner(state, null, ending::get, admit, givenUp::add)));
        started.add(running);
        return running;
    }

    private final class Running {
        private final StreamBean bean;
        private final StreamRunner runner;

        Running(StreamBean bean, StreamRunner runner) {
            this.bean = bean;
            this.runner = runner;
        }

        void advance(Duration time) {
            clock.advance(time);
            bean.poll();
        }

        void drop(Connection connection) {
            awaitEnd(() -> connection.open.completeExceptionally(new IOException("reset")));
        }

        void failEvent(Connection connection) {
            awaitEnd(() -> assertThatThrownBy(() -> connection.reading.handle("poison", StreamRunnerTest::fail))
                    .isInstanceOf(ArithmeticException.class));
        }

        void closeAfter(Duration time, Connection connection) {
            connection.reading.keepAlive();
            advance(time);
            awaitEnd(() -> connection.open.complete(true));
        }

        void expectPause(Duration pause) {
            advance(pause.minusMillis(1));
            assertThat(bean.readings()).isZero();
            advance(Duration.ofMillis(1));
            assertThat(bean.readings()).isOne();
        }

        Running inNextTerm() {
            stop();
            return start(bean, Runnable::run);
        }

        /** Waits until the back-off has begun. */
        void awaitEnd(Runnable cause) {
            long before = bean.reconnects.sum();
            cause.run();
            await().until(() -> {
                bean.poll();
                return bean.reconnects.sum() > before && !runner.isReading();
            });
        }

        void stop() {
            bean.stop(runner);
        }
    }

    private static final class Entries implements LeaderState {
        private final Map<String, String> entries = new ConcurrentHashMap<>();
        private final AtomicInteger commits = new AtomicInteger();

        @Override
        public Map<String, String> entries() {
            return Map.copyOf(entries);
        }

        @Override
        public void commit(Map<String, String> added, Set<String> removals) {
            entries.keySet().removeAll(removals);
            entries.putAll(added);
            commits.incrementAndGet();
        }

        @Override
        public long epoch() {
            return 1;
        }
    }
}
