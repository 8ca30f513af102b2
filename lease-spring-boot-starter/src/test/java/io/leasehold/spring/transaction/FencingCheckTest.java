package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.OrderApplication.runner;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.spring.autoconfigure.CheckOutput;
import io.leasehold.spring.internal.runtime.TestDetection;
import io.leasehold.spring.internal.runtime.TestSlice;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.LeaderState;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** The startup log and {@code --lease.check} say "fenced" only after a check, and name the manager. */
@ExtendWith(OutputCaptureExtension.class)
class FencingCheckTest {
    private static final String LINE = "Transactions of the leader: ";
    private static final String FENCED = LINE + "fenced";

    private final String url = newDatabase();

    private final ApplicationContextRunner inProduction = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withPropertyValues("lease.name=orders", "lease.store=none", "lease.ttl=1h");

    private final ApplicationContextRunner withoutManager = inProduction.withBean(TestDetection.MARK, Object.class);

    static class Service {
        @Transactional
        public void store() {}
    }

    static class Queries {
        @Transactional(readOnly = true)
        public void read() {}

        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        public void send() {}
    }

    static class Expensive extends Service {
        Expensive() {
            throw new IllegalStateException("A lazy bean was created");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement
    static class Enabled {}

    private static String newDatabase() {
        return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    }

    private static void start(ApplicationContextRunner runner) {
        runner.run(context -> assertThat(context).hasNotFailed());
    }

    private static DataSourceTransactionManager managerOn(String url) {
        return new DataSourceTransactionManager(new DriverManagerDataSource(url, "sa", ""));
    }

    @Test
    void theLineAndTheCheckNameTheManager(CapturedOutput log) {
        String line = FENCED + " (transaction manager 'transactionManager')";

        start(runner(url));

        assertThat(log).containsOnlyOnce(LINE).contains(line);
        assertThat(CheckOutput.of(runner(url))).contains("pass  " + line, "exit 0");
    }

    @Test
    void eachManagerHasItsOwnResult(CapturedOutput log) {
        ApplicationContextRunner runner = runner(url)
                .withBean("orders", DataSourceTransactionManager.class, () -> managerOn(url))
                .withBean("archive", DataSourceTransactionManager.class, () -> managerOn(newDatabase()));
        String fenced = FENCED + " (transaction manager 'orders')";
        String unfenced =
                LINE + "not fenced: " + NotFenced.OTHER_DATABASE.reason() + " (transaction manager 'archive')";

        runner.run(context -> assertThat(new OrderApplication(context).health()).startsWith("partly fenced"));

        assertThat(log).contains(fenced, unfenced);
        assertThat(CheckOutput.of(runner)).contains("pass  " + fenced, "warn  " + unfenced, "exit 0");
    }

    @Test
    void aManagerOnTheDataSourceOfTheStateIsTriedToo(CapturedOutput log) {
        ApplicationContextRunner runner = runner(url).withBean(Refusing.class);

        start(runner);

        assertThat(log).contains(LINE + "not known yet", "IllegalStateException");
        assertThat(log).doesNotContain(FENCED).doesNotContain("dummy-secret");
        assertThat(CheckOutput.of(runner)).contains("warn  " + LINE + "not known yet", "exit 0");
    }

    @SuppressWarnings("serial")
    static class Refusing extends DataSourceTransactionManager {
        Refusing(DataSource dataSource) {
            super(dataSource);
        }

        @Override
        protected void prepareTransactionalConnection(Connection connection, TransactionDefinition definition)
                throws SQLException {
            throw new IllegalStateException("dummy-secret");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aDataSourceThatRoutesIsOnlyPartlyFenced(boolean hasDefault, CapturedOutput log) {
        AbstractRoutingDataSource routing = new AbstractRoutingDataSource() {
            @Override
            protected @Nullable Object determineCurrentLookupKey() {
                return null;
            }
        };
        routing.setTargetDataSources(Map.of("tenant", new DriverManagerDataSource(newDatabase())));
        if (hasDefault) {
            routing.setDefaultTargetDataSource(new DriverManagerDataSource(url));
        }

        start(runner(() -> routing, url));

        assertThat(log).contains(LINE + "partly fenced", "Only transactions that reach the state's table are fenced");
        assertThat(CheckOutput.of(runner(() -> routing, url))).contains("warn  " + LINE + "partly fenced", "exit 0");
    }

    @Test
    void anAnnotationWithoutAManagerIsReportedWithTheLeadersMethod(@TempDir Path directory, CapturedOutput log) {
        ApplicationContextRunner runner = withoutManager
                .withPropertyValues("lease.file.path=" + directory)
                .withBean("service", Service.class)
                .withBean("job", OrderApplication.Job.class);
        String[] finding = {"@Transactional has no effect", "Job.run of the bean 'job'", "Declare a transaction manager"
        };

        runner.run(context -> assertThat(new OrderApplication(context).health()).startsWith("not fenced"));

        assertThat(log.toString().lines())
                .anySatisfy(line -> assertThat(line).contains("WARN").contains(finding));
        assertThat(CheckOutput.of(runner)).contains(finding).contains("warn  ", "exit 0");
    }

    @Test
    void anAnnotationOfALazyBeanIsFoundWithoutCreatingIt(CapturedOutput log) {
        start(inProduction.withBean("lazy", Expensive.class, Expensive::new, bean -> bean.setLazyInit(true)));

        assertThat(log).contains("Expensive.store of the bean 'lazy'");
    }

    @Test
    void anAnnotationWithoutTransactionManagementIsReported(CapturedOutput log) {
        start(withoutManager
                .withConfiguration(AutoConfigurations.of(
                        DataSourceAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class))
                .withPropertyValues(
                        "lease.store=jdbc", "lease.jdbc.initialize-schema=always", "spring.datasource.url=" + url)
                .withBean(Service.class));

        assertThat(log)
                .contains("@Transactional has no effect", "Add @EnableTransactionManagement")
                .doesNotContain(FENCED);
    }

    @Test
    void transactionManagementWithoutAManagerFailsTheCheck() {
        assertThat(CheckOutput.of(
                        withoutManager.withUserConfiguration(Enabled.class).withBean(Service.class)))
                .contains("fail  ", "Service.store", "Declare a transaction manager", "exit 1");
    }

    @Test
    void anApplicationThatWritesInNoTransactionIsNotWarned(CapturedOutput log) {
        start(inProduction.withBean(Queries.class));

        assertThat(log).doesNotContain("@Transactional").doesNotContain(LINE);
    }

    @Test
    void aStateInMemoryIsReportedInProduction(CapturedOutput log) {
        DataSourceTransactionManager manager = managerOn(url);
        inProduction.withBean(DataSourceTransactionManager.class, () -> manager).run(context -> {
            await().until(context.getBean(LeaderLease.class)::isHeld);
            LeaderState state = context.getBean(LeaderState.class);
            new TransactionTemplate(manager).executeWithoutResult(status -> state.commit("last", "1"));
        });

        assertThat(log)
                .containsPattern("WARN.*kept in memory and lost")
                .containsPattern("WARN.*is not fenced.*For a new lease, set lease.store=jdbc.*two leaders");
    }

    @Test
    void aTestWithoutADatabaseIsNotWarned(CapturedOutput log) {
        start(withoutManager.withBean(Service.class));

        assertThat(log).doesNotContain("@Transactional");
    }

    @Test
    void aSliceOfTheApplicationIsNotWarned(CapturedOutput log) {
        start(inProduction.withBean(Service.class).withBean(TestSlice.class));

        assertThat(log).doesNotContain("@Transactional");
    }
}
