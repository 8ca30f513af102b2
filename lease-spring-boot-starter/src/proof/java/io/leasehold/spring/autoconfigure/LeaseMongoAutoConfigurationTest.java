package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.mongodb.client.MongoClient;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.mongodb.MongoReplicaSet;
import io.leasehold.mongodb.MongoStores;
import io.leasehold.spring.autoconfigure.internal.StoreFactory;
import io.leasehold.spring.autoconfigure.internal.mongodb.MongoStoreFactory;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.data.mongodb.autoconfigure.DataMongoAutoConfiguration;
import org.springframework.boot.mongodb.autoconfigure.MongoAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;

/** How the starter finds the client and the database, with Spring Boot's own auto-configuration and a real server. */
class LeaseMongoAutoConfigurationTest {
    private final MongoReplicaSet server = MongoReplicaSet.shared();
    private final String database = MongoReplicaSet.newDatabase();

    private final ApplicationContextRunner plain = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withPropertyValues("lease.name=orders", "lease.ttl=1h", "lease.store=mongodb");
    private final ApplicationContextRunner boot = plain.withConfiguration(
                    AutoConfigurations.of(MongoAutoConfiguration.class))
            .withPropertyValues("spring.mongodb.uri=" + server.uri().replace("/?", "/" + database + "?"));
    private final ApplicationContextRunner springData =
            boot.withConfiguration(AutoConfigurations.of(DataMongoAutoConfiguration.class));

    private static void assertLeadsIn(String namespace, ApplicationContextRunner runner) {
        runner.run(context -> {
            await().until(context.getBean(LeaderLease.class)::isHeld);
            assertThat(context.getBean(LeaseStore.class).location())
                    .isEqualTo("mongodb:" + namespace + "/leases/orders");
            assertThat(context.getBean(StateStore.class).location())
                    .isEqualTo("mongodb:" + namespace + "/states/orders");
        });
    }

    private static void assertRefused(ApplicationContextRunner runner, String... message) {
        runner.run(context -> assertThat(context)
                .getFailure()
                .rootCause()
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContainingAll(message));
    }

    @Test
    void theDatabaseOfTheUriIsTheDefault() {
        assertLeadsIn(database + ".leasehold", springData);
        assertLeadsIn(database + ".leasehold", boot);
    }

    @Test
    void springBootsPropertyOverridesTheUri() {
        String property = "spring.mongodb.database=" + database + "_b";

        assertLeadsIn(database + "_b.leasehold", springData.withPropertyValues(property));
        assertLeadsIn(database + "_b.leasehold", boot.withPropertyValues(property));
    }

    @Test
    void theApplicationsOwnFactoryNamesTheDatabase() {
        try (MongoClient client = server.newClient()) {
            assertLeadsIn(
                    database + "_own.leasehold",
                    springData
                            .withBean(MongoClient.class, server::newClient)
                            .withBean(
                                    MongoDatabaseFactory.class,
                                    () -> new SimpleMongoClientDatabaseFactory(client, database + "_own")));
        }
    }

    @Test
    void aFactoryThatMayChooseATenantRequiresTheProperty() {
        try (MongoClient client = server.newClient()) {
            ApplicationContextRunner tenants = plain.withBean(MongoClient.class, server::newClient)
                    .withBean(
                            MongoDatabaseFactory.class,
                            () -> new SimpleMongoClientDatabaseFactory(client, database) {});

            assertRefused(tenants, "may depend on the thread or tenant", "Set lease.mongodb.database");
            assertLeadsIn(
                    database + ".elections",
                    tenants.withPropertyValues(
                            "lease.mongodb.database=" + database, "lease.mongodb.collection=elections"));
        }
    }

    @Test
    void aClientWithoutADatabaseRequiresTheProperty() {
        ApplicationContextRunner onlyAClient = plain.withBean(MongoClient.class, server::newClient);

        assertRefused(onlyAClient, "names no MongoDB database", "Set lease.mongodb.database");
        assertRefused(boot.withPropertyValues("spring.mongodb.uri=" + server.uri()), "names no MongoDB database");
        assertLeadsIn(database + ".leasehold", onlyAClient.withPropertyValues("lease.mongodb.database=" + database));
    }

    @Test
    void anInvalidNameIsRefusedWithItsProperty() {
        assertRefused(boot.withPropertyValues("lease.mongodb.collection=a$b"), "lease.mongodb.collection is 'a$b'");
        assertRefused(boot.withPropertyValues("lease.mongodb.database=local"), "lease.mongodb.database is 'local'");
        assertRefused(
                boot.withPropertyValues("spring.mongodb.database=admin"),
                "The application's MongoDB database is 'admin'",
                "Set lease.mongodb.database");
    }

