package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.LeaderLease;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.transaction.FencingOnServersTest.Order;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.sql.DataSource;
import org.hibernate.SessionFactory;
import org.hibernate.exception.ConstraintViolationException;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.hibernate.HibernateTransactionManager;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A transaction with a rollback mark ends as in plain Spring, and its checkpoint never commits without its rows. */
@NullMarked
class DoomedJpaTest {

    static ApplicationContextRunner jpa(String url) {
        return runner(url)
                .withConfiguration(AutoConfigurations.of(HibernateJpaAutoConfiguration.class))
                .withBean(PersistenceManagedTypes.class, () -> PersistenceManagedTypes.of(Order.class.getName()));
    }

    static EntityManager entities(OrderApplication leader) {
        return SharedEntityManagerCreator.createSharedEntityManager(
                leader.context().getBean(EntityManagerFactory.class));
    }

    private static void catchDuplicate(OrderApplication leader) {
        entities(leader).persist(new Order(1));
        assertThatThrownBy(entities(leader)::flush).isInstanceOf(ConstraintViolationException.class);
    }

    private static void inBeforeCommit(Runnable callback) {
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean readOnly) {
                callback.run();
            }
        });
    }

    private static void assertStored(OrderApplication leader, Integer... orders) {
        assertThat(leader.orders()).containsExactly(orders);
        assertThat(leader.storedState()).isEqualTo(Map.of("last", orders[orders.length - 1].toString()));
    }

    @ParameterizedTest
    @CsvSource({"POSTGRESQL, false", "MARIADB, false", "MARIADB, true"})
    void aCaughtDuplicateFailsAsInPlainSpring(Database server, boolean compliant) throws SQLException {
        String compliance = "spring.jpa.properties.hibernate.jpa.compliance.transaction=" + compliant;
        lead(jpa(server.create()).withPropertyValues(compliance), leader -> {
            leader.store(1, () -> {});
            Runnable duplicate = () -> catchDuplicate(leader);
            Runnable inSavepoint = () -> {
                leader.jdbc().execute("savepoint own");
                duplicate.run();
                leader.jdbc().execute("rollback to savepoint own");
            };
            var unobserved = new JpaTransactionManager(leader.context().getBean(EntityManagerFactory.class));
            Throwable plain = Objects.requireNonNull(catchThrowable(
                    () -> new TransactionTemplate(unobserved).executeWithoutResult(status -> duplicate.run())));

            for (Runnable doom : List.of(duplicate, inSavepoint, () -> inBeforeCommit(duplicate))) {
                assertThatThrownBy(() -> leader.store(2, doom))
                        .hasSameClassAs(plain)
                        .hasMessage(plain.getMessage());
                assertStored(leader, 1);
                assertThat(leader.state().get("last")).contains("1");
            }
            leader.store(3, () -> {});

            assertThat(leader.context().getBean(LeaderLease.class).requireEpoch())
                    .isOne();
            assertStored(leader, 1, 3);
        });
    }

    @Test
    void aReplacedLeaderCommitsNothingEvenIfItsConnectionSurvives() throws SQLException {
        lead(untagged(), leader -> {
            leader.store(1, () -> {});

            assertThatThrownBy(() -> leader.store(2, () -> {
                        leader.takeOver();
                        inBeforeCommit(() -> catchDuplicate(leader));
                    }))
                    .isInstanceOf(UnexpectedRollbackException.class);

            assertStored(leader, 1);
        });
    }

    @Test
    void aDoomedRunIsNotRecordedAsASuccess() throws Exception {
        try (JobCluster cluster = new JobCluster()) {
            JobCluster.Instance leader =
                    cluster.lead("01 01:00", JobRetriesOnServersTest.Nightly.class, JpaCallbacksTest.Jpa.class);
            var application = new OrderApplication(leader.context());
            application.jdbc().execute("create table orders (number int primary key)");
            application.insert(1);
            cluster.inEachRun(() -> catchDuplicate(application));

            leader.runUntil("01 03:00");
            assertThat(leader.scheduler().failures()).singleElement().isInstanceOf(UnexpectedRollbackException.class);
            assertThat(application.storedState().toString())
                    .contains("failed=true")
                    .doesNotContain("completed=");
            cluster.inEachRun(() -> {});
            leader.runUntil("02 03:00");

            assertThat(application.jdbc().queryForList("select time from runs", String.class))
                    .containsExactly("2030-06-02T02:00:00Z");
            assertThat(leader.lease().requireEpoch()).isOne();
        }
    }

    private static ApplicationContextRunner untagged() throws SQLException {
        return jpa(Database.MARIADB.create()).withPropertyValues("lease.jdbc.abort-stale-transactions=false");
    }

    @Test
    void aMarkThatComesTooLateForSpringIsStillReportedAsARollback() throws SQLException {
        lead(untagged(), leader -> {
            leader.store(1, () -> {});
            var manager = new JpaTransactionManager(leader.context().getBean(EntityManagerFactory.class));
            manager.addListener(new TransactionExecutionListener() {
                @Override
                public void beforeCommit(TransactionExecution transaction) {
                    catchDuplicate(leader);
                }
            });
            manager.addListener(leader.context().getBean(TransactionListener.class));

            List<Integer> outcomes = new ArrayList<>();
            Runnable watch =
                    () -> TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                        @Override
                        public void afterCompletion(int status) {
                            outcomes.add(status);
                        }
                    });

            assertThatThrownBy(() ->
                            new TransactionTemplate(manager).executeWithoutResult(status -> leader.store(2, watch)))
                    .isInstanceOf(RuntimeException.class);

            assertThat(outcomes).containsExactly(TransactionSynchronization.STATUS_ROLLED_BACK);
            assertStored(leader, 1);
        });
    }

    /** This manager commits, although Spring then reports a rollback. */
    @ParameterizedTest
    @CsvSource({"false", "true"})
    void aLateMarkOfHibernatesManagerKeepsTheFence(boolean replaced) throws SQLException {
        lead(untagged(), leader -> {
            leader.store(1, () -> {});
            var manager = new HibernateTransactionManager(
                    leader.context().getBean(EntityManagerFactory.class).unwrap(SessionFactory.class));
            manager.setDataSource(leader.context().getBean(DataSource.class));
            manager.addListener(leader.context().getBean(TransactionListener.class));
            var template = new TransactionTemplate(manager);

            assertThatThrownBy(() -> template.executeWithoutResult(status -> {
                        leader.insert(2);
                        leader.state().commit("last", "2");
                        inBeforeCommit(() -> template.executeWithoutResult(TransactionExecution::setRollbackOnly));
                        if (replaced) {
                            leader.takeOver();
                        }
                    }))
                    .isInstanceOf(RuntimeException.class);

            if (replaced) {
                assertStored(leader, 1);
            } else {
                assertStored(leader, 1, 2);
            }
        });
    }
}
