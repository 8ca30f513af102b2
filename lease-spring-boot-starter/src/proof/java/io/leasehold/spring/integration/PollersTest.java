package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

import io.leasehold.internal.Workers;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.support.Hold;
import io.leasehold.spring.support.SteppedLeader;
import io.leasehold.spring.support.SteppedLeader.Stop;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationListener;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.integration.amqp.inbound.AmqpMessageSource;
import org.springframework.integration.core.MessageSource;
import org.springframework.integration.dsl.PollerSpec;
import org.springframework.integration.dsl.Pollers;
import org.springframework.integration.dsl.StandardIntegrationFlow;
import org.springframework.integration.endpoint.SourcePollingChannelAdapter;
import org.springframework.integration.jdbc.inbound.JdbcPollingChannelAdapter;
import org.springframework.integration.support.AbstractIntegrationMessageBuilder;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.messaging.support.GenericMessage;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** What a stop waits for in a running poll, and the healthy pollers that it must not wait for. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class PollersTest {
    private static final String CUT_OFF = "Listener orders has cut off a running poll";
    private static final Duration UNDER_A_SECOND = Duration.ofMillis(750);
    private static final Duration UNDER_THE_DRAIN_TIMEOUT = SteppedLeader.DRAIN_TIMEOUT.minusMinutes(1);

    private final List<Object> handled = new CopyOnWriteArrayList<>();
    private final List<Object> failed = new CopyOnWriteArrayList<>();
    private final AtomicInteger taken = new AtomicInteger();

    @AutoClose
    private final Hold hold = new Hold(1);

    @AutoClose("shutdown")
    private final EmbeddedDatabase database = Flows.newDatabase();

    private final JdbcTemplate jdbc = new JdbcTemplate(database);

    private static PollerSpec unlimited() {
        return Pollers.fixedDelay(5).maxMessagesPerPoll(-1);
    }

    /** Marks five of ten rows in each receive. */
    private JdbcPollingChannelAdapter table(Runnable inQuery) {
        jdbc.execute("create table inbox as select cast(x as int) id, false taken from system_range(1, 10)");
        var source =
                new JdbcPollingChannelAdapter(database, "select id from inbox where not taken order by id limit 5");
        source.setUpdateSql("update inbox set taken = true where id in (:id)");
        source.setRowMapper((row, number) -> {
            inQuery.run();
            return Map.of("id", row.getInt(1));
        });
        return source;
    }

    private int markedRows() {
        return jdbc.queryForList("select id from inbox where taken").size();
    }

    private void addRows(Object rows) {
        handled.addAll((List<?>) rows);
    }

    private MessageSource<Integer> backlog(Runnable afterTaking) {
        return () -> {
            int item = taken.incrementAndGet();
            afterTaking.run();
            return new GenericMessage<>(item);
        };
    }

    private void failAfterHold(Object item) {
        hold.pass();
        throw new IllegalArgumentException("The order is malformed");
    }

    private void shutDownDuringReceive(MessageSource<?> source, PollerSpec spec, Consumer<Object> handler) {
        try (SteppedLeader leader = Flows.lead(source, spec, handler)) {
            Flows.stopDuring(hold, leader, Stop.SHUTDOWN);
        }
    }

    /** Its handler could publish the rows and then fail, because the context is closing. */
    @Test
    void aShutdownRollsBackTheRowsOfATransactionalQueryWithoutAnError(CapturedOutput log) {
        shutDownDuringReceive(table(hold::pass), Flows.settingAside(unlimited(), database, failed::add), handled::add);

        assertThat(handled).isEmpty();
        assertThat(failed).isEmpty();
        assertThat(markedRows()).isZero();
        assertThat(log).doesNotContain(CUT_OFF).doesNotContain("is refused");
    }

    @Test
    void aFailureWithinTheTermStillReachesTheRollbackActionAndTheErrorFlow() {
        PollerSpec once = Flows.settingAside(Pollers.fixedDelay(Duration.ofDays(1)), database, failed::add);
        hold.open();
        try (SteppedLeader _ = Flows.lead(table(() -> {}), once, this::failAfterHold)) {
            await().until(() -> failed.size() == 2);

            assertThat(markedRows()).isZero();
        }
    }

    @Test
    void aShutdownHandlesTheRowsOfAPollWhoseTransactionIsOnAnotherDatabase() {
        EmbeddedDatabase other = Flows.newDatabase();
        try {
            shutDownDuringReceive(
                    table(hold::pass), Flows.settingAside(unlimited(), other, failed::add), this::addRows);
        } finally {
            other.shutdown();
        }

        assertThat(handled).hasSize(5).hasSize(markedRows());
        assertThat(failed).isEmpty();
    }

    @Test
    void aShutdownHandlesTheRowsThatAreMarkedForGood(CapturedOutput log) {
        shutDownDuringReceive(table(hold::passInterruptibly), unlimited(), this::addRows);

        assertThat(handled).hasSize(5).hasSize(markedRows());
        assertThat(log).doesNotContain(CUT_OFF);
    }

    @Test
    void aShutdownHandlesTheRowsThatAQueryHasDeleted() {
        jdbc.execute("create table inbox as select cast(x as int) id from system_range(1, 10)");
        var deleting = new JdbcPollingChannelAdapter(
                database, "select id from old table (delete from inbox fetch first 5 rows only)");
        deleting.setRowMapper((row, number) -> {
            hold.pass();
            return row.getInt(1);
        });

        shutDownDuringReceive(deleting, unlimited(), this::addRows);

        assertThat(handled).hasSize(5);
        assertThat(jdbc.queryForList("select id from inbox")).hasSize(5);
    }

    @Test
    void aShutdownHandlesTheLateItemOfASupplier(CapturedOutput log) {
        shutDownDuringReceive(backlog(hold::pass), unlimited(), handled::add);

        assertThat(handled).containsExactly(1).hasSize(taken.get());
        assertThat(log).doesNotContain(CUT_OFF);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aShutdownDoesNotInterruptAMessageWithinTheDrainTimeout(boolean threadPerTask) {
        Consumer<GenericApplicationContext> flow =
                Flows.polling(table(() -> {}), Pollers.fixedDelay(Duration.ofDays(1)), rows -> {
                    hold.passInterruptibly();
                    addRows(rows);
                });
        if (threadPerTask) {
            flow = flow.andThen(context -> context.registerBean("taskScheduler", SimpleAsyncTaskScheduler.class));
        }
        try (SteppedLeader leader = new SteppedLeader(flow)) {
            SourcePollingChannelAdapter poller = leader.bean(SourcePollingChannelAdapter.class);
            hold.awaitBlocked();
            leader.begin(Stop.SHUTDOWN);
            leader.assertWaitsFor(UNDER_THE_DRAIN_TIMEOUT);
            assertThat(poller.isRunning()).isTrue();

            hold.open();

            leader.awaitStopped();
            assertThat(handled).hasSize(5).hasSize(markedRows());
        }
    }

    @Test
    void aShutdownInterruptsAMessageThatHangsAndRollsItsRowsBack() {
        PollerSpec transactional = Flows.settingAside(unlimited(), database, failed::add);
        try (SteppedLeader leader = Flows.lead(table(() -> {}), transactional, rows -> hold.passInterruptibly())) {
            hold.awaitBlocked();
            leader.begin(Stop.SHUTDOWN);

            Duration waited = leader.advanceUntilStopped(Duration.ofMinutes(1));

            assertThat(waited).isGreaterThanOrEqualTo(SteppedLeader.DRAIN_TIMEOUT);
            assertThat(markedRows()).isZero();
            assertThat(failed).isEmpty();
        }
    }

    @Test
    void theSchedulerStillAcceptsTheTasksOfTheLastMessage() {
        CompletableFuture<TaskScheduler> scheduler = new CompletableFuture<>();
        Consumer<Object> handler = item -> {
            hold.pass();
            Future<?> unused = scheduler.join().schedule(() -> {}, Instant.EPOCH);
            handled.add(item);
        };
        try (SteppedLeader leader = Flows.lead(backlog(() -> {}), unlimited(), handler)) {
            scheduler.complete(leader.bean("taskScheduler", TaskScheduler.class));
            hold.awaitBlocked();
            leader.begin(Stop.SHUTDOWN);
            leader.assertWaitsFor(Duration.ofMinutes(1));

            hold.open();

            leader.awaitStopped();
            assertThat(handled).containsExactly(1);
        }
    }

    @Test
    void aPollerWorksInALaterTermIfTheApplicationStartsItFirst() {
        Consumer<GenericApplicationContext> starting =
                context -> context.addApplicationListener(ApplicationListener.forPayload(event -> {
                    if (event instanceof LeadershipAcquired acquired && acquired.epoch() > 1) {
                        context.getBean(StandardIntegrationFlow.class).start();
                    }
                }));
        try (SteppedLeader leader =
                new SteppedLeader(Flows.polling(backlog(() -> {}), Pollers.fixedDelay(5), handled::add)
                        .andThen(starting))) {
            leader.begin(Stop.STEP_DOWN);
            leader.awaitStopped();
            int before = handled.size();

            leader.clock().advance(Duration.ofDays(1));

            leader.clock().advanceUntil(() -> handled.size() > before);
        }
    }

    @Test
    void aPollTakesNoFurtherItemAfterAFreeze() {
        try (SteppedLeader leader = Flows.lead(backlog(() -> {}), unlimited(), item -> hold.pass())) {
            hold.awaitBlocked();
            leader.clock().skip(Duration.ofHours(2));
            leader.bean(LeaderLifecycle.class).lease().rest(Duration.ofDays(1));

            hold.open();

            leader.advanceUntilStopped(Duration.ofSeconds(1));
            assertThat(taken).hasValue(1);
        }
    }

    @ParameterizedTest
    @EnumSource
    void theRowsOfASlowQueryAreHandledAndNoFurtherOnesAreMarked(Stop stop, CapturedOutput log) {
        try (SteppedLeader leader = Flows.lead(table(hold::pass), unlimited(), this::addRows)) {
            hold.awaitBlocked();
            leader.begin(stop);
            leader.assertWaitsFor(UNDER_THE_DRAIN_TIMEOUT);

            hold.open();

            leader.awaitStopped();
            assertThat(handled).hasSize(5).hasSize(markedRows());
            assertThat(log).doesNotContain(CUT_OFF);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aSlowCommitIsAwaitedEvenAfterAMessageThatOutlastsTheDrainTimeout(Stop stop) {
        Hold commit = new Hold(1);
        Consumer<Object> handler = rows -> {
            hold.pass();
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    commit.pass();
                }
            });
        };
        PollerSpec poller = unlimited().transactional(new DataSourceTransactionManager(database));
        try (SteppedLeader leader = Flows.lead(table(() -> {}), poller, handler);
                commit) {
            hold.awaitBlocked();
            leader.begin(stop);
            leader.assertWaitsFor(SteppedLeader.DRAIN_TIMEOUT.multipliedBy(2));
            hold.open();
            commit.awaitBlocked();
            leader.assertWaitsFor(Duration.ofMinutes(1));

            commit.open();

            leader.awaitStopped();
            assertThat(markedRows()).isEqualTo(5);
        }
    }

    @Test
    void aQueryThatHangsIsCutOffWithAWarning(CapturedOutput log) {
        try (SteppedLeader leader = Flows.lead(table(hold::passInterruptibly), unlimited(), this::addRows)) {
            hold.awaitBlocked();
            leader.begin(Stop.STEP_DOWN);

            Duration waited = leader.advanceUntilStopped(Duration.ofMinutes(1));

            assertThat(waited).isGreaterThanOrEqualTo(SteppedLeader.DRAIN_TIMEOUT);
            assertThat(log).containsOnlyOnce(CUT_OFF);
        }
    }

    @ParameterizedTest
    @CsvSource({"STEP_DOWN, false", "PAUSE, false", "STEP_DOWN, true"})
    void theLastItemOfASupplierIsHandledHoweverLongThatTakes(Stop stop, boolean withExecutor) {
        Hold handler = new Hold(1);
        Consumer<Object> slowHandler = item -> {
            handler.passInterruptibly();
            handled.add(item);
        };
        try (SteppedLeader leader = new SteppedLeader(
                        withExecutor
                                ? Flows.inExecutor(backlog(hold::pass), unlimited(), slowHandler)
                                : Flows.polling(backlog(hold::pass), unlimited(), slowHandler));
                handler) {
            hold.awaitBlocked();
            leader.begin(stop);
            leader.assertWaitsFor(UNDER_A_SECOND);
            hold.open();
            handler.awaitBlocked();
            leader.assertWaitsFor(Duration.ofMinutes(1));

            handler.open();

            leader.awaitStopped();
            assertThat(handled).containsExactly(1).hasSize(taken.get());
        }
    }

    @Test
    void aHandlerThatFailsByItselfDuringAStepDownIsNotReportedAsCutOff(CapturedOutput log) {
        try (SteppedLeader leader = Flows.lead(table(() -> {}), unlimited(), this::failAfterHold)) {
            hold.awaitBlocked();
            leader.begin(Stop.STEP_DOWN);

            hold.open();

            leader.awaitStopped();
            assertThat(log).doesNotContain(CUT_OFF);
        }
    }

    @Test
    void aPollThatWaitsInAnExecutorUntilAfterAPauseTakesNothing() throws InterruptedException {
        BlockingQueue<Runnable> queued = new LinkedBlockingQueue<>();
        try (SteppedLeader leader =
                Flows.lead(backlog(() -> {}), Pollers.fixedDelay(5).taskExecutor(queued::add), handled::add)) {
            queued.take().run();
            Runnable late = queued.take();
            leader.begin(Stop.PAUSE);
            leader.awaitStopped();

            late.run();

            assertThat(taken).hasValue(1);
        }
    }

    @Test
    void aPollThatIsDueAfterAFreezeTakesNothing() throws InterruptedException {
        BlockingQueue<Runnable> queued = new LinkedBlockingQueue<>();
        try (SteppedLeader leader =
                Flows.lead(backlog(() -> {}), Pollers.fixedDelay(5).taskExecutor(queued::add), handled::add)) {
            Runnable due = queued.take();
            leader.clock().skip(Duration.ofHours(2));

            due.run();

            assertThat(taken).hasValue(0);
        }
    }

    @Test
    void aPollerWorksAgainAfterAPause() {
        try (SteppedLeader leader = Flows.lead(backlog(() -> {}), Pollers.fixedDelay(5), handled::add)) {
            leader.begin(Stop.PAUSE);
            leader.awaitStopped();
            int before = handled.size();

            leader.bean(LeaderLifecycle.class).resume("orders");

            await().until(() -> handled.size() > before);
        }
    }

    @ParameterizedTest
    @EnumSource
    void aSourceThatBlocksGetsOnlyASecond(Stop stop, CapturedOutput log) {
        try (SteppedLeader leader = Flows.lead(backlog(hold::passInterruptibly), unlimited(), handled::add)) {
            hold.awaitBlocked();
            leader.begin(stop);

            // The test times out before these steps add up to the drain timeout.
            leader.advanceUntilStopped(Duration.ofMillis(50));

            leader.awaitStopped();
            assertThat(log).doesNotContain(CUT_OFF);
        }
    }

    @Test
    void theMessageOfOnePollGivesOtherBlockedPollsNoMoreTime() throws InterruptedException {
        BlockingQueue<Runnable> queued = new LinkedBlockingQueue<>();
        Hold blocked = new Hold(1);
        MessageSource<Integer> source = backlog(() -> (taken.get() == 1 ? blocked : hold).pass());
        try (SteppedLeader leader = Flows.lead(source, Pollers.fixedDelay(5).taskExecutor(queued::add), handled::add);
                blocked) {
            Workers.SHARED.execute(queued.take());
            blocked.awaitBlocked();
            CompletableFuture<Void> second = CompletableFuture.runAsync(queued.take(), Workers.SHARED);
            hold.awaitBlocked();
            leader.begin(Stop.STEP_DOWN);
            leader.assertWaitsFor(UNDER_A_SECOND);
            hold.open();
            second.join();

            leader.clock().advance(UNDER_A_SECOND);

            leader.awaitStopped();
            assertThat(handled).containsExactly(2);
        }
    }

    @Test
    void anEndlessBacklogDoesNotDelayTheRelease() {
        AtomicInteger finished = new AtomicInteger();
        try (SteppedLeader leader = Flows.lead(backlog(() -> {}), unlimited(), item -> finished.incrementAndGet())) {
            await().until(() -> finished.get() > 0);

            leader.begin(Stop.STEP_DOWN);

            leader.awaitStopped();
            assertThat(finished).hasValue(taken.get());
        }
    }

    @Test
    void theReceiveOfABrokerIsNotAwaited() {
        var source = new AmqpMessageSource(mock(ConnectionFactory.class), "orders") {
            @Override
            protected @Nullable AbstractIntegrationMessageBuilder<Object> doReceive() {
                hold.passInterruptibly();
                return null;
            }
        };
        try (SteppedLeader leader = Flows.lead(source, unlimited(), handled::add)) {
            hold.awaitBlocked();

            leader.begin(Stop.STEP_DOWN);

            leader.awaitStopped();
            assertThat(leader.bean(SourcePollingChannelAdapter.class).isRunning())
                    .isFalse();
        }
    }

    @Test
    void inAnOutageOfTheStoreNoQueryIsAwaited(CapturedOutput log) {
        try (SteppedLeader leader = Flows.lead(table(hold::passInterruptibly), unlimited(), this::addRows)) {
            hold.awaitBlocked();

            leader.loseStore();

            leader.awaitStopped();
            assertThat(markedRows()).isZero();
            assertThat(log).contains(CUT_OFF);
        }
    }
}
