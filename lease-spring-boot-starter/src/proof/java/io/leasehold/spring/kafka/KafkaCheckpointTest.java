package io.leasehold.spring.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.KafkaNode;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.LeaderState;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.LongConsumer;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.aop.AopAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizer;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A job copies a feed to Kafka, with the transaction manager that Spring Boot creates. */
@NullMarked
class KafkaCheckpointTest {
    private static final KafkaNode NODE = new KafkaNode();

    @TempDir
    Path directory;

    private final String topic = UUID.randomUUID().toString();

    /** Has two more orders for each run. Its second run fails after they were sent. */
    static class Feed {
        private final KafkaTemplate<String, String> kafka;
        private final String topic;
        private int runs;

        Feed(KafkaTemplate<String, String> kafka, @Value("${topic}") String topic) {
            this.kafka = kafka;
            this.topic = topic;
        }

        long sendAfter(long last, LongConsumer sent) {
            runs++;
            for (long next = last + 1; next <= 2L * runs; next++) {
                kafka.send(topic, Long.toString(next)).join();
                sent.accept(next);
            }
            if (runs == 2) {
                throw new IllegalStateException("The feed has failed");
            }
            return 2L * runs;
        }
    }

    static class InTransaction implements Runnable {
        private final Feed feed;
        private final LeaderState state;

        InTransaction(Feed feed, LeaderState state) {
            this.feed = feed;
            this.state = state;
        }

        @Override
        @LeaderOnly
        @Scheduled(cron = "-")
        @Transactional
        public void run() {
            feed.sendAfter(state.get("last", Long.class).orElse(0L), sent -> state.commitValue("last", sent));
        }
    }

    static class AfterTransaction implements Runnable {
        private final Feed feed;
        private final LeaderState state;
        private final TransactionTemplate transactions;

        AfterTransaction(Feed feed, LeaderState state, TransactionTemplate transactions) {
            this.feed = feed;
            this.state = state;
            this.transactions = transactions;
        }

        @Override
        @LeaderOnly
        @Scheduled(cron = "-")
        public void run() {
            long last = state.get("last", Long.class).orElse(0L);
            Long sent = transactions.execute(status -> feed.sendAfter(last, each -> {}));
            state.commitValue("last", Objects.requireNonNull(sent));
        }
    }

    static class Healthy {
        private final LeaderState state;

        Healthy(LeaderState state) {
            this.state = state;
        }

        @LeaderOnly
        @Scheduled(cron = "-")
        @Transactional
        public void onlyReads() {
            assertThat(state.get("last")).isEmpty();
        }

        @LeaderOnly
        @KafkaListener(id = "counter", topics = "${topic}")
        @Transactional
        public void listens(String order) {
            state.commit("seen", order);
        }
    }

    /** Sends in a transaction of its own, which has committed before the checkpoint. */
    @Transactional
    static class Inheriting {
        private final KafkaTemplate<String, String> kafka;
        private final LeaderState state;

        Inheriting(KafkaTemplate<String, String> kafka, LeaderState state) {
            this.kafka = kafka;
            this.state = state;
        }

        @LeaderOnly
        @Scheduled(cron = "-")
        public void run() {
            kafka.executeInTransaction(own -> own.send("orders", "1").join());
            state.commit("last", "1");
        }
    }

    static class OnDatabase {
        private final LeaderState state;

        OnDatabase(LeaderState state) {
            this.state = state;
        }

        @LeaderOnly
        @Scheduled(cron = "-")
        @Transactional("database")
        public void byName() {
            state.commit("last", "1");
        }
    }

    @BeforeAll
    static void start() throws Exception {
        NODE.start();
    }

    @AfterAll
    static void stop() throws Exception {
        NODE.close();
    }

    @Test
    void aJobWhoseCheckpointWouldSurviveARollbackIsRefused() {
        application()
                .withBean(InTransaction.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining("InTransaction.run")
                        .hasStackTraceContaining("would survive a rollback"));
    }

    @Test
    void withTheCheckpointAfterTheTransactionNothingIsLost() {
        application().withBean(AfterTransaction.class).run(context -> assertCopies(context, AfterTransaction.class));
    }

    @Test
    void withSynchronizationNothingIsLost() {
        application()
                .withBean(InTransaction.class)
                .withBean(Synchronization.class)
                .run(context -> assertCopies(context, InTransaction.class));
    }

    @Test
    void aListenerAndAJobWithoutACheckpointStart() {
        application().withBean(Healthy.class).run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aJobThatOnlyInheritsTheAnnotationStarts() {
        application()
                .withBean(Inheriting.class)
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aJobOnTheDatabaseStartsBesideTheBrokersManager() {
        DataSource database = new DriverManagerDataSource("jdbc:h2:mem:" + topic);
        application()
                .withBean(
                        "database",
                        DataSourceTransactionManager.class,
                        () -> new DataSourceTransactionManager(database),
                        definition -> definition.setPrimary(true))
                .withBean(OnDatabase.class)
                .withBean(InTransaction.class)
                .withPropertyValues("lease.state.store=file")
                .run(context -> assertThat(context).hasNotFailed().hasSingleBean(KafkaTransactionManager.class));
    }

    static class Synchronization implements TransactionManagerCustomizer<KafkaTransactionManager<?, ?>> {
        @Override
        public void customize(KafkaTransactionManager<?, ?> manager) {
            manager.setTransactionSynchronization(
                    AbstractPlatformTransactionManager.SYNCHRONIZATION_ON_ACTUAL_TRANSACTION);
        }
    }

    private ApplicationContextRunner application() {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        AopAutoConfiguration.class,
                        KafkaAutoConfiguration.class,
                        TransactionAutoConfiguration.class,
                        TransactionManagerCustomizationAutoConfiguration.class))
                .withConfiguration(StarterAutoConfigurations.all())
                .withBean(Feed.class)
                .withPropertyValues(
                        "topic=" + topic,
                        "lease.name=orders",
                        "lease.ttl=1h",
                        "lease.file.path=" + directory,
                        "spring.kafka.bootstrap-servers=" + NODE.address(),
                        "spring.kafka.producer.transaction-id-prefix=" + topic);
    }

    private void assertCopies(ApplicationContext context, Class<? extends Runnable> type) {
        LeaderLifecycle lifecycle = context.getBean(LeaderLifecycle.class);
        await().until(() -> lifecycle.listeners().stage() == Stage.STARTED);
        Runnable job = context.getBean(type);

        job.run();
        assertThatThrownBy(job::run).hasMessage("The feed has failed");
        job.run();

        assertThat(committedUpTo("6")).containsExactly("1", "2", "3", "4", "5", "6");
    }

    private List<String> committedUpTo(String last) {
        Map<String, Object> settings = Map.of(
                "bootstrap.servers",
                NODE.address(),
                "isolation.level",
                "read_committed",
                "auto.offset.reset",
                "earliest");
        List<String> values = new ArrayList<>();
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            await().pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(200)).forEach(record -> values.add(record.value()));
                return values.contains(last);
            });
        }
        return values;
    }
}
