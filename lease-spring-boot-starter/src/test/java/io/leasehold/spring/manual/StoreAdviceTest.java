package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

import com.mongodb.client.MongoClient;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.leasehold.LeaderLease;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.store.LeaseConfigurationException;
import io.lettuce.core.RedisClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.jdbc.DataSourceBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import software.amazon.awssdk.services.s3.S3Client;

/** The first error of an application without a usable store names the next step. */
@Tag("slow")
class StoreAdviceTest {
    private final ApplicationContextRunner plain = Applications.with();

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({
        "jdbc, lease.name=orders",
        "jdbc, lease.leases.orders.ttl=1h",
        "jdbc, lease.store=",
        "file, lease.name=orders",
        "none, lease.name=orders"
    })
    void thePrintedLinesStartTheApplication(String store, String property) {
        ApplicationContextRunner runner = Applications.with("jdbc").withPropertyValues(property);

        assertLeadsWith(runner, lines(runner, store).replace("<absolute path>", directory.toString()));
    }

    @Test
    void theAdviceLetsTheUserChooseAmongSeveralDataSources() {
        ApplicationContextRunner runner = Applications.with("jdbc")
                .withBean("orders", DataSource.class, StoreAdviceTest::database)
                .withBean("reports", DataSource.class, StoreAdviceTest::database);

        assertLeadsWith(runner, lines(runner, "jdbc").replace("<one of orders, reports>", "reports"));
    }

