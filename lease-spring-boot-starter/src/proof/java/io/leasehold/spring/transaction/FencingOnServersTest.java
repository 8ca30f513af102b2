package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.TestClock;
import io.leasehold.spring.manual.Manual;
import io.leasehold.state.StateFenceException;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.dao.DuplicateKeyException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.jta.JtaTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Second pools, JTA and frozen leaders on real databases. */
class FencingOnServersTest {
    private static ApplicationContextRunner withJta(ApplicationContextRunner runner) {
        return runner.withBean(JtaTransactionManager.class, Jta::transactionManager);
    }

    /** The successor stores the order that the leader's open transaction has inserted. */
    private static void assertTakeoverFromFrozenLeader(OrderApplication leader, String url) {
        JdbcTemplate successor = new JdbcTemplate(new DriverManagerDataSource(url));
        successor.setQueryTimeout(30);
        assertThatThrownBy(() -> leader.inTransaction(() -> {
                    leader.insert(1);
                    leader.insert(2);
                    leader.takeOver();
                    CompletableFuture.runAsync(() -> successor.update("insert into orders values (1)"))
                            .join();
                }))
                .isNotInstanceOf(CompletionException.class);
        assertThat(successor.queryForList("select number from orders", Integer.class))
                .containsExactly(1);
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
    void aSuccessorDoesNotWaitForTheKeysOfAFrozenLeaderOnASecondPool(Database server) throws Exception {
        String url = server.create();
        lead(
                runner(() -> new DriverManagerDataSource(url), url),
                leader -> assertTakeoverFromFrozenLeader(leader, url));
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
    void aSuccessorDoesNotWaitForTheKeysOfAFrozenLeader(Database server) throws Exception {
        String url = server.create();
        lead(runner(url), leader -> assertTakeoverFromFrozenLeader(leader, url));
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
    @Tag("full")
    void aSuccessorDoesNotWaitForTheKeysOfAFrozenJtaTransaction(Database server) throws Exception {
        String url = server.create();
        lead(withJta(runner(() -> Jta.xaPool(url), url)), leader -> assertTakeoverFromFrozenLeader(leader, url));
    }

    @Test
    void aThawedLeaderGetsTheMessagesThatTheManualQuotes() throws Exception {
        lead(runner(Database.POSTGRESQL.create()), leader -> {
            Throwable failure = assertThatThrownBy(() -> leader.inTransaction(() -> {
                        leader.insert(1);
                        leader.takeOver();
                        leader.insert(2);
                    }))
                    .actual();
            List<String> quoted =
                    List.of("terminating connection due to administrator command", "JDBC rollback failed");

            assertThat(failure)
                    .isInstanceOfSatisfying(
                            TransactionSystemException.class,
                            rollback -> assertThat(rollback + " " + rollback.getApplicationException())
                                    .contains(quoted));
            assertThat(Manual.page("troubleshooting.md").text()).contains(quoted);
            assertThat(leader.orders()).isEmpty();
        });
    }

    /** Snapshot isolation is the default of MariaDB 11.6.2 and later. */
    @ParameterizedTest
    @ValueSource(strings = {"jdbc:mariadb:", "jdbc:mysql:"})
    void aCheckpointOfAnotherThreadFailsNoTransactionOnMariaDb(String driver) throws Exception {
        String url = Database.MARIADB.create().replace("jdbc:mariadb:", driver)
                + "&sessionVariables=innodb_snapshot_isolation=1";
        lead(runner(url), leader -> {
            Runnable commitMeanwhile = () -> {
                assertThat(leader.orders()).isNotEmpty();
                CompletableFuture.runAsync(() ->
                                leader.state().commit("other", UUID.randomUUID().toString()))
                        .join();
            };

            leader.store(1, commitMeanwhile);
            leader.inTransaction(() -> {
                leader.insert(2);
                commitMeanwhile.run();
            });

            assertThat(leader.orders()).containsExactly(1, 2);
            assertThat(leader.storedState()).containsEntry("last", "1");
            assertThat(leader.jdbc().queryForObject("select @@innodb_snapshot_isolation", Boolean.class))
                    .isTrue();
        });
    }

    @Test
    void aHealthyLeadersTransactionMayLastLongerThanTheTtl() throws Exception {
        TestClock clock = TestClock.stopped();
        lead(runner(Database.POSTGRESQL.create()).withInitializer(clock::applyTo), leader -> {
            Lease term = leader.context().getBean(LeaderLease.class).current().orElseThrow();
            leader.store(1, () -> {
                for (int i = 0; i < 6; i++) {
                    clock.advance(Duration.ofMinutes(20));
                    await().until(() -> term.remaining().toMinutes() > 50);
                }
                assertThat(leader.jdbc().queryForObject("show idle_in_transaction_session_timeout", String.class))
                        .isEqualTo("0");
            });
            assertThat(leader.orders()).containsExactly(1);
        });
    }

    /** Without the abort, only the fence can stop the transaction. */
    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
    void aSecondPoolIsFenced(Database server) throws Exception {
        String url = server.create();
        lead(
                runner(() -> new DriverManagerDataSource(url), url)
                        .withPropertyValues("lease.jdbc.abort-stale-transactions=false"),
                leader -> {
                    leader.inTransaction(() -> leader.jdbc().execute("set transaction isolation level serializable"));
                    leader.assertFenced();
                });
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
    void jtaWithOneXaDataSourceIsFenced(Database server) throws Exception {
        String url = server.create();
        lead(
                withJta(runner(url))
                        .withBean(DataSource.class, () -> Jta.xaPool(url))
                        .withPropertyValues("lease.jdbc.abort-stale-transactions=false"),
                OrderApplication::assertFenced);
    }

    @Test
    void aCallbackOfAnInnerJtaTransactionIsNoPartOfTheSuspendedOne() throws Exception {
        String url = Database.POSTGRESQL.create();
        lead(withJta(runner(() -> Jta.xaPool(url), url)).withBean(CheckpointOrderTest.Listener.class), leader -> {
            TransactionTemplate transactions =
                    new TransactionTemplate(leader.context().getBean(JtaTransactionManager.class));
            transactions.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
            Runnable listener = () -> leader.state().commit("last", "1");

            transactions.executeWithoutResult(outer -> {
                transactions.executeWithoutResult(inner -> leader.context().publishEvent(listener));
                outer.setRollbackOnly();
            });

            assertThat(leader.storedState()).isEqualTo(Map.of("last", "1"));
        });
    }

    @Entity(name = "JtaOrder")
    @Table(name = "orders")
    static class Order {
        @Id
        int number;

        Order() {}

        Order(int number) {
            this.number = number;
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"POSTGRESQL", "MARIADB"})
    void jtaWithHibernateIsFenced(Database server) throws Exception {
        String url = server.create();
        DataSource pool = Jta.xaPool(url);
        lead(
                withJta(runner(() -> pool, url))
                        .withBean(LocalContainerEntityManagerFactoryBean.class, () -> Jta.hibernate(pool, Order.class))
                        .withPropertyValues("lease.jdbc.abort-stale-transactions=false"),
                leader -> {
                    EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(
                            leader.context().getBean(EntityManagerFactory.class));
                    leader.inTransaction(() -> entities.persist(new Order(1)));
                    leader.store(2, () -> entities.persist(new Order(3)));
                    assertThatThrownBy(() -> leader.store(4, () -> entities.persist(new Order(1))))
                            .isInstanceOf(DataIntegrityViolationException.class);
                    assertThatThrownBy(() -> leader.inTransaction(() -> {
                                entities.persist(new Order(5));
                                leader.takeOver();
                            }))
                            .isInstanceOf(StateFenceException.class);

                    assertThat(leader.health()).isEqualTo("fenced");
                    assertThat(leader.orders()).containsExactly(1, 2, 3);
                    assertThat(leader.storedState()).isEqualTo(Map.of("last", "2"));
                });
    }

    /** Such a pool would roll the checkpoint back. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPoolThatJtaDoesNotManageIsReported(boolean autoCommit) throws Exception {
        lead(
                withJta(runner(Database.POSTGRESQL.create()))
                        .withPropertyValues("spring.datasource.hikari.auto-commit=" + autoCommit),
                leader -> {
                    assertThat(leader.health()).isEqualTo("not fenced: " + NotFenced.NOT_ENLISTED.reason());
                    leader.inTransaction(() -> leader.state().commit("last", "1"));
                    assertThat(leader.storedState()).containsEntry("last", "1");
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMysqlConnectionReturnsToItsPoolWithoutTagOrTimeout(boolean jta) throws Exception {
        String url = Database.MYSQL.create();
        String ofThisDatabase =
                " in (select thread_id from performance_schema.threads where processlist_db = database())";
        lead(jta ? withJta(runner(() -> Jta.xaPool(url), url)) : runner(url), leader -> {
            Supplier<List<?>> tags = () -> leader.jdbc()
                    .queryForList(
                            "select 1 from performance_schema.metadata_locks where object_name like 'leasehold-%' and owner_thread_id"
                                    + ofThisDatabase);
            leader.store(1, () -> assertThat(tags.get()).hasSize(1));
            assertThatThrownBy(() -> leader.store(1, () -> {})).isInstanceOf(DuplicateKeyException.class);

            assertThat(tags.get()).isEmpty();
            assertThat(leader.jdbc()
                            .queryForList(
                                    "select variable_value from performance_schema.variables_by_thread where variable_name = 'wait_timeout' and thread_id"
                                            + ofThisDatabase,
                                    String.class))
                    .containsOnly("28800");
        });
    }

    @Test
    void theSchemaIsCreatedOnMariadbThroughTheDriverOfMysql() throws Exception {
        lead(runner(Database.MARIADB.create().replace("jdbc:mariadb", "jdbc:mysql")), OrderApplication::assertFenced);
    }
}
