package io.leasehold.spring.transaction;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.mockito.Mockito.RETURNS_MOCKS;
import static org.mockito.Mockito.mock;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.interceptor.MatchAlwaysTransactionAttributeSource;
import org.springframework.transaction.interceptor.TransactionInterceptor;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionOperations;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Pins the internals of Spring and Hibernate that {@link EndedTransaction} relies on, and shows what happens without them.
 * {@code .ci/test-boot-versions} also runs this class, so it uses no other test code.
 */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class EndedTransactionTest {
    static final String WARNING = "stored even if the callback's rows are lost";

    private static final String ADAPT = "Adapt EndedTransaction to this version of Spring or Hibernate";
    private static final DataSource DATABASE = new DriverManagerDataSource("jdbc:h2:mem:");
    private static final EntityManagerFactory HIBERNATE = hibernate();

    private final Fencing fencing = new Fencing(mock(), false);

    @Entity
    static class Note {
        @Id
        int id = 1;
    }

    private static EntityManagerFactory hibernate() {
        var factory = new LocalContainerEntityManagerFactoryBean();
        factory.setDataSource(DATABASE);
        factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        factory.setManagedTypes(PersistenceManagedTypes.of(Note.class.getName()));
        factory.afterPropertiesSet();
        return Objects.requireNonNull(factory.getObject());
    }

    @AfterAll
    static void close() {
        HIBERNATE.close();
    }

    @SuppressWarnings("serial")
    static Stream<AbstractPlatformTransactionManager> managers() {
        return Stream.of(
                        new DataSourceTransactionManager(DATABASE),
                        new JdbcTransactionManager(DATABASE) {},
                        new JpaTransactionManager(HIBERNATE),
                        new JpaTransactionManager(HIBERNATE) {})
                .map(EndedTransactionTest::observed);
    }

    static Stream<AbstractPlatformTransactionManager> jpaManagers() {
        return managers().filter(JpaTransactionManager.class::isInstance);
    }

    private static AbstractPlatformTransactionManager observed(AbstractPlatformTransactionManager manager) {
        manager.addListener(new TransactionListener(mock(), mock()));
        return manager;
    }

    private void checkpoint() {
        CurrentTransaction unused = TransactionStack.forCheckpoint(fencing);
    }

    /** Returns what the callback has thrown. */
    private static @Nullable Throwable afterCommit(AbstractPlatformTransactionManager manager, Runnable callback) {
        AtomicReference<@Nullable Throwable> thrown = new AtomicReference<>(new AssertionError("No callback"));
        new TransactionTemplate(manager)
                .executeWithoutResult(status ->
                        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                            @Override
                            public void afterCommit() {
                                thrown.set(catchThrowable(callback::run));
                            }
                        }));
        return thrown.get();
    }

    private static void assertRefused(@Nullable Throwable thrown) {
        assertThat(thrown).as(ADAPT).hasMessageContaining("can't be part of a transaction that has ended");
    }

    @ParameterizedTest
    @MethodSource("managers")
    void aPlainCallbackIsNeitherRefusedNorWarned(AbstractPlatformTransactionManager manager, CapturedOutput output) {
        assertThat(afterCommit(manager, this::checkpoint)).as(ADAPT).isNull();
        assertThat(output).as(ADAPT).doesNotContain(WARNING);
    }

    @ParameterizedTest
    @MethodSource("managers")
    void aTemplateOrAMethodThatJoinsAfterTheCommitIsRefused(AbstractPlatformTransactionManager manager) {
        ProxyFactory method = new ProxyFactory((Runnable) this::checkpoint);
        method.addAdvice(
                new TransactionInterceptor((TransactionManager) manager, new MatchAlwaysTransactionAttributeSource()));

        assertRefused(afterCommit(manager, (Runnable) method.getProxy()));
        assertRefused(afterCommit(
                manager, () -> new TransactionTemplate(manager).executeWithoutResult(status -> checkpoint())));
    }

    @ParameterizedTest
    @MethodSource("jpaManagers")
    void anEntityThatHibernateWouldDiscardIsRefused(AbstractPlatformTransactionManager manager) {
        EntityManager entities = SharedEntityManagerCreator.createSharedEntityManager(HIBERNATE);

        assertRefused(afterCommit(manager, () -> {
            entities.persist(new Note());
            checkpoint();
        }));
    }

    @Test
    void aProviderWithoutHibernatesMethodIsReportedOnce(CapturedOutput output) {
        var manager = observed(new JpaTransactionManager(mock(EntityManagerFactory.class, RETURNS_MOCKS)));

        assertThat(afterCommit(manager, this::checkpoint)).isNull();
        assertThat(afterCommit(manager, this::checkpoint)).isNull();

        assertThat(output).containsOnlyOnce(WARNING).contains("JPA provider", "REQUIRES_NEW");
    }

    /** The test stands in for a version of Spring that runs the callbacks from another class. */
    @Test
    void aCallbackFromAnUnknownClassIsReportedOnce(CapturedOutput output) {
        var manager = observed(new DataSourceTransactionManager(DATABASE));
        TransactionStatus status = manager.getTransaction(null);
        try {
            TransactionSynchronizationManager.getSynchronizations().forEach(TransactionSynchronization::afterCommit);
            checkpoint();
            checkpoint();
        } finally {
            manager.commit(status);
        }

        assertThat(output).containsOnlyOnce(WARNING).contains("the Spring classes", "REQUIRES_NEW");
    }

    /** Spring's template without a transaction stands in for a new kind of transactional scope. */
    @Test
    void anUnknownClassOfSpringWithinTheCallbackIsReported(CapturedOutput output) {
        var manager = observed(new DataSourceTransactionManager(DATABASE));

        assertThat(afterCommit(
                        manager,
                        () -> TransactionOperations.withoutTransaction().executeWithoutResult(status -> checkpoint())))
                .isNull();

        assertThat(output).containsOnlyOnce(WARNING);
    }
}
