package io.leasehold.spring.migration;

import io.leasehold.LeaderLease;
import io.leasehold.TestClock;
import io.leasehold.spring.support.PatientStores;
import io.leasehold.spring.support.StarterAutoConfigurations;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;

/** Instances of one application on one H2 database. The time of their leases moves only in {@link #advanceUntil}. */
final class Fleet implements AutoCloseable {
    private final DataSource database =
            new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=60000");
    private final TestClock clock = TestClock.stopped();
    private final Deque<ConfigurableApplicationContext> instances = new ArrayDeque<>();

    DataSource database() {
        return database;
    }

    JdbcClient jdbc() {
        return JdbcClient.create(database);
    }

    ConfigurableApplicationContext startWithoutLeasehold(Consumer<AnnotationConfigApplicationContext> beans) {
        var context = new AnnotationConfigApplicationContext();
        context.registerBean("dataSource", DataSource.class, () -> database);
        context.registerBean(JdbcTransactionManager.class, () -> new JdbcTransactionManager(database));
        context.registerBean("lifecycleProcessor", DefaultLifecycleProcessor.class, Fleet::withLongPhases);
        beans.accept(context);
        context.refresh();
        instances.push(context);
        return context;
    }

    ConfigurableApplicationContext start(Consumer<AnnotationConfigApplicationContext> beans, String... properties) {
        return startWithoutLeasehold(beans.andThen(context -> {
            TestPropertyValues.of(
                            "lease.name=orders",
                            "lease.store=jdbc",
                            "lease.jdbc.initialize-schema=always",
                            "lease.ttl=1h",
                            "lease.renew-interval=1s",
                            "spring.lifecycle.timeout-per-shutdown-phase=1h")
                    .and(properties)
                    .applyTo(context);
            clock.applyTo(context);
            context.registerBean(PatientStores.class);
            context.register(Configurations.getClasses(StarterAutoConfigurations.all()));
        }));
    }

    private static DefaultLifecycleProcessor withLongPhases() {
        var processor = new DefaultLifecycleProcessor();
        processor.setTimeoutPerShutdownPhase(Duration.ofHours(1).toMillis());
        return processor;
    }

    /** Skips one renew interval at a time until the condition holds. */
    void advanceUntil(Callable<Boolean> condition) {
        clock.advanceUntil(Duration.ofSeconds(1), condition);
    }

    static LeaderLease leaseOf(ApplicationContext instance) {
        return instance.getBean(LeaderLease.class);
    }

    @Override
    public void close() {
        instances.forEach(ConfigurableApplicationContext::close);
    }
}
