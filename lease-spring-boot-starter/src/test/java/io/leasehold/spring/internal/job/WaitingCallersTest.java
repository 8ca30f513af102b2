package io.leasehold.spring.internal.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.Lease;
import io.leasehold.TestClock;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.container.ManagedLease;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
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
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jms.connection.JmsResourceHolder;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** A call that finds its job running keeps neither a connection nor a lock from the rest of the application. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class WaitingCallersTest {

    private final JobCluster cluster = new JobCluster();
    private final JobCluster.Instance leader =
            cluster.lead("01 01:30", OverlapTest.Cron.class, Service.class, OtherJob.class);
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
    }

    static class OtherJob implements Runnable {
        static final ThreadLocal<Runnable> BODY = new ThreadLocal<>();

        @Override
        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional
        public void run() {
            BODY.get().run();
        }
    }

    private void asJob(Runnable body) {
        OtherJob.BODY.set(body);
        leader.context().getBean(OtherJob.class).run();
    }

    @BeforeAll
    void createRow() {
        cluster.jdbc().execute("create table stock as select 0 as amount");
    }

    @BeforeEach
    void beginRun() {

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
        awaitNoCall();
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
        threads.setVirtualThreads(true);
        return threads.submit(Executors.callable(call, true));
    }

    private void awaitNoCall() {
        await().until(() -> !ManagedLease.ACCESSOR
                .get(leader.lifecycle())
                .group()
                .admission()
                .hasCalls());
    }

    @ParameterizedTest
    @EnumSource
    void moreRequestsThanThePoolHasConnectionsReturnAtOnceAndShareTheirRuns(Scope scope) throws Exception {
        Runnable request = switch (scope) {
            case TRANSACTION -> () -> service.write(job);
            case READ_ONLY -> () -> service.read(job);
            case AFTER_COMMIT -> () -> service.write(() -> leader.context().publishEvent(job));
            case SUSPENDED -> () -> service.write(() -> service.suspend(job));
        };

        for (Future<Boolean> call :
                Stream.generate(() -> start(request)).limit(12).toList()) {
            call.get();
        }
        assertThat(cluster.attempts()).hasSize(1);
        proceed.complete(true);
        awaitNoCall();

        // One run was waiting for its turn, and may have been taken up before the last request.
        assertThat(cluster.attempts().size()).isBetween(2, 3);
    }

    @Test
    void aRollbackWithdrawsTheRequest() {
        assertThatThrownBy(() -> service.write(() -> {
                    job.run();
                    throw new IllegalArgumentException();
                }))
                .isInstanceOf(IllegalArgumentException.class);
        proceed.complete(true);
        awaitNoCall();

        assertThat(cluster.attempts()).hasSize(1);
    }

    @Test
    void aCallAfterTheCommitRunsOnAnotherThreadEvenIfTheJobIsFree() throws Exception {
        endRun();
        CompletableFuture<Thread> runner = new CompletableFuture<>();
        cluster.inEachRun(() -> runner.complete(Thread.currentThread()));

        service.write(() -> leader.context().publishEvent(job));

        assertThat(runner.get()).isNotSameAs(Thread.currentThread());
    }

    @Test
    void aDeferredRunThatFailsIsLoggedAndTheNextOneRuns(CapturedOutput log) throws Exception {
        endRun();
        cluster.inEachRun(() -> {
            throw new IOException();
        });

        for (int call = 0; call < 2; call++) {
            service.write(() -> leader.context().publishEvent(job));
            awaitNoCall();
        }

        assertThat(cluster.attempts()).hasSize(3);
        assertThat(log).contains("a deferred run of the job");
    }

    @Test
    void aRequestWithALockThatTheJobNeedsCommitsAndSoDoesTheJob() throws Exception {
        cluster.jdbc().update("update stock set amount = 0");

        service.write(() -> {
            updateRow();
            proceed.complete(true);
            job.run();
        });
        awaitNoCall();
        assertThat(cluster.jdbc().queryForObject("select amount from stock", Integer.class))
                .isEqualTo(3);
    }

    @Test
    void aDeferredCallDoesNotBlockTheJobUntilItsTransactionEnds() {
        service.write(() -> {
            job.run();
            proceed.complete(true);
            await().until(start(job)::isDone);
            assertThat(cluster.attempts()).hasSize(2);
        });
        awaitNoCall();

        assertThat(cluster.attempts()).hasSize(3);
    }

    @Test
    void aHandOverWaitsForTheRunThatATransactionIsAboutToRequest() throws Exception {
        try (JobCluster other = new JobCluster()) {
            other.stopLeaseClocks();
            JobCluster.Instance stopping = other.lead("01 01:30", OverlapTest.Cron.class, Service.class);
            Runnable busy = stopping.context().getBean("job", Runnable.class);
            Lease term = stopping.lease().current().orElseThrow();
            other.inEachRun(() -> await().until(term::isSurrendering));
            Future<Boolean> first = start(busy);
            await().until(() -> other.attempts().size() == 1);

            stopping.context().getBean(Service.class).write(() -> {
                busy.run();
                stopping.lease().rest(Duration.ofDays(1));
                await().until(first::isDone);
            });
            stopping.rest();

            assertThat(other.runs()).hasSize(2);
        }
    }

    /** The calling job may need the rows of the other. */
    @Test
    void aJobWaitsInItsTransactionAndFailsAtItsLimit() throws Exception {
        Future<Boolean> tooLong = start(() -> asJob(job));
        clock.advanceUntil(Duration.ofSeconds(10), tooLong::isDone);
        assertThatThrownBy(tooLong::get).cause().hasMessageContaining("Cron.run is still running");

        FutureTask<Boolean> call = new FutureTask<>(
                () -> asJob(() -> {
                    job.run();
                    assertThat(cluster.attempts()).hasSize(2);
                }),
                true);
        Thread thread = new Thread(call);
        thread.start();
        await().until(() -> LockSupport.getBlocker(thread) instanceof CompletableFuture.AsynchronousCompletionTask);
        proceed.complete(true);

        call.get();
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