    @Test
    void severalClientsRequireAPrimaryOne() {
        ApplicationContextRunner one = plain.withPropertyValues("lease.mongodb.database=" + database)
                .withBean("first", MongoClient.class, server::newClient);

        assertRefused(one.withBean("second", MongoClient.class, server::newClient), "several MongoClient", "@Primary");
        assertLeadsIn(
                database + ".leasehold",
                one.withBean("second", MongoClient.class, server::newClient, bean -> bean.setPrimary(true)));
    }

    @Test
    void aMissingClientOrDriverIsNamed() {
        assertRefused(plain, "com.mongodb.client.MongoClient bean", "A reactive client can't be used");
        assertRefused(
                plain.withClassLoader(new FilteredClassLoader("com.mongodb")),
                "lease.store is 'mongodb'",
                "spring-boot-starter-mongodb");
    }

    @Test
    void springDataAndSpringBootsModuleAreOptional() {
        String data = "org.springframework.data";
        String module = "org.springframework.boot.mongodb";
        boot.run(context -> {
            assertThat(locationWithout(context, null, data)).startsWith("mongodb:" + database + ".");
            assertThat(locationWithout(context, "named", data, module)).startsWith("mongodb:named.");
            assertThatThrownBy(() -> locationWithout(context, null, data, module))
                    .hasMessageContaining("Set lease.mongodb.database");
        });
    }

    /** Loads the factory again, so that it can't link to the hidden packages. */
    private static String locationWithout(BeanFactory beans, @Nullable String property, String... packages)
            throws Exception {
        Class<?> type = MongoStoreFactory.class;
        URL[] classes = {type.getProtectionDomain().getCodeSource().getLocation()};
        try (FilteredClassLoader parent =
                        new FilteredClassLoader(Stream.concat(Stream.of(packages), Stream.of(type.getPackageName()))
                                .toArray(String[]::new));
                URLClassLoader loader = new URLClassLoader(classes, parent)) {
            StoreFactory factory = (StoreFactory) loader.loadClass(type.getName())
                    .getConstructor(String.class, String.class, BeanFactory.class)
                    .newInstance(property, "leasehold", beans);
            return factory.leaseStore(LeaseSettings.builder("orders").build()).location();
        }
    }

    @Test
    void onlyTheStateCanBeInMongoDb(@TempDir Path directory) {
        boot.withPropertyValues("lease.store=file", "lease.file.path=" + directory, "lease.state.store=mongodb")
                .run(context -> {
                    LeaderLease lease = context.getBean(LeaderLease.class);
                    await().until(lease::isHeld);
                    lease.state().commit("offset", "1");

                    assertThat(context.getBean(MongoClient.class)
                                    .getDatabase(database)
                                    .getCollection("leasehold")
                                    .distinct("_id", String.class))
                            .containsExactly("states/orders");
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theLeaseIsReleasedBeforeTheClientCloses(boolean lazy) throws Exception {
        springData
                .withInitializer(context -> {
                    if (lazy) {
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor());
                    }
                })
                .run(context -> await().until(context.getBean(LeaderLease.class)::isHeld));

        try (MongoClient client = server.newClient()) {
            MongoStores stores =
                    MongoStores.of(client, new MongoStores.Options(database, "leasehold", Duration.ofMinutes(1)));
            assertThat(Objects.requireNonNull(stores.lease("orders").read().record())
                            .released())
                    .isTrue();
        }
    }

    @Test
    void theCheckPassesWithoutWriting() {
        assertThat(CheckOutput.of(springData))
                .contains("pass  lease at mongodb:" + database, "pass  state at mongodb:" + database, "exit 0")
                .doesNotContain("warn  ");
        try (MongoClient client = server.newClient()) {
            assertThat(client.getDatabase(database).listCollectionNames()).isEmpty();
        }
    }

    @Test
    void theCheckFailsWithAWrongPassword() {
        assertThat(CheckOutput.of(boot.withPropertyValues(
                        "lease.mongodb.database=" + database,
                        "spring.mongodb.uri=" + server.uri("dummy", "wrong-dummy"))))
                .contains("fail  lease at mongodb:" + database, "refused the client's credentials", "exit 1")
                .doesNotContain("wrong-dummy");
    }
}
