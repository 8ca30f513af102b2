package io.leasehold.spring.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.Work;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/** On PostgreSQL, the state's row can complete a cycle between a job's transaction and a handler's. */
@NullMarked
class JobBesideHandlerTest {
    private static final String INSERT = "insert into orders values (1)";

    @AutoClose
    private final JobCluster cluster = new JobCluster();

    private final JdbcTemplate outside;

    static class CatchingUp {
        private final Work work;

        CatchingUp(Work work) {
            this.work = work;
        }

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *", zone = "UTC")
        @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
        public void run() throws Exception {
            work.run();
        }
    }

    JobBesideHandlerTest() throws SQLException {
        String url = Database.POSTGRESQL.create();
        cluster.set("spring.datasource.url=" + url);
        outside = new JdbcTemplate(new DriverManagerDataSource(url));
        outside.execute("""
                create table runs (time varchar(40));
                create table customers (id int primary key);
                create table orders (customer int references customers deferrable initially deferred);
                insert into customers values (1)""");
    }

    @Test
    void aDeferredForeignKeyDeadlocksWithTheRecordOfAJobThatLocksItsParent() {
        Instance leader = lockTheParentDuring(INSERT);

        assertThat(leader.scheduler().failures()).singleElement().asString().contains("deadlock detected");
        assertThat(count("runs")).isZero();

        cluster.inEachRun(() -> {});
        leader.runUntil("01 03:00");
        assertThat(count("runs")).isOne();
    }

    @Test
    void checkingTheConstraintsBeforeTheCommitAvoidsTheDeadlock() {
        Instance leader = lockTheParentDuring(INSERT + "; set constraints all immediate");

        assertThat(leader.scheduler().failures()).isEmpty();
        assertThat(count("runs")).isOne();
    }

    @Test
    void atSerializableAJobWithCatchUpFailsIfAHandlerInsertsIntoATableThatItHasRead() {
        Instance leader = countDuringAnInsert("SERIALIZABLE");

        assertThat(leader.scheduler().failures())
                .singleElement()
                .satisfies(failure -> assertThat(failure).hasStackTraceContaining("could not serialize access"));
        assertThat(count("runs")).isZero();
    }

    @Test
    void atRepeatableReadTheSameJobCommits() {
        Instance leader = countDuringAnInsert("REPEATABLE_READ");

        assertThat(leader.scheduler().failures()).isEmpty();
        assertThat(count("runs")).isOne();
    }

    private Instance lockTheParentDuring(String handlerSql) {
        Instance leader = cluster.lead("01 01:00", CatchingUp.class, OrderApplication.Job.class);
        OrderApplication application = new OrderApplication(leader.context());
        cluster.inEachRun(() -> {
            application.jdbc().execute("select id from customers for update");
            // PostgreSQL aborts the transaction that detects the deadlock, which has to be the job's.
            var unused = handle(application, "set local deadlock_timeout = '1h'; " + handlerSql);
            await().until(() ->
                    count("pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'") > 0);
        });
        leader.runUntil("01 02:00");
        await().until(() -> count("orders") == 1);
        return leader;
    }

    private Instance countDuringAnInsert(String isolation) {
        cluster.set("spring.datasource.hikari.transaction-isolation=TRANSACTION_" + isolation);
        Instance leader = cluster.lead("01 01:00", CatchingUp.class, OrderApplication.Job.class);
        OrderApplication application = new OrderApplication(leader.context());
        cluster.inEachRun(() -> {
            application.jdbc().execute("select count(*) from orders");
            handle(application, INSERT).join();
        });
        leader.runUntil("01 02:00");
        assertThat(count("orders")).isOne();
        return leader;
    }

    /** Runs a fenced transaction on another thread. */
    private static CompletableFuture<Void> handle(OrderApplication application, String sql) {
        return CompletableFuture.runAsync(
                () -> application.inTransaction(() -> application.jdbc().execute(sql)),
                task -> new Thread(task).start());
    }

    private int count(String rows) {
        return outside.queryForList("select 1 from " + rows).size();
    }
}