    @Test
    void onlyTheStoresThatTheApplicationCanUseAreListed() {
        assertThat(offered(plain.withClassLoader(new FilteredClassLoader(KubernetesClient.class, S3Client.class))))
                .containsExactly("file", "none");
        assertThat(failure(plain).action()).contains("further library or bean: jdbc, mongodb, redis.");
        assertThat(offered(plain.withBean(DataSource.class, StoreAdviceTest::database)
                        .withBean(MongoClient.class, () -> mock(MongoClient.class))
                        .withUserConfiguration(LettuceForTheLease.class)))
                .containsExactly("jdbc", "mongodb", "kubernetes", "redis", "s3", "file", "none");
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease.leases.outbox.partitions=2", "lease.state.store=none", "lease.file.path= "})
    void otherPropertiesChooseNoStore(String property) {
        assertThat(failure(plain.withPropertyValues(property)).problem()).startsWith("No store is chosen");
    }

    @Test
    void ifAnotherLeaseHasADirectoryTheErrorNamesTheOneWithout() {
        assertThat(failure(plain.withPropertyValues(
                        "lease.leases.orders.file.path=" + directory, "lease.leases.reports.ttl=1h")))
                .hasMessageContaining("Set lease.file.path or lease.leases.reports.file.path");
    }

    @Test
    void eachReasonForAMissingDataSourceHasItsRemedy() {
        ApplicationContextRunner jdbc = plain.withPropertyValues("lease.store=jdbc");

        assertThat(failure(jdbc.withClassLoader(new FilteredClassLoader(DataSourceBuilder.class))))
                .hasMessageContaining("Add spring-boot-starter-jdbc");
        assertThat(failure(jdbc))
                .hasMessageContainingAll("connection pool", "includes DataSourceAutoConfiguration")
                .hasMessageNotContaining("spring-boot-starter-jdbc");
        assertThat(failure(jdbc.withUserConfiguration(Excluding.class)))
                .hasMessageContaining("DataSourceAutoConfiguration is excluded");
        assertThat(failure(jdbc.withBean(DataSource.class, StoreAdviceTest::database)
                        .withClassLoader(new FilteredClassLoader(DependsOnDatabaseInitialization.class))))
                .hasMessageContaining("spring-boot-sql as well as the DataSource");
    }

    @ParameterizedTest
    @ValueSource(strings = {"jdbc", "mongodb", "kubernetes", "redis", "s3"})
    void aLibraryThatIsThereIsNotAskedFor(String store) {
        ApplicationContextRunner runner = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
                .withBean(DataSource.class, StoreAdviceTest::database)
                .withUserConfiguration(LettuceForTheLease.class)
                .withPropertyValues("lease.name=orders", "lease.store=" + store);

        assertThat(failure(runner)).hasMessageContaining("auto-configuration for that store. It wasn't applied");
    }

    @Test
    void aReactiveMongoClientIsNotEnough() {
        assertThat(failure(plain.withPropertyValues("lease.store=mongodb")
                        .withClassLoader(new FilteredClassLoader(MongoClient.class))))
                .hasMessageContainingAll("synchronous driver", "A reactive client can't be used");
    }

    @Test
    void aRedisFactoryOfAnotherTypeIsNamed() {
        ApplicationContextRunner redis = plain.withPropertyValues("lease.store=redis");

        assertThat(failure(redis.withUserConfiguration(UndeclaredLettuce.class)))
                .hasMessageContainingAll("[cache] have another type", "return type of its @Bean method");
        assertThat(failure(
                        redis.withBean("jedis", RedisConnectionFactory.class, () -> mock(RedisConnectionFactory.class))
                                .withClassLoader(new FilteredClassLoader(RedisClient.class))))
                .hasMessageContainingAll("[jedis] have another type", "Add io.lettuce:lettuce-core")
                .hasMessageNotContaining("spring-boot-starter-data-redis");
    }

    @Test
    void aLettuceFactoryForTheLeaseAloneIsFound() {
        // The mock has no client, which only a store that has found it can notice.
        assertThat(failure(
                        plain.withPropertyValues("lease.store=redis").withUserConfiguration(LettuceForTheLease.class)))
                .hasMessageContaining("the LettuceConnectionFactory has not been started");
    }

    @Test
    void aBrokenKubeconfigIsNotBlamedOnTheLibrary() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Path kubeconfig = Files.writeString(directory.resolve("config"), """
                    current-context: test
                    contexts: [{name: test, context: {cluster: test, namespace: test}}]
                    clusters: [{name: test, cluster: {server: "https://127.0.0.1:%d", certificate-authority: missing.crt}}]
                    """.formatted(server.getLocalPort()));

            plain.withPropertyValues("lease.store=kubernetes")
                    .withSystemProperties("kubeconfig=" + kubeconfig, "kubernetes.auth.tryServiceAccount=false")
                    .run(context ->
                            assertThat(context).getFailure().cause().hasMessageContaining("correct the kubeconfig"));
        }
    }

    private static void assertLeadsWith(ApplicationContextRunner runner, String lines) {
        runner.withPropertyValues(
                        lines.lines().filter(line -> !line.startsWith("#")).toArray(String[]::new))
                .run(context -> await().until(context.getBean(LeaderLease.class)::isHeld));
    }

    private static String lines(ApplicationContextRunner runner, String store) {
        return Stream.of(failure(runner).action().split("\n\n"))
                .filter(block -> block.contains("lease.store=" + store))
                .findFirst()
                .orElseThrow();
    }

    private static List<String> offered(ApplicationContextRunner runner) {
        return failure(runner)
                .action()
                .lines()
                .filter(line -> line.startsWith("lease.store="))
                .map(line -> line.substring("lease.store=".length()))
                .toList();
    }

    private static LeaseConfigurationException failure(ApplicationContextRunner runner) {
        List<Throwable> causes = new ArrayList<>();
        runner.run(context ->
                causes.add(assertThat(context).getFailure().rootCause().actual()));
        return (LeaseConfigurationException) causes.get(0);
    }

    private static DataSource database() {
        return new DriverManagerDataSource("jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1");
    }

    @Configuration(proxyBeanMethods = false)
    @ImportAutoConfiguration(value = DataSourceAutoConfiguration.class, exclude = DataSourceAutoConfiguration.class)
    static class Excluding {}

    @Configuration(proxyBeanMethods = false)
    static class LettuceForTheLease {
        @Bean(defaultCandidate = false)
        LettuceConnectionFactory leaseRedis() {
            return mock(LettuceConnectionFactory.class);
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class UndeclaredLettuce {
        @Bean
        RedisConnectionFactory cache() {
            return mock(LettuceConnectionFactory.class);
        }
    }
}
