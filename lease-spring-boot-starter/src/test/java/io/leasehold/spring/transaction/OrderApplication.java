package io.leasehold.spring.transaction;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateStore;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowingConsumer;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.annotation.Transactional;

/** A leader that stores orders under a primary key. */
record OrderApplication(ApplicationContext context) {
    static class Job {
        @LeaderOnly(onStandby = SKIP)
        @Transactional
        public void run(Runnable work) {
            work.run();
        }
    }

    static ApplicationContextRunner runner(String url) {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        DataSourceAutoConfiguration.class,
                        DataSourceTransactionManagerAutoConfiguration.class,
                        TransactionAutoConfiguration.class))
                .withConfiguration(StarterAutoConfigurations.all())
                .withUserConfiguration(PatientFencingCheck.class)
                .withBean(Job.class)
                .withPropertyValues(
                        "lease.name=orders",
                        "lease.store=jdbc",
                        "lease.ttl=1h",
                        "lease.jdbc.initialize-schema=always",
                        "spring.datasource.url=" + url);
    }

    /** The application and the lease each have a data source. */
    static ApplicationContextRunner runner(Supplier<DataSource> application, String leaseUrl) {
        return runner(leaseUrl)
                .withBean("application", DataSource.class, application, definition -> definition.setPrimary(true))
                .withBean("ofLease", DataSource.class, () -> new DriverManagerDataSource(leaseUrl))
                .withPropertyValues("lease.jdbc.data-source=ofLease");
    }

    static void lead(ApplicationContextRunner runner, ThrowingConsumer<OrderApplication> test) {
        runner.run(context -> {
            LeaderLifecycle lifecycle = context.getBean(LeaderLifecycle.class);
            await().until(() -> lifecycle.listeners().stage() == Stage.STARTED);
            OrderApplication application = new OrderApplication(context);
            application.jdbc().execute("create table orders (number int primary key)");
            test.accept(application);
        });
    }

    JdbcTemplate jdbc() {
        return new JdbcTemplate(context.getBean(DataSource.class));
    }

    LeaderState state() {
        return context.getBean(LeaderState.class);
    }

    void inTransaction(Runnable work) {
        context.getBean(Job.class).run(work);
    }

    void insert(int number) {
        jdbc().update("insert into orders values (?)", number);
    }

    /** Stores an order with its checkpoint. */
    void store(int number, Runnable beforeCommit) {
        inTransaction(() -> {
            insert(number);
            state().commit("last", Integer.toString(number));
            beforeCommit.run();
        });
    }

    List<Integer> orders() {
        return jdbc().queryForList("select number from orders order by number", Integer.class);
    }

    Map<String, String> storedState() {
        return context.getBean(StateStore.class).snapshot();
    }

    /** Opens the state as another instance does that has claimed the lease. */
    void takeOver() {
        context.getBean(StateStore.class).open(2, "successor", "jdbc:lease/orders");
    }

    /** Waits, because the startup check continues in the background on a slow machine. */
    String health() {
        HealthIndicator indicator = context.getBean("leaseHealthIndicator", HealthIndicator.class);
        return await().until(
                        () -> String.valueOf(Objects.requireNonNull(indicator.health())
                                .getDetails()
                                .getOrDefault("transactions", "")),
                        text -> !text.isEmpty());
    }

    /** Ends the term. */
    void assertFenced() {
        assertThat(health()).isEqualTo("fenced");
        store(1, () -> {});
        assertThatThrownBy(() -> inTransaction(() -> {
                    insert(2);
                    takeOver();
                }))
                .hasStackTraceContaining("TransactionManager");
        assertThat(orders()).containsExactly(1);
        assertThat(storedState()).isEqualTo(Map.of("last", "1"));
    }
}
