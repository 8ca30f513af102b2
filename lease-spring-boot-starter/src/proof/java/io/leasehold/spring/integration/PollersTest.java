package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.mockito.Mockito.mock;

import io.leasehold.internal.Workers;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.support.Hold;
import io.leasehold.spring.support.SteppedLeader;
import io.leasehold.spring.support.SteppedLeader.Stop;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.integration.amqp.inbound.AmqpMessageSource;
import org.springframework.integration.core.MessageSource;
import org.springframework.integration.dsl.PollerSpec;
import org.springframework.integration.dsl.Pollers;
import org.springframework.integration.endpoint.SourcePollingChannelAdapter;
import org.springframework.integration.file.filters.ChainFileListFilter;
import org.springframework.integration.file.filters.FileSystemPersistentAcceptOnceFileListFilter;
import org.springframework.integration.file.inbound.FileReadingMessageSource;
import org.springframework.integration.jdbc.inbound.JdbcPollingChannelAdapter;
import org.springframework.integration.jdbc.metadata.JdbcMetadataStore;
import org.springframework.integration.metadata.SimpleMetadataStore;
import org.springframework.integration.support.AbstractIntegrationMessageBuilder;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.messaging.support.GenericMessage;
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
    private final AtomicInteger taken = new AtomicInteger();

    @AutoClose
    private final Hold hold = new Hold(1);

    @AutoClose("shutdown")
    private final EmbeddedDatabase database = new EmbeddedDatabaseBuilder()
            .generateUniqueName(true)
            .setType(EmbeddedDatabaseType.H2)
            .addScript("org/springframework/integration/jdbc/schema-h2.sql")
            .build();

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

    private FileReadingMessageSource directory(Path path) throws IOException {
        for (int number = 0; number < 60; number++) {
            Files.createFile(path.resolve("order-" + number));
        }
        var source = new FileReadingMessageSource();
        source.setDirectory(path.toFile());
        source.setFilter(new FileSystemPersistentAcceptOnceFileListFilter(sharedStore(), ""));
        return source;
    }

    private JdbcMetadataStore sharedStore() {
        var store = new JdbcMetadataStore(database);
        store.afterPropertiesSet();
        return store;
    }

    /** Lets the blocked handler continue only after the closing context has stopped the poller. */
    private void shutDownAndOpenHold(SteppedLeader leader) {
        SourcePollingChannelAdapter poller = leader.bean(SourcePollingChannelAdapter.class);
        leader.begin(Stop.SHUTDOWN);
        await().until(() -> !poller.isRunning());
        hold.open();
        leader.awaitStopped();
    }

    private void handleAfterHold(Object item) {
        hold.pass();
        handled.add(item);
    }

    private void failAfterHold(Object item) {
        hold.pass();
        throw new IllegalArgumentException("The order is malformed");
    }

    /** Delays the phase in which the context stops the pollers, as a web server's graceful shutdown does. */
    private record SlowStop(Hold hold) implements SmartLifecycle {
        @Override
        public void start() {}

        @Override
        public void stop() {
            hold.pass();
        }

        @Override
        public boolean isRunning() {
            return true;
        }
    }

    /** Begins a shutdown during the first receive, and lets that receive end before or after Spring's interrupt. */
    private void shutDownDuringReceive(MessageSource<?> source, PollerSpec spec, boolean interrupted) {
        Hold earlierPhase = new Hold(1);
        Consumer<GenericApplicationContext> beans = Flows.polling(source, spec, handled::add)
                .andThen(context -> context.registerBean(SlowStop.class, () -> new SlowStop(earlierPhase)));
        try (SteppedLeader leader = new SteppedLeader(beans);
                earlierPhase) {
            SourcePollingChannelAdapter poller = leader.bean(SourcePollingChannelAdapter.class);
            hold.awaitBlocked();
            leader.begin(Stop.SHUTDOWN);
            (interrupted ? earlierPhase : hold).open();
            await().until(() -> !poller.isRunning());
            hold.open();
            earlierPhase.open();
            leader.awaitStopped();
        }
    }

    /** Its handler could publish the rows and then fail, because the context is closing. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aShutdownRollsBackTheRowsOfATransactionalQueryUnhandled(boolean interrupted, CapturedOutput log) {
        PollerSpec transactional = unlimited().transactional(new DataSourceTransactionManager(database));

        shutDownDuringReceive(table(hold::pass), transactional, interrupted);

        assertThat(handled).isEmpty();
        assertThat(markedRows()).isZero();
        assertThat(log).doesNotContain(CUT_OFF);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aShutdownHandlesTheRowsThatAreMarkedForGood(boolean interrupted, CapturedOutput log) {
        shutDownDuringReceive(table(hold::pass), unlimited(), interrupted);

        assertThat(markedRows()).isPositive().isEqualTo(5 * handled.size());
        assertThat(log).doesNotContain(CUT_OFF);
    }

    @Test
    void aShutdownLeavesTheRowsOfAQueryWithoutAnUpdate() {
        var source = new JdbcPollingChannelAdapter(database, "select 1");
        source.setRowMapper((row, number) -> {
            hold.pass();
            return number;
        });

        shutDownDuringReceive(source, unlimited(), true);

        assertThat(handled).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aShutdownRefusesTheLateItemOfASupplierWithAWarning(boolean interrupted, CapturedOutput log) {
        shutDownDuringReceive(backlog(hold::pass), unlimited(), interrupted);

        assertThat(handled).isEmpty();
        assertThat(log).containsOnlyOnce(CUT_OFF);
    }

    @ParameterizedTest
    @CsvSource({"shared, 60", "local, 0", "none, 0"})
    void aShutdownHandlesQueuedFilesOnlyIfASharedFilterHasAcceptedThem(String store, int count, @TempDir Path path)
            throws IOException {
        ChainFileListFilter<File> filters = new ChainFileListFilter<>();
        filters.addFilter(files -> {
            hold.pass();
            return List.of(files);
        });
        if (!store.equals("none")) {
            filters.addFilter(new FileSystemPersistentAcceptOnceFileListFilter(
                    store.equals("shared") ? sharedStore() : new SimpleMetadataStore(), ""));
        }
        FileReadingMessageSource source = directory(path);
        source.setFilter(filters);

        shutDownDuringReceive(source, unlimited(), false);

        assertThat(handled).hasSize(count);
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

    @ParameterizedTest
    @EnumSource
    void aPollHandlesAllFilesThatASharedFilterHasAccepted(Stop stop, @TempDir Path path, CapturedOutput log)
            throws IOException {
        try (SteppedLeader leader = Flows.lead(directory(path), unlimited(), this::handleAfterHold)) {
            hold.awaitBlocked();
            leader.begin(stop);
            leader.assertWaitsFor(UNDER_THE_DRAIN_TIMEOUT);

            hold.open();

            leader.awaitStopped();
            assertThat(handled).hasSize(60).doesNotHaveDuplicates();
            assertThat(log).doesNotContain(CUT_OFF);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aShutdownFinishesTheAcceptedFilesWithoutAnInterruptAndAcceptsNoOthers(boolean withExecutor, @TempDir Path path)
            throws IOException {
        assumeFalse(SpringBootVersion.getVersion().startsWith("3."), "Spring Integration 6 continues the poll itself");
        Consumer<Object> handler = file -> {
            boolean isInterrupted = Thread.currentThread().isInterrupted();
            hold.pass();
            handled.add(isInterrupted ? "interrupted" : file);
        };
        PollerSpec spec = unlimited();
        try (SteppedLeader leader = withExecutor
                ? new SteppedLeader(Flows.inExecutor(directory(path), spec, handler))
                : Flows.lead(directory(path), spec, handler)) {
            hold.awaitBlocked();
            Files.createFile(path.resolve("late"));

            shutDownAndOpenHold(leader);

            assertThat(handled).hasSize(60);
            assertThat(sharedStore().get(path.resolve("late").toString())).isNull();
            assertThat(sharedStore().get(path.resolve("order-0").toString())).isNotNull();
            assertThat(handled).doesNotContain("interrupted");
        }
    }

    /** Further messages could fail in the closing context, or block in a full channel. */
    @Test
    void aShutdownDoesNotExtendAPollBeyondItsLimit(@TempDir Path path) throws IOException {
        try (SteppedLeader leader =
                Flows.lead(directory(path), Pollers.fixedDelay(5).maxMessagesPerPoll(1), this::handleAfterHold)) {
            hold.awaitBlocked();

            shutDownAndOpenHold(leader);

            assertThat(handled).hasSize(1);
        }
    }

    @Test
    void aPollOfQueuedFilesIsCutOffAtTheDrainTimeoutWithAWarning(@TempDir Path path, CapturedOutput log)
            throws IOException {
        try (SteppedLeader leader = Flows.lead(directory(path), unlimited(), this::handleAfterHold)) {
            SourcePollingChannelAdapter poller = leader.bean(SourcePollingChannelAdapter.class);
            hold.awaitBlocked();
            leader.begin(Stop.STEP_DOWN);
            leader.clock().advanceUntil(() -> poller.getMaxMessagesPerPoll() == 0);

            hold.open();

            leader.awaitStopped();
            assertThat(handled).hasSize(1);
            assertThat(log).containsOnlyOnce(CUT_OFF);
            assertThat(poller.getMaxMessagesPerPoll()).isEqualTo(-1);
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
    void aPollThatFailsBecauseSpringInterruptsItIsReported(@TempDir Path path, CapturedOutput log) throws IOException {
        try (SteppedLeader leader = Flows.lead(directory(path), unlimited(), file -> hold.passInterruptibly())) {
            hold.awaitBlocked();

            leader.begin(Stop.SHUTDOWN);

            leader.awaitStopped();
            assertThat(log).containsOnlyOnce(CUT_OFF).contains("step down before the next one");
        }
    }

    @Test
    void aReceiveThatSpringInterruptsIsReported(CapturedOutput log) {
        try (SteppedLeader leader = Flows.lead(table(hold::passInterruptibly), unlimited(), this::addRows)) {
            hold.awaitBlocked();

            leader.begin(Stop.SHUTDOWN);

            leader.awaitStopped();
            assertThat(log).containsOnlyOnce(CUT_OFF);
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
    void aFailureThatStrandsQueuedFilesIsReported(@TempDir Path path, CapturedOutput log) throws IOException {
        try (SteppedLeader leader = Flows.lead(directory(path), unlimited(), this::failAfterHold)) {
            hold.awaitBlocked();
            leader.begin(Stop.STEP_DOWN);
            leader.assertWaitsFor(UNDER_A_SECOND);

            hold.open();

            leader.awaitStopped();
            assertThat(log).containsOnlyOnce(CUT_OFF);
        }
    }

    /** Spring Boot uses this scheduler for virtual threads. */
    @Test
    void aPollThatItsSchedulerDoesNotInterruptIsNotReported(CapturedOutput log) {
        Consumer<GenericApplicationContext> scheduler =
                context -> context.registerBean("taskScheduler", SimpleAsyncTaskScheduler.class);
        PollerSpec once = Pollers.fixedDelay(Duration.ofDays(1));
        try (SteppedLeader leader = new SteppedLeader(
                scheduler.andThen(Flows.polling(table(hold::passInterruptibly), once, this::addRows)))) {
            hold.awaitBlocked();

            shutDownAndOpenHold(leader);

            assertThat(handled).hasSize(5).hasSize(markedRows());
            assertThat(log).doesNotContain(CUT_OFF);
        }
    }

    @Test
    void aShutdownDoesNotInterruptAPollInAnExecutor(@TempDir Path path, CapturedOutput log) throws IOException {
        Consumer<Object> handler = file -> {
            hold.passInterruptibly();
            handled.add(file);
        };
        try (SteppedLeader leader = new SteppedLeader(Flows.inExecutor(directory(path), unlimited(), handler))) {
            hold.awaitBlocked();

            shutDownAndOpenHold(leader);

            assertThat(handled).hasSize(60);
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
    void anEndlessDirectoryThatIsReadOneFileAtATimeDoesNotDelayTheRelease(@TempDir Path path, CapturedOutput log)
            throws IOException {
        Files.createFile(path.resolve("never deleted"));
        var source = new FileReadingMessageSource(1);
        source.setDirectory(path.toFile());
        try (SteppedLeader leader = Flows.lead(source, unlimited(), file -> taken.incrementAndGet())) {
            await().until(() -> taken.get() > 1);

            leader.begin(Stop.STEP_DOWN);

            leader.awaitStopped();
            assertThat(log).doesNotContain(CUT_OFF);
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

    @Test
    void inAnOutageOfTheStoreOnlyTheRunningFileIsHandled(@TempDir Path path, CapturedOutput log) throws IOException {
        try (SteppedLeader leader = Flows.lead(directory(path), unlimited(), this::handleAfterHold)) {
            SourcePollingChannelAdapter poller = leader.bean(SourcePollingChannelAdapter.class);
            hold.awaitBlocked();
            leader.loseStore();
            await().until(() -> poller.getMaxMessagesPerPoll() == 0);

            hold.open();

            leader.awaitStopped();
            assertThat(handled).singleElement().isInstanceOf(File.class);
            assertThat(log).contains(CUT_OFF);
        }
    }
}
