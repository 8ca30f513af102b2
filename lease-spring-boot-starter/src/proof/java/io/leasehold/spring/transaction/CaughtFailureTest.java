package io.leasehold.spring.transaction;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static io.leasehold.spring.transaction.FailedEventsOnServersTest.loseDeadlock;
import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.support.FakeStream;
import io.leasehold.state.StateStoreException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.dao.PessimisticLockingFailureException;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A checkpoint never passes the rows that the database has discarded after a failure that the work has caught. */
@NullMarked
class CaughtFailureTest {
    private static final String LOST = "The checkpoint wasn't written";

    enum Access {
        JDBC,
        JPA,
        LAZY
    }

    /** The ways in which work gets a transaction. */
    enum Form {
        METHOD,
        SERVICE,
        TEMPLATE,
        OWN_THREAD
    }

    static class Service {
        /** Stands for a job without a transaction, and for a listener. */
        @LeaderOnly(onStandby = SKIP)
        public void asLeader(Runnable work) {
            work.run();
        }

        @Transactional
        public void store(Runnable work) {
            work.run();
        }

        @Transactional(propagation = Propagation.NESTED)
        public void withSavepoint(Runnable work) {
            work.run();
        }
    }

    private final Path directory;

    CaughtFailureTest(@TempDir Path directory) {
        this.directory = directory;
    }

    private ApplicationContextRunner application(String url, String store, Access access) {
        ApplicationContextRunner plain = runner(url)
                .withBean(Service.class)
                .withPropertyValues("lease.store=" + store, "lease.file.path=" + directory);
        return switch (access) {
            case JDBC -> plain;
            case JPA -> plain.withUserConfiguration(JpaCallbacksTest.Jpa.class);
            case LAZY ->
                plain.withBean(
                        DataSource.class, () -> new LazyConnectionDataSourceProxy(new DriverManagerDataSource(url)));
        };
    }

    private ApplicationContextRunner onPostgres(Access access) throws SQLException {
        return application(Database.POSTGRESQL.create(), "file", access);
    }

    private static Service service(OrderApplication leader) {
        return leader.context().getBean(Service.class);
    }

    private static TransactionTemplate template(OrderApplication leader) {
        return new TransactionTemplate(leader.context().getBean(PlatformTransactionManager.class));
    }

    private static void run(OrderApplication leader, Form form, Runnable work) {
        Service service = service(leader);
        switch (form) {
            case METHOD -> leader.inTransaction(work);
            case SERVICE -> service.asLeader(() -> service.store(work));
            case TEMPLATE -> service.asLeader(() -> template(leader).executeWithoutResult(status -> work.run()));
            case OWN_THREAD -> service.store(work);
        }
    }

    private static void insertNew(OrderApplication leader, int... numbers) {
        for (int number : numbers) {
            try {
                leader.insert(number);
            } catch (DuplicateKeyException stored) {
                // The work is idempotent.
            }
        }
    }

    static void catchDeadlock(OrderApplication leader, String url) {
        assertThatThrownBy(() -> loseDeadlock(leader, url)).isInstanceOf(PessimisticLockingFailureException.class);
    }

    @ParameterizedTest
    @EnumSource
    void aCaughtDuplicateFailsTheCheckpointInEachAttempt(Access access) throws SQLException {
        lead(onPostgres(access).withPropertyValues("spring.datasource.hikari.maximum-pool-size=1"), leader -> {
            leader.insert(2);
            for (Form form : Form.values()) {
                for (int attempt = 0; attempt < 2; attempt++) {
                    assertThatThrownBy(() -> run(leader, form, () -> {
                                insertNew(leader, 1, 2);
                                leader.state().commit("last", "2");
                            }))
                            .isInstanceOf(StateStoreException.class)
                            .hasMessageContainingAll(LOST, "on conflict do nothing");
                }
            }

            assertThat(leader.orders()).containsExactly(2);
            assertThat(leader.storedState()).isEmpty();
        });
    }

