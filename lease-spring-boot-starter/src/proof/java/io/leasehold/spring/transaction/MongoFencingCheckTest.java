package io.leasehold.spring.transaction;

import static io.leasehold.spring.transaction.MongoOrders.patiently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import io.leasehold.mongodb.MongoReplicaSet;
import io.leasehold.mongodb.MongoStandalone;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.autoconfigure.CheckOutput;
import java.util.List;
import org.assertj.core.api.ThrowingConsumer;
import org.bson.Document;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.config.BeanDefinitionCustomizer;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.data.mongodb.SessionSynchronization;
import org.springframework.data.mongodb.core.MongoOperations;
import org.springframework.data.mongodb.core.MongoTemplate;
import org.springframework.data.mongodb.core.SimpleMongoClientDatabaseFactory;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;

/** What the startup log and {@code --lease.check} say about transactions on real MongoDB servers. */
@ExtendWith(OutputCaptureExtension.class)
class MongoFencingCheckTest {
    private static final String LINE = "Transactions of the leader: ";
    private static final String FENCED = LINE + "fenced";
    private static final String UNJOINED = "' doesn't join";
    private static final BeanDefinitionCustomizer LAZY = bean -> bean.setLazyInit(true);

    @Configuration(proxyBeanMethods = false)
    static class Templates {
        @Bean
        MongoTemplate mongoTemplate(MongoDatabaseFactory factory) {
            return new MongoTemplate(factory);
        }

        @Bean
        MongoOperations onClient(MongoClient client, MongoDatabaseFactory factory) {
            return new MongoTemplate(client, factory.getMongoDatabase().getName());
        }

        @Bean
        MongoTemplate never(MongoDatabaseFactory factory) {
            MongoTemplate template = new MongoTemplate(factory);
            template.setSessionSynchronization(SessionSynchronization.NEVER);
            return template;
        }

        /** Begins a transaction of its own, which commits after the checkpoint. */
        @Bean
        MongoTemplate always(MongoClient client) {
            MongoTemplate template = new MongoTemplate(client, MongoReplicaSet.newDatabase());
            template.setSessionSynchronization(SessionSynchronization.ALWAYS);
            return template;
        }
    }

    @Configuration(proxyBeanMethods = false)
    static class LazyTemplate {
        @Bean
        MongoTemplate mongoTemplate(MongoDatabaseFactory factory) {
            return new MongoTemplate(factory);
        }

        @Bean
        @Lazy
        MongoTemplate late(MongoClient client) {
            return new MongoTemplate(client, "other");
        }
    }

    /** Each template has a manager. The second factory needs a tenant, which no thread has at startup. */
    @Configuration(proxyBeanMethods = false)
    static class TwoFactories {
        private final MongoDatabaseFactory ofTenants;

        TwoFactories(MongoClient client) {
            ofTenants = new SimpleMongoClientDatabaseFactory(client, "unused") {
                @Override
                public MongoDatabase getMongoDatabase() {
                    throw new IllegalStateException("No tenant");
                }
            };
        }

        @Bean
        MongoTemplate mongoTemplate(MongoDatabaseFactory factory) {
            return new MongoTemplate(factory);
        }

        @Bean
        MongoTemplate tenants(MongoTemplate mongoTemplate) {
            return new MongoTemplate(ofTenants, mongoTemplate.getConverter());
        }

        @Bean
        MongoTransactionManager tenantTransactions() {
            return new MongoTransactionManager(ofTenants);
        }
    }

    @BeforeAll
    static void speedUp() {
        MongoReplicaSet.shared().flushJournalOften();
    }

    private static ApplicationContextRunner withManager(String... database) {
        return MongoOrders.runner(database)
                .withBean(OrderApplication.Job.class)
                .withUserConfiguration(MongoOrders.Transactions.class);
    }

    private static ApplicationContextRunner with(Class<?> configuration) {
        return withManager(MongoOrders.newDatabase()).withUserConfiguration(configuration);
    }

    private static void lead(ApplicationContextRunner runner, ThrowingConsumer<OrderApplication> test) {
        runner.run(context -> {
            LeaderLifecycle lifecycle = context.getBean(LeaderLifecycle.class);
            patiently().until(() -> lifecycle.listeners().stage() == Stage.STARTED);
            test.accept(new OrderApplication(context));
        });
    }

