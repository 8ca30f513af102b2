package io.leasehold.spring.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.clearInvocations;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.spy;
import static org.mockito.Mockito.verify;

import io.leasehold.internal.Workers;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.job.WaitingCall;
import io.leasehold.spring.internal.transaction.EarlyRollback;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** The leader's work calls a running job from a transaction, whose snapshot would hide that run's rows from the job. */
@NullMarked
@ParameterizedClass
@EnumSource(
        names = {"MARIADB", "MYSQL"},
        value = Database.class)
class OldSnapshotTest {
    private final JobCluster cluster = new JobCluster();
    private final CompletableFuture<Boolean> endOfRun = new CompletableFuture<>();
    private final Semaphore billed = new Semaphore(0);
    private final ApplicationContext context;
    private final JdbcTemplate jdbc;
    private final TransactionTemplate transaction;
    private final Jobs jobs;
    private Consumer<Runnable> caller;

    static class Jobs {
        private volatile Runnable body = () -> {};
        private volatile Runnable callingBody = () -> {};

        public void setCallingBody(Runnable next) {
            callingBody = next;
        }

        public void setBody(Runnable next) {
            body = next;
        }

        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional
        public void joining() {
            body.run();
        }

        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void separate() {
            body.run();
        }

        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        public void calling() {
            callingBody.run();
        }

        /** Runs on the caller's thread here, because the test doesn't enable {@code @Async}. */
        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        @Async
        public void callingAsynchronously() {
            callingBody.run();
        }

        @LeaderOnly
        public void onLeader(Runnable work) {
            work.run();
        }
    }

    OldSnapshotTest(Database database) throws SQLException {
        cluster.set("spring.datasource.url=" + database.create());
        cluster.stopLeaseClocks();
        context = cluster.lead("01 00:00", Jobs.class).context();
        transaction = new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
        jdbc = new JdbcTemplate(context.getBean(DataSource.class));
        jdbc.execute("create table orders (id int primary key, billed boolean default false)");
        jdbc.execute("create table invoices (id int)");
        jdbc.update("insert into orders (id) values (1), (2), (3), (4), (5)");
        jobs = context.getBean(Jobs.class);
        jobs.setBody(this::bill);
        caller = work -> {
            jobs.setCallingBody(work);
            jobs.calling();
        };
    }

    @AfterEach
    void close() {
        endOfRun.complete(true);
        cluster.close();
    }

    @Test
    void aCallerThatHasReadATableFails() throws Exception {
        Future<Boolean> call = callDuringRun(jobs::joining, this::invoices, () -> {});

        assertThat(invoices()).isEqualTo(5);
        assertThatThrownBy(call::get).hasMessageContaining("is still running");
    }

    /** A failed message would find the job busy with another message at each retry, until its container dropped it. */
    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aCallerThatIsNoJobWaitsWithAWarning(CapturedOutput log) throws Exception {
        caller = jobs::onLeader;

        assertServed(callDuringRun(jobs::joining, () -> jdbc.update("insert into orders values (6, true)"), () -> {}));

        assertThat(log).contains("can repeat the work");
    }

    @Test
    void anAsynchronousJobWaits() throws Exception {
        caller = work -> {
            jobs.setCallingBody(work);
            jobs.callingAsynchronously();
        };

        assertServed(callDuringRun(jobs::joining, () -> jdbc.update("insert into orders values (6, true)"), () -> {}));
    }

    @Test
    void aCallerThatHasUsedNoTableWaits() throws Exception {
        assertServed(callDuringRun(jobs::joining, () -> {}, () -> {}));
    }

    @Test
    void aCallerOnAnotherPoolThatHasUsedNoTableWaits() throws Exception {
        DataSource other = new DelegatingDataSource(context.getBean(DataSource.class));
        context.getBean(DataSourceTransactionManager.class).setDataSource(other);
        jdbc.setDataSource(other);

        assertServed(callDuringRun(jobs::joining, () -> {}, () -> {}));
    }

    @Test
    void aCallerAtReadCommittedWaits() throws Exception {
        transaction.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);

        assertServed(callDuringRun(jobs::joining, this::invoices, () -> {}));
    }

    @Test
    void theCallerOfAJobWithItsOwnTransactionWaits() throws Exception {
        assertServed(callDuringRun(jobs::separate, this::invoices, () -> {}));
    }

    @Test
    void aReadOnlyTransactionStaysReadOnly() throws Exception {
        transaction.setReadOnly(true);

        assertServed(callDuringRun(
                jobs::joining,
                () -> jdbc.execute("set transaction read only"),
                () -> assertThatThrownBy(() -> jdbc.update("delete from invoices"))
                        .hasMessageFindingMatch("(?i)read.only")));
    }

    /** The job may still select the database of such a connection. */
    @Test
    void aLazyConnectionIsNotOpened() throws Exception {
        DataSource pool = spy(new DelegatingDataSource(context.getBean(DataSource.class)));
        LazyConnectionDataSourceProxy lazy = new LazyConnectionDataSourceProxy(pool);
        lazy.checkDefaultConnectionProperties();
        clearInvocations(pool);
        transaction.setTransactionManager(new DataSourceTransactionManager(lazy));

        assertServed(callDuringRun(jobs::joining, () -> {}, () -> {}));
        verify(pool, never()).getConnection();
    }

    private void assertServed(Future<Boolean> call) throws Exception {
        call.get();
        assertThat(billed.availablePermits()).as("runs").isEqualTo(2);
        assertThat(invoices()).isEqualTo(5);
    }

    private void bill() {
        for (Integer id : jdbc.queryForList("select id from orders where not billed", Integer.class)) {
            jdbc.update("insert into invoices values (?)", id);
            jdbc.update("update orders set billed = true where id = ?", id);
        }
        billed.release();
        endOfRun.join();
    }

    private int invoices() {
        return jdbc.queryForList("select id from invoices").size();
    }

    /** Ends the first run after the call's first second. Returns when both have ended. */
    private Future<Boolean> callDuringRun(Runnable job, Runnable before, Runnable after) throws Exception {
        Future<Void> run = CompletableFuture.runAsync(job, Workers.SHARED);
        await().until(() -> billed.availablePermits() == 1);
        Future<Boolean> call = WaitingCall.afterFirstSecond(
                context,
                () -> caller.accept(() -> transaction.executeWithoutResult(status -> {
                    // As in a scheduled run.
                    EarlyRollback.detectIn(status);
                    before.run();
                    job.run();
                    after.run();
                })));
        endOfRun.complete(true);
        run.get();
        await().until(call::isDone);
        return call;
    }
}