    /** A savepoint around the batch would discard its nine new rows, and let the checkpoint commit. */
    @Test
    void aCheckpointNeverPassesTheRowsOfABatchWithADuplicate() throws SQLException {
        lead(onPostgres(Access.JDBC), leader -> {
            leader.insert(5);
            List<Object[]> rows = IntStream.rangeClosed(1, 10)
                    .mapToObj(number -> new Object[] {number})
                    .toList();
            Consumer<String> copy = sql -> leader.inTransaction(() -> {
                try {
                    leader.jdbc().batchUpdate(sql, rows);
                } catch (DuplicateKeyException stored) {
                    // The work takes the whole batch for stored.
                }
                leader.state().commit("last", "10");
            });

            for (int attempt = 0; attempt < 3; attempt++) {
                assertThatThrownBy(() -> copy.accept("insert into orders values (?)"))
                        .hasMessageContaining(LOST);
            }
            assertThat(leader.storedState()).isEmpty();

            copy.accept("insert into orders values (?) on conflict do nothing");
            assertThat(leader.orders()).hasSize(10);
            assertThat(leader.storedState()).isEqualTo(Map.of("last", "10"));
        });
    }

    @Test
    void aRoutingDataSourceBehindALazyProxyIsCheckedToo() throws SQLException {
        String url = Database.POSTGRESQL.create();
        AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {
            @Override
            protected Object determineCurrentLookupKey() {
                return "tenant";
            }
        };
        routing.setTargetDataSources(Map.of("tenant", new DriverManagerDataSource(url)));
        routing.afterPropertiesSet();
        lead(
                application(url, "file", Access.JDBC)
                        .withBean(DataSource.class, () -> new LazyConnectionDataSourceProxy(routing)),
                leader -> assertThatThrownBy(() -> leader.store(1, () -> insertNew(leader, 1)))
                        .hasMessageContaining(LOST));
    }

    @Test
    void aThreadOfTheApplicationIsCheckedToo() throws SQLException {
        lead(onPostgres(Access.JDBC), leader -> {
            assertThatThrownBy(() -> run(leader, Form.OWN_THREAD, () -> {
                        insertNew(leader, 1, 1);
                        leader.state().commit("last", "1");
                    }))
                    .hasMessageContaining(LOST);

            assertThat(leader.storedState()).isEmpty();
        });
    }

    @Test
    void aDuplicateInATransactionOfItsOwnDoesNotFailALaterCheckpoint() throws SQLException {
        lead(onPostgres(Access.JDBC), leader -> {
            leader.insert(2);

            service(leader).asLeader(() -> {
                leader.inTransaction(() -> insertNew(leader, 2));
                leader.state().commit("last", "2");
            });

            assertThat(leader.storedState()).isEqualTo(Map.of("last", "2"));
        });
    }

    @Test
    void withoutACheckpointATransactionEndsAsInPlainSpring() throws SQLException {
        lead(onPostgres(Access.JDBC), leader -> {
            for (Form form : Form.values()) {
                run(leader, form, () -> insertNew(leader, 1, 1));
            }
            assertThat(leader.orders()).isEmpty();

            leader.store(2, () -> {});
            assertThat(leader.storedState()).isEqualTo(Map.of("last", "2"));
        });
    }

    @Test
    void aLazyConnectionWithoutAStatementStaysClosed() throws SQLException {
        lead(onPostgres(Access.LAZY), leader -> {
            AtomicReference<@Nullable Object> lazy = new AtomicReference<>();

            leader.inTransaction(() -> {
                lazy.set(DataSourceUtils.getConnection(leader.context().getBean(DataSource.class)));
                leader.state().commit("last", "1");
            });

            assertThat(String.valueOf(lazy.get())).startsWith("Lazy Connection proxy");
        });
    }

    @Test
    void aStreamNeitherSkipsNorSetsAsideAnEventWhoseRowsAreLost() throws SQLException {
        FakeStream stream = new FakeStream();
        lead(onPostgres(Access.JDBC).withBean("feed", LeaderStream.class, () -> stream), leader -> {
            Consumer<Integer> work = event -> insertNew(leader, event, event);

            assertThatThrownBy(() -> stream.reading(0)
                            .handle(List.of(1), String::valueOf, work, (event, failure) -> leader.insert(-event)))
                    .hasMessageContaining(LOST);

            assertThat(leader.orders()).isEmpty();
            assertThat(leader.storedState()).doesNotContainKey("stream.feed");
        });
    }

