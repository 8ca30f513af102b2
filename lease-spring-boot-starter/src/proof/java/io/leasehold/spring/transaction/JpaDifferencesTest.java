package io.leasehold.spring.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import jakarta.persistence.AttributeConverter;
import jakarta.persistence.Convert;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import jakarta.persistence.LockModeType;
import jakarta.persistence.Version;
import jakarta.validation.ConstraintViolationException;
import jakarta.validation.constraints.Max;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.hibernate.FlushMode;
import org.hibernate.Session;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.support.TransactionTemplate;

/** Hibernate's differences from plain Spring and their remedies, as transactions.md lists them. */
@NullMarked
class JpaDifferencesTest {
    static class Label {
        final String text;

        Label(String text) {
            this.text = text;
        }
    }

    static final class LabelWithEquals extends Label {
        LabelWithEquals(String text) {
            super(text);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof LabelWithEquals label && text.equals(label.text);
        }

        @Override
        public int hashCode() {
            return text.hashCode();
        }
    }

    static class LabelConverter implements AttributeConverter<Label, String> {
        @Override
        public String convertToDatabaseColumn(Label label) {
            return label.text;
        }

        @Override
        public Label convertToEntityAttribute(String text) {
            return text.equals("no equals") ? new Label(text) : new LabelWithEquals(text);
        }
    }

    @Entity(name = "item")
    static class Item {
        @Id
        int id;

        @Version
        int version;

        @Max(99)
        int amount;

        @Convert(converter = LabelConverter.class)
        Label label = new Label("");
    }

    @Configuration(proxyBeanMethods = false)
    static class Jpa {
        @Bean
        LocalContainerEntityManagerFactoryBean entityManagerFactory(DataSource database) {
            LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
            factory.setDataSource(database);
            factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
            factory.setManagedTypes(PersistenceManagedTypes.of(Item.class.getName()));
            factory.setJpaPropertyMap(Map.of("hibernate.hbm2ddl.auto", "create-only"));
            return factory;
        }

        @Bean
        JpaTransactionManager transactionManager(EntityManagerFactory factory) {
            return new JpaTransactionManager(factory);
        }
    }

    @Test
    void aChangeIsStoredInManualFlushModeUnlessItsEntityIsDetached() throws SQLException {
        lead((leader, entities) -> {
            Runnable change = () -> {
                entities.unwrap(Session.class).setHibernateFlushMode(FlushMode.MANUAL);
                entities.find(Item.class, 1).amount++;
            };

            withoutFence(leader, change);
            leader.inTransaction(() -> {
                change.run();
                entities.detach(entities.find(Item.class, 1));
            });
            assertThat(stored(leader, "amount")).containsExactly(0);

            leader.inTransaction(change);
            assertThat(stored(leader, "amount")).containsExactly(1);
        });
    }

    @ParameterizedTest
    @CsvSource({"no equals, 2", "equals, 1"})
    void anEntityIsUpdatedTwiceIfAConvertedFieldLacksEquals(String label, int updates) throws SQLException {
        lead((leader, entities) -> {
            leader.jdbc().update("update item set label = ?", label);
            Runnable change = () -> entities.find(Item.class, 1).amount++;

            withoutFence(leader, change);
            assertThat(stored(leader, "version")).containsExactly(1);

            leader.inTransaction(change);
            assertThat(stored(leader, "version")).containsExactly(1 + updates);
        });
    }

    @Test
    void aViolationIsNotWrappedJustAsAfterTheApplicationsOwnFlush() throws SQLException {
        lead((leader, entities) -> {
            Runnable change = () -> entities.find(Item.class, 1).amount = 100;
            Runnable flushed = () -> {
                change.run();
                entities.flush();
            };

            assertThatThrownBy(() -> withoutFence(leader, change))
                    .isInstanceOf(TransactionSystemException.class)
                    .hasRootCauseInstanceOf(ConstraintViolationException.class);
            assertThatThrownBy(() -> leader.inTransaction(change)).isInstanceOf(ConstraintViolationException.class);
            assertThatThrownBy(() -> withoutFence(leader, flushed)).isInstanceOf(ConstraintViolationException.class);
            assertThatThrownBy(() -> leader.inTransaction(flushed)).isInstanceOf(ConstraintViolationException.class);
            assertThat(stored(leader, "amount")).containsExactly(0);
        });
    }

    @ParameterizedTest
    @CsvSource({"OPTIMISTIC_FORCE_INCREMENT, 1", "PESSIMISTIC_FORCE_INCREMENT, 0"})
    void onlyAnOptimisticIncrementDeadlocksWithACheckpoint(LockModeType mode, int deadlocks) throws SQLException {
        lead((leader, entities) -> {
            CompletableFuture<Boolean> locked = new CompletableFuture<>();
            CompletableFuture<Void> increment =
                    locked.thenRunAsync(() -> leader.inTransaction(() -> entities.find(Item.class, 1, mode)));
            String waiting = "select pid from pg_stat_activity"
                    + " where datname = current_database() and wait_event_type = 'Lock'";

            Throwable failure = catchThrowable(() -> leader.store(1, () -> {
                entities.find(Item.class, 1, LockModeType.PESSIMISTIC_WRITE);
                locked.complete(true);
                await().until(() -> !leader.jdbc().queryForList(waiting).isEmpty());
            }));

            assertThat(Stream.of(failure, catchThrowable(increment::join)).filter(Objects::nonNull))
                    .hasSize(deadlocks)
                    .allSatisfy(thrown -> assertThat(thrown).hasStackTraceContaining("deadlock detected"));
        });
    }

    private static void lead(BiConsumer<OrderApplication, EntityManager> test) throws SQLException {
        OrderApplication.lead(
                OrderApplication.runner(Database.POSTGRESQL.create()).withUserConfiguration(Jpa.class), leader -> {
                    leader.jdbc().update("insert into item (id, version, amount, label) values (1, 0, 0, 'tea')");
                    EntityManagerFactory factory = leader.context().getBean(EntityManagerFactory.class);
                    test.accept(leader, SharedEntityManagerCreator.createSharedEntityManager(factory));
                });
    }

    private static void withoutFence(OrderApplication leader, Runnable work) {
        new TransactionTemplate(leader.context().getBean(JpaTransactionManager.class))
                .executeWithoutResult(status -> work.run());
    }

    private static List<Integer> stored(OrderApplication leader, String column) {
        return leader.jdbc().queryForList("select " + column + " from item", Integer.class);
    }
}