    @Test
    void templatesThatDoNotJoinTheTransactionAreNamed(CapturedOutput log) {
        List<String> unjoined = List.of("'onClient" + UNJOINED, "'never" + UNJOINED, "'always" + UNJOINED);

        lead(with(Templates.class), leader -> {
            assertThatThrownBy(() -> leader.inTransaction(() -> {
                        for (String name : List.of("mongoTemplate", "onClient", "never")) {
                            leader.context()
                                    .getBean(name, MongoOperations.class)
                                    .insert(new Document("by", name), "orders");
                        }
                        throw new IllegalStateException("failed");
                    }))
                    .hasMessage("failed");

            assertThat(leader.context()
                            .getBean("mongoTemplate", MongoTemplate.class)
                            .findAll(Document.class, "orders"))
                    .extracting(order -> order.getString("by"))
                    .containsExactlyInAnyOrder("onClient", "never");
            assertThat(leader.health()).startsWith("partly fenced");
        });

        assertThat(log)
                .contains(unjoined)
                .contains(LINE + "partly fenced", "new MongoTemplate(factory)")
                .doesNotContain(FENCED, "'mongoTemplate'");
        assertThat(CheckOutput.of(with(Templates.class)))
                .contains(unjoined)
                .contains("warn  " + LINE + "partly fenced", "exit 0");
    }

    @Test
    void aLazyTemplateIsReportedWhenTheApplicationCreatesIt(CapturedOutput log) {
        lead(with(LazyTemplate.class), leader -> {
            assertThat(leader.health()).isEqualTo("fenced");

            leader.context().getBean("late");

            assertThat(log).containsOnlyOnce("'late" + UNJOINED);
            assertThat(leader.health()).startsWith("partly fenced");
        });
    }

    @Test
    void aTemplateIsReportedWhenALazyManagerIsCreated(CapturedOutput log) {
        lead(
                with(LazyTemplate.class)
                        .withInitializer(context ->
                                context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor())),
                leader -> {
                    leader.context().getBean("late");
                    leader.inTransaction(() -> leader.context().getBean("mongoTemplate"));

                    assertThat(log).containsOnlyOnce(UNJOINED).contains("'late" + UNJOINED);
                    assertThat(leader.health()).startsWith("partly fenced");
                });
    }

    @Test
    void aLazyManagerOfAnotherKindHidesNoTemplate(CapturedOutput log) {
        with(Templates.class)
                .withBean("jdbc", DataSourceTransactionManager.class, DataSourceTransactionManager::new, LAZY)
                .run(context -> assertThat(log).contains("'onClient" + UNJOINED).doesNotContain(FENCED));
    }

    @Test
    void aLazyManagerThatMayOwnATemplatePostponesTheVerdict(CapturedOutput log) {
        with(Templates.class)
                .withBean("second", MongoTransactionManager.class, MongoTransactionManager::new, LAZY)
                .run(context -> assertThat(log)
                        .contains("the templates are checked only when")
                        .doesNotContain(FENCED));
    }

    @Test
    void theCheckCreatesLazyManagersAndTemplates() {
        ApplicationContextRunner lazy = with(LazyTemplate.class)
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()));

        assertThat(CheckOutput.of(lazy)).contains("'late" + UNJOINED, LINE + "partly fenced");
    }

    @Test
    void aTemplateOfASecondManagerIsFenced(CapturedOutput log) {
        lead(with(TwoFactories.class), leader -> assertThat(leader.health()).isEqualTo("fenced"));

        assertThat(log)
                .contains(FENCED + " (transaction manager 'transactionManager')")
                .contains(FENCED + " (transaction manager 'tenantTransactions')")
                .doesNotContain(UNJOINED);
    }

    @Test
    void theDefaultsOfSpringBootAreReportedAsHavingNoManager(CapturedOutput log) {
        lead(
                MongoOrders.runner(MongoOrders.newDatabase()).withBean("job", OrderApplication.Job.class),
                leader -> assertThat(log)
                        .contains(
                                "@Transactional has no effect",
                                "Job.run of the bean 'job'",
                                "MongoTransactionManager"));
    }

    @Test
    void aStandaloneServerIsReportedAndFailsTheCheck(CapturedOutput log) {
        try (MongoStandalone server = new MongoStandalone()) {
            String[] database = {
                "spring.mongodb.uri=" + server.uri(), "spring.mongodb.database=shop", "lease.store=mongodb"
            };
            ApplicationContextRunner runner = withManager(database);

            lead(runner, leader -> {
                assertThat(log).contains(LINE + "not fenced", "Transactions need a replica set");
                assertThatThrownBy(() -> leader.inTransaction(
                        () -> MongoOrders.of(leader.context()).insert(1)));
                assertThat(leader.health()).startsWith("not fenced").contains("replica set");
            });

            assertThat(CheckOutput.of(runner)).contains("fail  " + LINE, "Transactions need a replica set", "exit 1");
            assertThat(CheckOutput.of(runner.withPropertyValues("lease.store=none")))
                    .contains("Transactions need a replica set", "exit 1");
            assertThat(CheckOutput.of(MongoOrders.runner(database))).contains("exit 0");
        }
    }
}
