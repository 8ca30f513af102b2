package io.leasehold.spring.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.context.annotation.Configuration;
import org.springframework.dao.PessimisticLockingFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;

/** PostgreSQL aborts a transaction after a failed statement. MySQL and MariaDB begin a new one after a deadlock. */
@NullMarked
class FailedEventsOnServersTest extends FailedEventsTest {

    @Override
    String newDatabase() throws SQLException {
        return Database.POSTGRESQL.create();
    }

    /** The database rolls back the transaction that has changed fewer rows. */
    static void loseDeadlock(OrderApplication leader, String url) {
        try (SingleConnectionDataSource connection = new SingleConnectionDataSource(url, true)) {
            JdbcTemplate other = new JdbcTemplate(connection);
            other.execute("start transaction");
            for (int number = 1000; number < 1100; number++) {
                other.update("insert into orders values (?)", number);
            }
            leader.insert(999);
            CompletableFuture<Integer> blocked =
                    CompletableFuture.supplyAsync(() -> other.update("insert into orders values (999)"));
            try {
                leader.insert(1000);
            } finally {
                blocked.join();
                other.execute("rollback");
            }
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"MARIADB", "MYSQL"})
    void aBatchLosesNoEventInADeadlock(Database server) throws Exception {
        String url = server.create();
        AtomicBoolean once = new AtomicBoolean(true);
        lead(url, leader -> {
            handle(leader, List.of(1, 2, 3), event -> {
                if (event == 2 && once.getAndSet(false)) {
                    loseDeadlock(leader, url);
                }
            });

            assertThat(leader.orders()).containsExactly(1, 2, 3);
            assertThat(position(leader)).isEqualTo("3");
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"MARIADB", "MYSQL"})
    void aDeadlockThatTheWorkCatchesMovesNoPosition(Database server) throws Exception {
        String url = server.create();
        lead(url, leader -> {
            // These keep the earlier rows, and so fail no event.
            reading().handle("1", () -> {
                leader.jdbc().execute("set transaction isolation level read committed");
                leader.insert(1);
                assertThatThrownBy(() -> leader.insert(1)).hasMessageContaining("Duplicate");
            });
            reading().handle("2", () -> {
                leader.insert(2);
                leader.jdbc().execute("create table another (id int)");
            });

            assertThatThrownBy(() -> reading().handle("4", () -> {
                        leader.insert(3);
                        assertThatThrownBy(() -> loseDeadlock(leader, url))
                                .isInstanceOf(PessimisticLockingFailureException.class);
                        leader.insert(4);
                    }))
                    .hasMessageContaining("as it does after a deadlock");

            assertThat(leader.orders()).containsExactly(1, 2);
            assertThat(position(leader)).isEqualTo("2");
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"MARIADB", "MYSQL"})
    @Tag("full")
    void aCaughtDeadlockAfterAnImplicitCommitMovesNoPosition(Database server) throws Exception {
        String url = server.create();
        lead(url, leader -> {
            reading().handle("1", () -> {});

            assertThatThrownBy(() -> reading().handle("2", () -> {
                        leader.jdbc().execute("truncate table orders");
                        assertThatThrownBy(() -> loseDeadlock(leader, url))
                                .isInstanceOf(PessimisticLockingFailureException.class);
                    }))
                    .hasMessageContaining("may have rolled");
            assertThat(position(leader)).isEqualTo("1");
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"MARIADB", "MYSQL"})
    void aJobFailsAfterACertainRollbackAndAfterAPossibleOneOnlyWithACheckpoint(Database server) throws Exception {
        String url = server.create();
        try (JobCluster cluster = new JobCluster()) {
            cluster.set("spring.datasource.url=" + url);
            JobCluster.Instance instance = cluster.lead("01 01:00", JobRetriesOnServersTest.Nightly.class);
            OrderApplication leader = new OrderApplication(instance.context());
            leader.jdbc().execute("create table runs (time varchar(40))");
            leader.jdbc().execute("create table orders (number int primary key)");
            Runnable catchDeadlock = () -> assertThatThrownBy(() -> loseDeadlock(leader, url))
                    .isInstanceOf(PessimisticLockingFailureException.class);

            cluster.inEachRun(catchDeadlock::run);
            instance.runUntil("01 03:00");
            cluster.inEachRun(() -> {
                leader.jdbc().execute("truncate table orders");
                catchDeadlock.run();
                leader.state().commit("last", "999");
            });
            instance.runUntil("02 03:00");
            cluster.inEachRun(() -> {
                leader.jdbc().execute("truncate table orders");
                List.of(1, 2, 3).forEach(leader::insert);
                assertThatThrownBy(() -> leader.insert(1)).hasMessageContaining("Duplicate");
            });
            instance.runUntil("03 03:00");

            assertThat(leader.orders()).containsExactly(1, 2, 3);
            assertThat(leader.storedState()).doesNotContainKey("last");
            assertThat(instance.scheduler().failures())
                    .satisfiesExactly(
                            certain -> assertThat(certain).hasMessageContaining("has rolled"),
                            possible -> assertThat(possible).hasMessageContaining("may have rolled"));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    static class Scheduling {}

    static class Job {
        private final BlockingQueue<Runnable> runs = new LinkedBlockingQueue<>();

        @LeaderOnly
        @Scheduled(fixedDelay = 20)
        @Transactional
        public void run() {
            Optional.ofNullable(runs.poll()).ifPresent(Runnable::run);
        }

        public void runOnce(Runnable work) {
            runs.add(work);
        }
    }

    @Test
    void aDeadlockThatAJobCatchesCommitsNoCheckpoint(CapturedOutput log) throws Exception {
        String url = Database.MARIADB.create();
        OrderApplication.lead(
                OrderApplication.runner(url)
                        .withUserConfiguration(Scheduling.class)
                        .withBean("reader", Job.class),
                leader -> {
                    leader.context().getBean(Job.class).runOnce(() -> {
                        leader.insert(1);
                        assertThatThrownBy(() -> loseDeadlock(leader, url))
                                .isInstanceOf(PessimisticLockingFailureException.class);
                        leader.state().commit("last", "1");
                    });

                    await().until(() -> log.toString().contains("as it does after a deadlock"));
                    assertThat(leader.storedState()).isEmpty();
                });
    }
}
