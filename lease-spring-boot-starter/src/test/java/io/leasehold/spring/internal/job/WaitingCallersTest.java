package io.leasehold.spring.internal.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.Lease;
import io.leasehold.TestClock;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jms.connection.JmsResourceHolder;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A call that finds its job running keeps neither a connection nor a lock from the rest of the application. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class WaitingCallersTest {

    private static final Duration SECOND = Duration.ofSeconds(1);

    private final JobCluster cluster = new JobCluster();
    private final JobCluster.Instance leader = cluster.lead("01 01:30", OverlapTest.Cron.class, Service.class);
    private final Runnable job = leader.context().getBean("job", Runnable.class);
    private final Service service = leader.context().getBean(Service.class);
    private final TestClock clock = leader.context().getBean(TestClock.class);
    private final HikariDataSource pool = leader.context().getBean(HikariDataSource.class);
    private CompletableFuture<Boolean> proceed = new CompletableFuture<>();
    private Future<Boolean> running = proceed;

    enum Scope {
        TRANSACTION,
        READ_ONLY,
        AFTER_COMMIT,
        SUSPENDED
    }

    static class Service {
        @Transactional
        public void write(Runnable work) {
            work.run();
        }

        @Transactional(readOnly = true)
        public void read(Runnable work) {
            work.run();
        }

        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        public void suspend(Runnable work) {
            work.run();
        }

        @TransactionalEventListener
        public void afterCommit(Runnable work) {
            work.run();
        }

        @LeaderOnly
        public void onLeader(Runnable work) {
            work.run();
        }
    }

    @BeforeAll
    void createRow() {
        cluster.jdbc().execute("create table stock as select 0 as amount");
    }

    @BeforeEach
    void beginRun() {
        pool.getHikariConfigMXBean().setMaximumPoolSize(10);
        CompletableFuture<Boolean> own = new CompletableFuture<>();
        proceed = own;
        cluster.attempts().clear();
        cluster.inEachRun(() -> {
            own.join();
            updateRow();
        });
        running = start(job);
        await().until(() -> cluster.attempts().size() == 1);
    }

    @AfterEach
    void endRun() throws Exception {
        proceed.complete(true);
        running.get();
    }

    @AfterAll
    void close() {
        cluster.close();
    }

    private void updateRow() {
        JdbcTemplate jdbc = new JdbcTemplate(pool);
        jdbc.execute("set lock_timeout 120000");
        jdbc.update("update stock set amount = amount + 1");
    }

    private static Future<Boolean> start(Runnable call) {
        SimpleAsyncTaskExecutor threads = new SimpleAsyncTaskExecutor();
        threads.setVirtualThreads(Runtime.version().feature() >= 21);
        return threads.submit(Executors.callable(call, true));
    }

    /** The clock also follows real time, so ten steps are enough on a slow machine too. */
    private void finish(Future<Boolean> call) throws Exception {
        AtomicInteger steps = new AtomicInteger();
        clock.advanceUntil(SECOND, () -> call.isDone() || steps.incrementAndGet() > 10);
        await().until(call::isDone);
        call.get();
    }

    private long skipped() {
        return leader.context().getBean(LeaderLifecycle.class).listeners().skippedCalls();
    }

    @ParameterizedTest
    @EnumSource
    void moreRequestsThanThePoolHasConnectionsAreSkipped(Scope scope) throws Exception {
        Runnable request = switch (scope) {
            case TRANSACTION -> () -> service.write(job);
            case READ_ONLY -> () -> service.read(job);
            case AFTER_COMMIT -> () -> service.write(() -> leader.context().publishEvent(job));
            case SUSPENDED -> () -> service.write(() -> service.suspend(job));
        };
        long before = skipped();

        for (Future<Boolean> call :
                Stream.generate(() -> start(request)).limit(12).toList()) {
            finish(call);
        }

        assertThat(skipped() - before).isEqualTo(12);
        assertThat(cluster.attempts()).hasSize(1);
    }

    @Test
    void aRequestWithALockThatTheJobNeedsCommitsAndSoDoesTheJob() throws Exception {
        cluster.jdbc().update("update stock set amount = 0");

        finish(start(() -> service.write(() -> {
            updateRow();
            proceed.complete(true);
            job.run();
        })));

        running.get();
        assertThat(cluster.jdbc().queryForObject("select amount from stock", Integer.class))
                .isEqualTo(2);
    }

    @Test
    void aSkippedCallDoesNotBlockTheJobUntilItsTransactionEnds() throws Exception {
        finish(start(() -> service.write(() -> {
            job.run();
            proceed.complete(true);
            await().until(start(job)::isDone);
        })));

        assertThat(cluster.attempts()).hasSize(2);
    }

    /** Each caller has a connection of the pool, and the job runs for 25 more seconds. */
    @ParameterizedTest
    @CsvSource({
        "false, 10, 1, 0",
        "false, 10, 12, 0",
        "true, 10, 1, 1",
        "true, 10, 3, 3",
        "true, 10, 12, 3",
        "true, 4, 3, 1"
    })
    void onlyAFewCallsOfTheLeadersOwnWorkKeepTheirConnection(boolean nested, int size, int callers, int served)
            throws Exception {
        pool.getHikariConfigMXBean().setMaximumPoolSize(size);
        Runnable call = nested ? () -> service.onLeader(() -> service.write(job)) : () -> service.write(job);
        List<Future<Boolean>> calls =
                Stream.generate(() -> start(call)).limit(callers).toList();
        clock.advanceUntil(
                SECOND.dividedBy(4), () -> calls.stream().filter(Future::isDone).count() >= callers - served);

        clock.advance(Duration.ofSeconds(25));
        assertThat(new JdbcTemplate(pool).queryForObject("select 1", Integer.class))
                .isOne();
        proceed.complete(true);

        await().until(() -> calls.stream().allMatch(Future::isDone));
        assertThat(cluster.attempts()).hasSize(1 + served);
        assertThat(calls.stream().filter(each -> catchThrowable(each::get) != null))
                .hasSize(nested ? callers - served : 0);
    }

    @Test
    void aWaitingCallOutsideAMessageStillRunsDuringAHandOver() throws Exception {
        try (JobCluster other = new JobCluster()) {
            other.stopLeaseClocks();
            JobCluster.Instance stopping = other.lead("01 01:30", OverlapTest.Cron.class, Service.class);
            Runnable busy = stopping.context().getBean("job", Runnable.class);
            Service caller = stopping.context().getBean(Service.class);
            Lease term = stopping.lease().current().orElseThrow();
            other.inEachRun(() -> await().until(term::isSurrendering));
            Future<Boolean> first = start(busy);
            await().until(() -> other.attempts().size() == 1);
            Future<Boolean> second =
                    WaitingCall.afterFirstSecond(stopping.context(), () -> caller.onLeader(() -> caller.write(busy)));

            stopping.rest();

            first.get();
            second.get();
            assertThat(other.runs()).hasSize(2);
        }
    }

    @Test
    void aNestedCallThrowsAtItsLimit() {
        Future<Boolean> call = start(() -> service.onLeader(() -> service.write(job)));

        clock.advanceUntil(Duration.ofSeconds(10), call::isDone);

        assertThatThrownBy(call::get)
                .cause()
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("Cron.run is still running");
    }

    @Test
    void aListenerThatHoldsOnlyItsBrokersSessionWaitsUntilItIsInterrupted(CapturedOutput log) {
        CompletableFuture<Boolean> interrupted = new CompletableFuture<>();
        Thread listener = new Thread(() -> {
            TransactionSynchronizationManager.bindResource("broker", new JmsResourceHolder());
            interrupted.complete(catchThrowable(job::run) != null && Thread.interrupted());
        });
        listener.start();
        clock.advanceUntil(
                Duration.ofSeconds(5),
                () -> interrupted.isDone() || log.getAll().contains("has waited a minute"));

        listener.interrupt();

        await().until(interrupted::isDone);
        assertThat(interrupted).isCompletedWithValue(true);
        assertThat(cluster.attempts()).hasSize(1);
    }
}
