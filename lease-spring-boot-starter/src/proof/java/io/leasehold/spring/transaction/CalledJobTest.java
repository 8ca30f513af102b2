package io.leasehold.spring.transaction;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.clearInvocations;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.spy;
import static org.mockito.Mockito.verify;

import io.leasehold.internal.Workers;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.transaction.Snapshots;
import java.lang.reflect.Method;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The application calls an outbox relay. Each database has its default isolation level. */
@NullMarked
@ParameterizedClass
@EnumSource(
        names = {"POSTGRESQL", "MARIADB", "MYSQL"},
        value = Database.class)
class CalledJobTest {
    private static final int REQUESTS = 200;

    @AutoClose
    private final JobCluster cluster = new JobCluster();

    private final Database database;
    private final Instance leader;
    private final JdbcTemplate jdbc;
    private final TransactionTemplate transaction;
    private final Relay relay;

    enum Call {
        IN_THE_TRANSACTION,
        IN_A_TRANSACTIONAL_EVENT_LISTENER,
        IN_AN_AFTER_COMMIT_CALLBACK
    }

    static class Relay {
        private final JdbcTemplate jdbc;

        Relay(DataSource database) {
            this.jdbc = new JdbcTemplate(database);
        }

        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional
        public void run() {
            for (Integer id : jdbc.queryForList("select id from outbox", Integer.class)) {
                jdbc.update("insert into sent values (?)", id);
                jdbc.update("delete from outbox where id = ?", id);
            }
        }

        @LeaderOnly(onStandby = SKIP)
        public void onLeader(Runnable work) {
            work.run();
        }

        @TransactionalEventListener
        public void afterCommit(Runnable work) {
            work.run();
        }
    }

    /** Builds on the relay's rows. */
    static class Report {
        private final Relay relay;
        private final JdbcTemplate jdbc;

        Report(Relay relay, DataSource database) {
            this.relay = relay;
            this.jdbc = new JdbcTemplate(database);
        }

        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional
        public void run() {
            jdbc.update("insert into log values (1)");
            relay.run();
            jdbc.update(
                    "insert into sent values (?)",
                    -jdbc.queryForList("select id from sent").size());
        }
    }

    CalledJobTest(Database database) throws SQLException {
        this.database = database;
        cluster.set("spring.datasource.url=" + database.create());
        cluster.stopLeaseClocks();
        leader = cluster.lead("01 00:00", Relay.class, Report.class);
        transaction = leader.context().getBean(TransactionTemplate.class);
        relay = leader.context().getBean(Relay.class);
        jdbc = new JdbcTemplate(leader.context().getBean(DataSource.class));
        jdbc.execute("create table outbox (id int primary key)");
        jdbc.execute("create table sent (id int)");
        jdbc.execute("create table log (id int)");
    }

    @ParameterizedTest
    @EnumSource
    void concurrentRequestsSendEachRowOnceWithoutAScheduledRun(Call call) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(4);
        long begunNs = System.nanoTime();
        try {
            for (Future<Object> request : threads.invokeAll(IntStream.range(0, REQUESTS)
                    .mapToObj(id -> Executors.callable(() -> request(id, call)))
                    .toList())) {
                request.get();
            }
        } finally {
            threads.shutdown();
        }
        System.out.printf("Result: %s, %s: %d ms%n", database, call, (System.nanoTime() - begunNs) / 1_000_000);
        leader.rest();

        assertThat(sent()).hasSize(REQUESTS).doesNotHaveDuplicates();
    }

    @Test
    void aTransactionThatIsOlderThanTheLastRunIsJoinedOnlyAtReadCommitted() {
        jdbc.update("insert into outbox values (1)");

        transaction.executeWithoutResult(status -> {
            jdbc.update("insert into outbox values (2)");
            assertThat(sent()).isEmpty();
            CompletableFuture.runAsync(relay::run, Workers.SHARED).join();
            relay.run();
            assertThat(sent().contains(2)).isEqualTo(database == Database.POSTGRESQL);
        });
        leader.rest();

        assertThat(sent()).containsExactlyInAnyOrder(1, 2);
    }

    @Test
    void aTransactionThatIsOlderThanTheTermRepeatsNoRowOfTheLastLeader() {
        jdbc.update("insert into outbox values (1)");
        Instance next = cluster.standBy("01 00:00", Relay.class);

        next.context().getBean(TransactionTemplate.class).executeWithoutResult(status -> {
            new JdbcTemplate(next.context().getBean(DataSource.class)).queryForList("select id from outbox");
            CompletableFuture.runAsync(
                            () -> {
                                relay.run();
                                leader.rest();
                                next.awaitLeading();
                            },
                            Workers.SHARED)
                    .join();
            next.context().getBean(Relay.class).run();
        });
        next.rest();

        assertThat(sent()).containsExactly(1);
    }

    @Test
    void aTransactionThatBeganAfterTheLastRunIsJoined() {
        relay.run();

        transaction.executeWithoutResult(status -> {
            jdbc.update("insert into outbox values (1)");
            relay.run();
            assertThat(sent()).containsExactly(1);
            status.setRollbackOnly();
        });
        leader.rest();

        assertThat(sent()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aJobWaitsForTheJobThatItCalls(boolean nested) throws Exception {
        jdbc.update("insert into outbox values (1)");
        Report report = leader.context().getBean(Report.class);
        FutureTask<Boolean> call = new FutureTask<>(nested ? () -> relay.onLeader(report::run) : report::run, true);

        transaction.executeWithoutResult(status -> {
            relay.run();
            Thread thread = new Thread(call);
            thread.start();
            await().until(() -> call.isDone()
                    || LockSupport.getBlocker(thread) instanceof CompletableFuture.AsynchronousCompletionTask);
        });
        call.get();

        assertThat(sent()).containsExactlyInAnyOrder(1, -1);
    }

    /** The job may still select the database of such a connection. */
    @Test
    void aLazyConnectionIsNotOpenedToLookForASnapshot() throws Exception {
        DataSource pool = spy(new DelegatingDataSource(leader.context().getBean(DataSource.class)));
        LazyConnectionDataSourceProxy lazy = new LazyConnectionDataSourceProxy(pool);
        lazy.checkDefaultConnectionProperties();
        clearInvocations(pool);
        Method job = Relay.class.getMethod("run");

        new TransactionTemplate(new DataSourceTransactionManager(lazy))
                .executeWithoutResult(status -> assertThat(Snapshots.mayHideCommitsFrom(job, Relay.class))
                        .isFalse());

        verify(pool, never()).getConnection();
    }

    private void request(int id, Call call) {
        transaction.executeWithoutResult(status -> {
            jdbc.update("insert into outbox values (?)", id);
            Runnable wake = relay::run;
            switch (call) {
                case IN_THE_TRANSACTION -> wake.run();
                case IN_A_TRANSACTIONAL_EVENT_LISTENER -> leader.context().publishEvent(wake);
                case IN_AN_AFTER_COMMIT_CALLBACK ->
                    TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void afterCommit() {
                            wake.run();
                        }
                    });
            }
        });
    }

    private List<Integer> sent() {
        return jdbc.query("select id from sent", (row, number) -> row.getInt(1));
    }
}
