package io.leasehold.spring.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.leasehold.internal.Workers;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderOnly.OnStandby;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** A closing job calls a relay from its transaction, and counts the relay's rows. */
@NullMarked
@ParameterizedClass
@EnumSource(
        names = {"POSTGRESQL", "MARIADB", "MYSQL"},
        value = Database.class)
class JobCallsJobTest {
    private static final int ROWS = 40;

    @AutoClose
    private final JobCluster cluster = new JobCluster();

    private final boolean hasSnapshots;
    private final Instance leader;
    private final JdbcTemplate jdbc;
    private final TransactionTemplate transaction;
    private final Relay relay;
    private final Closing closing;

    static class Relay {
        private final List<Integer> mails = new CopyOnWriteArrayList<>();
        private final JdbcTemplate jdbc;

        Relay(DataSource database) {
            this.jdbc = new JdbcTemplate(database);
        }

        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional
        public void run() {
            List<Integer> ids = jdbc.queryForList("select id from outbox", Integer.class);
            mails.addAll(ids);
            for (Integer id : ids) {
                jdbc.update("insert into sent values (?)", id);
                jdbc.update("delete from outbox where id = ?", id);
            }
        }

        public List<Integer> mails() {
            return mails;
        }
    }

    static class Closing {
        private volatile Runnable body = () -> {};

        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        public void run() {
            body.run();
        }

        public void setBody(Runnable next) {
            body = next;
        }

        /** Stands for a listener. */
        @LeaderOnly(onStandby = OnStandby.THROW)
        public void receive(Runnable work) {
            work.run();
        }
    }

    JobCallsJobTest(Database database) throws SQLException {
        hasSnapshots = database != Database.POSTGRESQL;
        cluster.set("spring.datasource.url=" + database.create());
        cluster.stopLeaseClocks();
        leader = cluster.lead("01 00:00", Relay.class, Closing.class);
        transaction = leader.context().getBean(TransactionTemplate.class);
        relay = leader.context().getBean(Relay.class);
        closing = leader.context().getBean(Closing.class);
        jdbc = new JdbcTemplate(leader.context().getBean(DataSource.class));
        jdbc.execute("create table outbox (id int primary key)");
        jdbc.execute("create table sent (id int)");
        jdbc.execute("create table report (amount int)");
    }

    @Test
    void aSnapshotFromBeforeTheLastRunRepeatsNoMail() {
        add(0, 14);

        Throwable failure = close(() -> {
            count("outbox");
            elsewhere(relay::run);
            relay.run();
        });
        add(14, ROWS);
        relay.run();

        assertEachRowWasSentOnce();
        assertRefusedOnlyWithASnapshot(failure, 14);
    }

    @Test
    void aSnapshotFromBeforeTheEndOfTheCurrentRunRepeatsNoMail() throws Exception {
        add(0, ROWS);

        Throwable failure = closeWhileTheRelayRuns(() -> {
            count("outbox");
            relay.run();
        });

        assertEachRowWasSentOnce();
        assertRefusedOnlyWithASnapshot(failure, ROWS);
    }

    @Test
    void aTransactionThatCallsTheJobFirstWaitsForItsTurn() throws Exception {
        add(0, ROWS);

        assertClosed(closeWhileTheRelayRuns(relay::run));
    }

    @Test
    void aSnapshotFromAfterTheLastRunIsJoinedAnyNumberOfTimes() {
        add(0, 14);
        relay.run();

        assertClosed(close(() -> {
            count("outbox");
            add(14, 20);
            relay.run();
            add(20, ROWS);
            relay.run();
        }));
    }

    @Test
    void aTransactionAtReadCommittedIsJoinedAfterAnotherRun() {
        transaction.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);
        add(0, 14);

        assertClosed(close(() -> {
            count("outbox");
            elsewhere(relay::run);
            add(14, ROWS);
            relay.run();
        }));
    }

    /** Such a call ends its run at once. */
    @Test
    void aReadOnlyTransactionCanCallAJobTwice() {
        transaction.setReadOnly(true);
        closing.setBody(() -> transaction.executeWithoutResult(status -> {
            relay.run();
            relay.run();
        }));

        assertThat(catchThrowable(closing::run)).isNull();
    }

    @Test
    void aRefusedCallDoesNotCountAsARun() {
        add(0, 14);
        CompletableFuture<Boolean> outdated = new CompletableFuture<>();
        CompletableFuture<Boolean> proceed = new CompletableFuture<>();
        CompletableFuture<Void> refused = CompletableFuture.runAsync(
                () -> close(() -> {
                    count("outbox");
                    elsewhere(relay::run);
                    outdated.complete(true);
                    proceed.join();
                    if (hasSnapshots) {
                        relay.run();
                    }
                }),
                Workers.SHARED);
        outdated.join();

        transaction.executeWithoutResult(status -> {
            add(14, ROWS);
            proceed.complete(true);
            refused.join();
            relay.run();
            assertEachRowWasSentOnce();
        });
    }

    /** An exception could lose the listener's message, and a deferred run would leave the report at 0. */
    @Test
    void aJobThatAListenerHasCalledStillRunsTheOtherJob() {
        closing.receive(() -> assertClosed(close(() -> {
            add(0, ROWS);
            elsewhere(relay::run);
            relay.run();
        })));
    }

    private @Nullable Throwable close(Runnable work) {
        closing.setBody(() -> transaction.executeWithoutResult(status -> {
            work.run();
            jdbc.update("insert into report values (?)", count("sent"));
        }));
        return catchThrowable(closing::run);
    }

    private @Nullable Throwable closeWhileTheRelayRuns(Runnable work) throws Exception {
        FutureTask<@Nullable Throwable> call = new FutureTask<>(() -> close(work));
        transaction.executeWithoutResult(status -> {
            relay.run();
            Thread thread = new Thread(call);
            thread.start();
            await().until(() -> call.isDone()
                    || LockSupport.getBlocker(thread) instanceof CompletableFuture.AsynchronousCompletionTask);
        });
        return call.get();
    }

    private void assertClosed(@Nullable Throwable failure) {
        assertThat(failure).isNull();
        assertEachRowWasSentOnce();
        assertThat(reports()).containsExactly(ROWS);
    }

    private void assertRefusedOnlyWithASnapshot(@Nullable Throwable failure, int rows) {
        if (hasSnapshots) {
            assertThat(failure).isInstanceOf(IllegalStateException.class).hasMessageContaining("snapshot");
            assertThat(reports()).isEmpty();
        } else {
            assertThat(failure).isNull();
            assertThat(reports()).containsExactly(rows);
        }
    }

    private void assertEachRowWasSentOnce() {
        assertThat(List.of(relay.mails().size(), count("sent")))
                .as("mails and rows")
                .containsExactly(ROWS, ROWS);
    }

    private static void elsewhere(Runnable work) {
        CompletableFuture.runAsync(work, Workers.SHARED).join();
    }

    private void add(int from, int to) {
        IntStream.range(from, to).forEach(id -> jdbc.update("insert into outbox values (?)", id));
    }

    private int count(String table) {
        return jdbc.queryForList("select id from " + table).size();
    }

    private List<Integer> reports() {
        return jdbc.query("select amount from report", (row, number) -> row.getInt(1));
    }
}