    @Test
    void aJobThatCatchesDuplicatesKeepsFailingButItsRecordIsNoCheckpoint() throws SQLException {
        try (JobCluster cluster = new JobCluster()) {
            cluster.set(
                    "spring.datasource.url=" + Database.POSTGRESQL.create(),
                    "lease.store=file",
                    "lease.file.path=" + directory);
            JobCluster.Instance instance = cluster.lead("01 01:00", JobRetriesOnServersTest.Nightly.class);
            OrderApplication leader = new OrderApplication(instance.context());
            leader.jdbc().execute("create table runs (time varchar(40)); create table orders (number int primary key)");
            leader.insert(2);

            cluster.inEachRun(() -> insertNew(leader, 2));
            instance.runUntil("01 03:00");
            assertThat(instance.scheduler().failures()).isEmpty();

            cluster.inEachRun(() -> {
                insertNew(leader, 1, 2);
                leader.state().commit("last", "2");
            });
            instance.runUntil("02 03:00");

            assertThat(instance.scheduler().failures())
                    .isNotEmpty()
                    .allSatisfy(failure -> assertThat(failure).hasMessageContaining(LOST));
            assertThat(leader.orders()).containsExactly(2);
            assertThat(leader.storedState()).doesNotContainKey("last");
        }
    }

    @ParameterizedTest
    @CsvSource({"jdbc, JDBC", "jdbc, JPA", "jdbc, LAZY", "file, JDBC"})
    void aCaughtDeadlockCommitsNoCheckpointButACaughtDuplicateDoes(String store, Access access) throws SQLException {
        String url = Database.MARIADB.create();
        lead(application(url, store, access), leader -> {
            for (Form form : List.of(Form.METHOD, Form.SERVICE, Form.TEMPLATE)) {
                assertThatThrownBy(() -> run(leader, form, () -> {
                            leader.insert(1);
                            catchDeadlock(leader, url);
                            leader.insert(2);
                            leader.state().commit("last", "2");
                        }))
                        .hasMessageContaining("as it does after a deadlock");
            }
            assertThat(leader.orders()).isEmpty();
            assertThat(leader.storedState()).isEmpty();

            leader.store(1, () -> insertNew(leader, 1, 2));
            assertThat(leader.orders()).containsExactly(1, 2);
        });
    }

    @Test
    void withoutACheckpointACaughtDeadlockFailsAFencedTransaction() throws SQLException {
        String url = Database.MARIADB.create();
        lead(
                application(url, "jdbc", Access.JDBC),
                leader -> assertThatThrownBy(() -> run(leader, Form.OWN_THREAD, () -> {
                            leader.state().fence();
                            catchDeadlock(leader, url);
                        }))
                        .hasMessageContaining("as it does after a deadlock"));
    }

    @Test
    void anUnfencedTransactionWithoutACheckpointCommitsAfterACaughtDeadlock() throws SQLException {
        String url = Database.MARIADB.create();
        lead(application(url, "file", Access.JDBC), leader -> {
            service(leader).asLeader(() -> {
                leader.inTransaction(() -> {
                    catchDeadlock(leader, url);
                    leader.insert(2);
                });
            });

            assertThat(leader.orders()).containsExactly(2);
        });
    }

    /** The starter doesn't watch it, because the server refuses to go on with such an XA transaction. */
    @Test
    void aCaughtDeadlockFailsAJtaTransaction() throws SQLException {
        String url = Database.MARIADB.create();
        lead(
                runner(() -> Jta.xaPool(url), url).withBean(JtaTransactionManager.class, Jta::transactionManager),
                leader -> {
                    assertThatThrownBy(() -> leader.store(1, () -> catchDeadlock(leader, url)))
                            .isInstanceOf(RuntimeException.class);

                    assertThat(leader.orders()).isEmpty();
                    assertThat(leader.storedState()).isEmpty();
                });
    }

    @Test
    void theEndOfAnEarlierSavepointIsNoRollback() throws SQLException {
        lead(application(Database.MARIADB.create(), "jdbc", Access.JDBC), leader -> {
            run(
                    leader,
                    Form.OWN_THREAD,
                    () -> service(leader).withSavepoint(() -> leader.store(1, () -> insertNew(leader, 1))));

            assertThat(leader.orders()).containsExactly(1);
        });
    }
}
