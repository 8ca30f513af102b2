package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.Lease;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.CatchUpJobTest.InTransaction;
import io.leasehold.spring.internal.job.CatchUpJobTest.Nightly;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.Step;
import io.leasehold.spring.internal.job.JobCluster.Work;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateStoreException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.AsyncConfigurer;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAspectSupport;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The leader retries a run with {@code catchUp} that the store has failed, and no other run. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class StoreFailureTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    /** A pool would hand a broken connection out again, depending on the time. */
    @BeforeEach
    void useNoPool() {
        cluster.set("spring.datasource.type=" + SimpleDriverDataSource.class.getName());
    }

    /** Fails the next transaction at one point. */
    @SuppressWarnings("serial")
    static class Faults extends JdbcTransactionManager {
        private volatile String fault = "";

        Faults(DataSource database) {
            super(database);
        }

        private void failAt(String point, RuntimeException failure) {
            if (fault.equals(point)) {
                fault = "";
                throw failure;
            }
        }

        @Override
        protected void doBegin(Object transaction, TransactionDefinition definition) {
            failAt("begin", new CannotCreateTransactionException("No connection"));
            super.doBegin(transaction, definition);
        }

        @Override
        protected void doCommit(DefaultTransactionStatus status) {
            RuntimeException lost = translateException("JDBC commit", new SQLException("Connection reset", "08006"));
            failAt("commit", lost);
            super.doCommit(status);
            failAt("reply", lost);
        }
    }

    private void inFirstRun(Step step) {
        cluster.inEachRun(() -> {
            cluster.inEachRun(() -> {});
            step.run();
        });
    }

    private static JdbcTemplate jdbc(Instance instance) {
        return new JdbcTemplate(instance.context().getBean(DataSource.class));
    }

    /** Fails a statement of the job, on the connection of its transaction if it has one. */
    private void loseConnection(Instance leader) throws SQLException {
        DataSource database =
                new TransactionAwareDataSourceProxy(leader.context().getBean(DataSource.class));
        try (Connection connection = database.getConnection()) {
            JdbcTemplate session = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
            cluster.disconnect(session);
            session.execute("select 1");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"begin", "statement", "fence", "commit"})
    void aTransactionThatTheDatabaseHasFailedCommitsOnce(String point) {
        Instance leader = cluster.lead("01 01:00", InTransaction.class, Faults.class);
        leader.context().getBean(Faults.class).fault = point;
        inFirstRun(() -> {
            if (point.equals("statement") || point.equals("fence")) {
                cluster.disconnect(jdbc(leader));
            }
            if (point.equals("statement")) {
                jdbc(leader).execute("select 1");
            }
        });

        assertThat(leader.runUntil("01 02:00").job().nextRun()).isEqualTo(at("01 02:00:01"));
        leader.runUntil("02 01:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
        assertThat(leader.job().failures()).isOne();
        assertThat(leader.job().successes()).isOne();
        assertThat(leader.job().overdue()).isZero();
        assertThat(leader.lease().requireEpoch()).isOne();
    }

    @Test
    void aTransactionWhoseRecordTheStoreRefusesIsRetried() {
        Instance leader = cluster.lead("01 01:00", InTransaction.class);
        jdbc(leader).execute("alter table lease_state rename to away");
        leader.runUntil("01 02:00");
        jdbc(leader).execute("alter table away rename to lease_state");

        leader.runUntil("02 01:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @ParameterizedTest
    @CsvSource({"reply, false", "reply, true", "commit, true"})
    void noRetryFollowsATransactionThatMayHaveCommitted(String point, boolean otherStore, @TempDir Path directory) {
        if (otherStore) {
            cluster.set("lease.state.path=" + directory);
        }
        Instance leader = cluster.lead("01 01:00", InTransaction.class, Faults.class);
        leader.context().getBean(Faults.class).fault = point;

        leader.runUntil("02 01:00");

        assertThat(cluster.attempts()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void withoutATransactionARunIsRetriedAfterAFailedCheckpointOrALostConnection(boolean checkpoint) {
        Instance leader = cluster.lead("01 01:00", Nightly.class);
        inFirstRun(() -> {
            jdbc(leader).execute("alter table lease_state rename to away");
            if (!checkpoint) {
                loseConnection(leader);
            }
            leader.context().getBean(LeaderState.class).commit("position", "1");
        });
        leader.runUntil("01 02:00");
        jdbc(leader).execute("alter table away rename to lease_state");

        leader.runUntil("02 01:00");

        assertThat(cluster.attempts()).containsExactly(at("01 02:00"), at("01 02:00"));
        assertThat(leader.job().lastRunFailed()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(classes = {Nightly.class, InTransaction.class})
    void aConnectionThatFailsWhileTheStoreAnswersCausesNoRetry(Class<?> type, CapturedOutput log) {
        Instance leader = cluster.lead("01 01:00", type);
        cluster.inEachRun(() -> {
            throw new CannotCreateTransactionException("Another database", new SQLException("Refused", "08001"));
        });

        leader.runUntil("02 01:00");

        assertThat(cluster.attempts()).hasSize(1);
        assertThat(log).doesNotContain("retrying its run");
    }

    @Test
    void aRunThatHasReturnedIsNotRetriedIfOnlyItsRecordFails() {
        Instance leader = cluster.lead("01 01:00", Nightly.class);
        inFirstRun(() -> jdbc(leader).execute("alter table lease_state rename to away"));

        leader.runUntil("01 03:00");
        jdbc(leader).execute("alter table away rename to lease_state");

        assertThat(cluster.attempts()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"statement", "rollback", "callback"})
    void aFailureOfTheJobsOwnCodeIsNotRetried(String kind) {
        Instance leader = cluster.lead("01 01:00", InTransaction.class);
        inFirstRun(() -> {
            switch (kind) {
                case "statement" -> jdbc(leader).execute("select missing from runs");
                case "rollback" ->
                    TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
                default ->
                    TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void beforeCommit(boolean readOnly) {
                            throw new IllegalStateException("The entity is invalid");
                        }
                    });
            }
        });

        leader.runUntil("02 01:00");

        assertThat(cluster.attempts()).hasSize(1);
        assertThat(leader.job().lastRunFailed()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(classes = {Nightly.class, InTransaction.class})
    void aCheckpointThatIsTooLargeIsNotRetried(Class<?> type) {
        Instance leader = cluster.lead("01 01:00", type);
        Lease term = leader.lease().current().orElseThrow();
        String value = "x".repeat((int) ((TransactionalState) term.state()).sizeLimit());
        inFirstRun(() -> term.state().commit("position", value));

        leader.runUntil("02 01:00");

        assertThat(leader.scheduler().failures()).singleElement().isInstanceOf(StateStoreException.class);
        assertThat(cluster.attempts()).hasSize(1);
    }

    @Test
    void aJobWithoutCatchUpIsNotRetried() {
        Instance leader = cluster.lead("01 01:00", RegularJobTest.Nightly.class);
        inFirstRun(() -> loseConnection(leader));

        leader.runUntil("02 01:00");

        assertThat(cluster.attempts()).hasSize(1);
    }

    private List<Long> secondsOfAttempts(String until) {
        Instance leader = cluster.lead("01 01:59:59", InTransaction.class);
        List<Long> seconds = new ArrayList<>();
        cluster.inEachRun(() -> {
            seconds.add(
                    Duration.between(at("01 02:00"), leader.scheduler().clock().instant())
                            .toSeconds());
            loseConnection(leader);
        });
        assertThat(leader.runUntil(until).job().missed()).isOne();
        return seconds;
    }

    @Test
    void retriesBackOffAndEndWithAWarningAtTheCatchUpTime(CapturedOutput log) {
        cluster.set("late=20m");

        assertThat(secondsOfAttempts("02 01:00"))
                .containsExactly(0L, 1L, 3L, 7L, 15L, 31L, 63L, 127L, 255L, 511L, 811L, 1111L);
        assertThat(log).contains("has no completed run for 2030-06-01T02:00:00Z");
    }

    @Test
    void theNextScheduledTimeEndsTheRetries() {
        cluster.set("cron=*/10 * * * * *");

        assertThat(secondsOfAttempts("01 02:00:11")).containsExactly(0L, 1L, 3L, 7L, 10L, 11L);
    }

    @Test
    void aRetryThatIsPendingAtTheEndOfATermRunsOnceInTheNext() {
        Instance leader = cluster.lead("01 01:00", InTransaction.class);
        inFirstRun(() -> loseConnection(leader));

        leader.runUntil("01 02:00").rest().resume().runUntil("02 01:00");

        assertThat(cluster.attempts()).hasSize(2);
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    static class Asynchronous {
        private final Work work;

        Asynchronous(Work work) {
            this.work = work;
        }

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
        @Async
        public void run() throws Exception {
            work.run();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAsync
    static class Queued implements AsyncConfigurer {
        final Queue<Runnable> calls = new ConcurrentLinkedQueue<>();

        @Override
        public Executor getAsyncExecutor() {
            return calls::add;
        }
    }

    @Test
    void anAsynchronousRunIsRetriedAlthoughItsCallHasReturned() {
        Instance leader = cluster.lead("01 01:00", Asynchronous.class, Queued.class);
        Queue<Runnable> calls = leader.context().getBean(Queued.class).calls;
        inFirstRun(() -> loseConnection(leader));

        for (String time : List.of("01 02:00", "01 02:00:01", "02 02:00")) {
            leader.runUntil(time);
            calls.remove().run();
        }

        assertThat(calls).isEmpty();
        assertThat(cluster.runs()).containsExactly(at("01 02:00"), at("02 02:00"));
    }

    /** The starter's retry is due while {@code @Retryable} makes its own. */
    @Test
    void twoKindsOfRetryNeverRunOneTimeTwice() {
        Instance leader =
                cluster.lead("01 01:00", CatchUpJobTest.Retried.class, Queued.class, RunOutcomeTest.SpringsRetry.class);
        Queue<Runnable> calls = leader.context().getBean(Queued.class).calls;
        inFirstRun(() -> {
            inFirstRun(() -> {
                leader.runUntil("01 02:00:01");
                Thread other = new Thread(calls.remove());
                other.start();
                other.join();
            });
            loseConnection(leader);
        });

        leader.runUntil("01 02:00");
        calls.remove().run();

        assertThat(cluster.attempts()).hasSize(2);
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
        assertThat(leader.job().nextRun()).isEqualTo(at("02 02:00"));
    }
}
