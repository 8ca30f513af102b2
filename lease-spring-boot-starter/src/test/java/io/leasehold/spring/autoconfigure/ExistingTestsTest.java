package io.leasehold.spring.autoconfigure;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateStore;
import java.nio.file.Path;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.config.RuntimeBeanReference;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;

/** The errors that an application's tests get once it has the starter name a remedy, and that remedy works. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class ExistingTestsTest {
    private static final Map<String, Object> APPLICATION_YML = Map.of(
            "lease.name", "orders",
            "lease.ttl", "1h",
            "lease.store", "jdbc",
            "lease.jdbc.initialize-schema", "always",
            "lease.jdbc.table", "leaders");

    private final DataSource database =
            new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    private final JdbcTemplate jdbc = new JdbcTemplate(database);
    private final ApplicationContextRunner withoutDatabase = configured(
            new ApplicationContextRunner()
                    .withConfiguration(StarterAutoConfigurations.all())
                    .withUserConfiguration(Counter.class),
            APPLICATION_YML);
    private final ApplicationContextRunner withDatabase = withoutDatabase
            .withBean(DataSource.class, () -> database)
            .withBean(DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(database))
            .withUserConfiguration(Transactions.class);

    @Test
    void aContextWithoutADataSourceNamesTheAnnotationAndRunsWithoutAStore(CapturedOutput output) {
        withoutDatabase.run(context ->
                assertThat(context).getFailure().rootCause().hasMessageContaining("In a test, use @LeaseTest."));

        assertItWorks(withoutDatabase.withPropertyValues("lease.store=none"));
        assertThat(output).doesNotContain("is unknown and has no effect");
    }

    @ParameterizedTest
    @ValueSource(strings = {"jdbc", "none"})
    void anUnavailableStateStoreNamesTheAnnotationAndCanBeOverridden(String store) {
        ApplicationContextRunner application = configured(withoutDatabase, Map.of("lease.state.store", "jdbc"));
        application
                .withPropertyValues("lease.store=" + store)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContaining("In a test, use @LeaseTest."));

        assertItWorks(application.withPropertyValues("lease.store=none", "lease.state.store="));
    }

    @Test
    void emptyPathsOverrideThoseOfTheApplication(@TempDir Path directory) {
        Map<String, Object> paths = Map.of(
                "lease.file.path", directory.resolve("lease").toString(),
                "lease.state.path", directory.resolve("state").toString());

        assertItWorks(configured(withoutDatabase, paths)
                .withPropertyValues("lease.store=none", "lease.file.path=", "lease.state.path="));

        assertThat(directory).isEmptyDirectory();
    }

    @Test
    void missingTablesNameTheAnnotation() {
        withDatabase
                .withPropertyValues("lease.jdbc.initialize-schema=never")
                .run(context -> assertThat(context)
                        .getFailure()
                        .cause()
                        .hasMessageContainingAll("There is no table leaders", "In a test, use @LeaseTest")
                        .hasMessageNotContainingAny("?", "SQL statement"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"delete from ", "truncate table "})
    void emptiedTablesNameTheAnnotation(String cleaner) {
        withDatabase.run(context -> {
            Counter counter = context.getBean(Counter.class);
            await().until(() ->
                    context.getBean(LeaderLifecycle.class).listeners().stage() == Stage.STARTED);
            jdbc.execute(cleaner + "leaders");
            jdbc.execute(cleaner + "lease_state");

            assertThatException()
                    .isThrownBy(counter::count)
                    .withMessageContaining("If a test has emptied the tables, use @LeaseTest");
        });
    }

    @Test
    void withThePropertyACleanerFindsNoTableOfTheLease() {
        assertItWorks(withDatabase.withPropertyValues("lease.store=none"));

        assertThat(jdbc.queryForList("show tables")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            classes = {LeaderState.class, LeaderLease.class, LeaderLifecycle.class, Partitions.class, StateStore.class})
    void aDisabledStarterNamesTheProperty(Class<?> type, CapturedOutput output) {
        refuse(type, Application.class, "lease.enabled=off");

        assertThat(output)
                .contains("APPLICATION FAILED TO START", type.getName(), "lease.enabled is false", "lease.store=none")
                .doesNotContain("Consider defining a bean");
    }

    @Test
    void aDisabledStarterNamesTheBeanThatNeedsIt(CapturedOutput output) {
        assertThatException()
                .isThrownBy(() -> new SpringApplicationBuilder(Application.class, Counter.class)
                        .web(WebApplicationType.NONE)
                        .run("--lease.enabled=false"));

        assertThat(output)
                .contains(
                        "The bean 'existingTestsTest.Counter' needs", "In a test, use @LeaseTest", "lease.store=none");
    }

    @ParameterizedTest
    @CsvSource({
        "lease.name=orders, 'lease.state.store is none, so the lease has no state'",
        "lease.leases.feeds.partitions=1, Consider defining a bean"
    })
    void aMissingStateNamesThePropertyOnlyIfThatIsTheCause(String lease, String text, CapturedOutput output) {
        refuse(LeaderState.class, Application.class, lease, "lease.store=none", "lease.state.store=none");

        assertThat(output).contains("APPLICATION FAILED TO START", text);
    }

    @Test
    void aSliceNamesTheAnnotation(CapturedOutput output) {
        refuse(LeaderState.class, Transactions.class, "spring.boot.enableautoconfiguration=false");

        assertThat(output).contains("APPLICATION FAILED TO START", "@LeaseTest");
    }

    @Test
    void otherMissingBeansAreLeftToSpringBoot(CapturedOutput output) {
        refuse(DataSource.class, Application.class, "lease.enabled=false");
        refuse(Partitions.class, Application.class, "lease.name=orders", "lease.store=none");

        assertThat(output)
                .contains("Consider defining a bean of type '" + DataSource.class.getName())
                .contains("Consider defining a bean of type '" + Partitions.class.getName())
                .doesNotContain("lease.enabled is false, so");
    }

    /** Starts an application that injects a bean of the type into a constructor. */
    private static void refuse(Class<?> needed, Class<?> configuration, String... properties) {
        RootBeanDefinition user = new RootBeanDefinition(Needs.class);
        user.getConstructorArgumentValues().addGenericArgumentValue(new RuntimeBeanReference(needed));
        assertThatException()
                .isThrownBy(() -> new SpringApplicationBuilder(configuration)
                        .web(WebApplicationType.NONE)
                        .properties(properties)
                        .initializers(
                                (GenericApplicationContext context) -> context.registerBeanDefinition("job", user))
                        .run());
    }

    private static void assertItWorks(ApplicationContextRunner test) {
        test.run(context -> {
            context.getBean(Counter.class).count();
            assertThat(context.getBean(LeaderState.class).get("count")).contains("1");
        });
    }

    /** The properties of a test override these. */
    private static ApplicationContextRunner configured(ApplicationContextRunner runner, Map<String, Object> file) {
        return runner.withInitializer(context ->
                context.getEnvironment().getPropertySources().addLast(new MapPropertySource(file.toString(), file)));
    }

    record Needs(Object bean) {}

    static class Counter {
        private final LeaderState state;

        Counter(LeaderState state) {
            this.state = state;
        }

        @LeaderOnly(onStandby = SKIP)
        @Transactional
        void count() {
            state.commit("count", "1");
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(LeaseAutoConfiguration.class)
    static class Application {}
}
