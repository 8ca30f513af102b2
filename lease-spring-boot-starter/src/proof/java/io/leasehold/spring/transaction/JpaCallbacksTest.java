package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.lead;
import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.spring.transaction.FencingOnServersTest.Order;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.hibernate.SessionFactory;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.hibernate.HibernateTransactionManager;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Hibernate never stores an entity that a listener persists after the commit. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class JpaCallbacksTest {

    @Configuration(proxyBeanMethods = false)
    static class Jpa {
        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource database) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(database);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(Order.class.getName()));
            return factory;
        }

        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }

    private static @Nullable Throwable afterCommitOf(OrderApplication leader, Runnable work, Runnable listener) {
        AtomicReference<@Nullable Throwable> thrown = new AtomicReference<>();
        leader.inTransaction(() -> {
            work.run();
            leader.context().publishEvent((Runnable) () -> thrown.set(catchThrowable(listener::run)));
        });
        return thrown.get();
    }

    @Test
    void aCheckpointAfterTheCommitIsRefusedOnlyIfItsEntitiesWouldBeLost() {
        lead(
                runner("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1")
                        .withUserConfiguration(Jpa.class)
                        .withBean(CheckpointOrderTest.Listener.class),
                leader -> {
                    EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(
                            leader.context().getBean(EntityManagerFactory.class));
                    TransactionTemplate own =
                            new TransactionTemplate(leader.context().getBean(JpaTransactionManager.class));
                    own.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);

                    assertThat(afterCommitOf(
                                    leader,
                                    () -> entities.persist(new Order(1)),
                                    () -> leader.state().commit("a", "1")))
                            .isNull();
                    assertThat(afterCommitOf(leader, () -> {}, () -> {
                                leader.inTransaction(() -> entities.persist(new Order(2)));
                                leader.state().commit("b", "2");
                            }))
                            .hasMessageContaining("REQUIRES_NEW");
                    assertThat(afterCommitOf(
                                    leader,
                                    () -> {},
                                    () -> own.executeWithoutResult(status -> {
                                        entities.persist(new Order(3));
                                        leader.state().commit("c", "3");
                                    })))
                            .isNull();

                    assertThat(leader.orders()).containsExactly(1, 3);
                    assertThat(leader.storedState()).isEqualTo(Map.of("a", "1", "c", "3"));
                });
    }

    /** The transaction object of this manager lacks the method that leads to the session. */
    @Test
    void aCheckpointWhoseEntitiesCannotBeCheckedIsWrittenWithOneWarning(CapturedOutput output) {
        lead(
                runner("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1")
                        .withUserConfiguration(Jpa.class)
                        .withBean(CheckpointOrderTest.Listener.class),
                leader -> {
                    var manager = new HibernateTransactionManager(
                            leader.context().getBean(EntityManagerFactory.class).unwrap(SessionFactory.class));
                    manager.addListener(leader.context().getBean(TransactionListener.class));

                    for (String key : List.of("a", "b")) {
                        Runnable listener = () -> leader.state().commit(key, "1");
                        new TransactionTemplate(manager)
                                .executeWithoutResult(status -> leader.context().publishEvent(listener));
                    }

                    assertThat(leader.storedState()).containsOnlyKeys("a", "b");
                    assertThat(output).containsOnlyOnce(EndedTransactionTest.WARNING);
                });
    }
}
