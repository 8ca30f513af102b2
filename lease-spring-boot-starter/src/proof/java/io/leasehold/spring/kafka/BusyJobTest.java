package io.leasehold.spring.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.internal.Workers;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.support.KafkaNode;
import io.leasehold.state.StateFenceException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.serialization.StringSerializer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.kafka.autoconfigure.KafkaAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.TopicPartition;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.KafkaListenerErrorHandler;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Transactional listeners call a running job. Kafka's default error handler drops a record after ten attempts. */
@NullMarked
class BusyJobTest {
    private static final int PARTITIONS = 12;
    private static final KafkaNode KAFKA = new KafkaNode(PARTITIONS);

    @BeforeAll
    static void startBroker() throws Exception {
        KAFKA.start();
    }

    @AfterAll
    static void stopBroker() throws Exception {
        KAFKA.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, PARTITIONS})
    void noRecordIsDroppedAndThePoolStaysUsable(int threads) throws Exception {
        String topic = "orders-" + UUID.randomUUID();
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        try (JobCluster cluster = new JobCluster()) {
            configure(cluster, topic, threads);
            ApplicationContext context = cluster.lead("01 00:00", Job.class, Orders.class, Seen.class)
                    .context();
            Seen seen = context.getBean(Seen.class);

            HikariPoolMXBean pool = context.getBean(HikariDataSource.class).getHikariPoolMXBean();
            cluster.inEachRun(end::join);
            Workers.SHARED.execute(context.getBean("job", Runnable.class));
            await().until(() -> cluster.attempts().size() == 1);
            try {
                publishToEachPartition(topic);
                await().untilAsserted(() -> assertThat(seen.done).hasSize(PARTITIONS));

                // The job and the lease.
                await().until(() -> pool.getActiveConnections() <= 3 && pool.getThreadsAwaitingConnection() == 0);
                assertThat(seen.deliveries).as("no retry").hasValue(PARTITIONS);
            } finally {
                end.complete(true);
            }
            await().until(() -> cluster.runs().size() > 1);
        }
    }

    /** If the call of the job failed, each of these listeners would lose or repeat a record. */
    @ParameterizedTest
    @ValueSource(classes = {WithErrorHandler.class, WithOwnGroup.class, WithBatches.class})
    void aRecordThatFindsTheJobRunningCommitsOnce(Class<?> listener) {
        String topic = "orders-" + UUID.randomUUID();
        List<String> orders =
                IntStream.rangeClosed(1, 11).mapToObj(Integer::toString).toList();
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        try (JobCluster cluster = new JobCluster()) {
            configure(cluster, topic, 1);
            cluster.set("lease.listeners=orders");
            cluster.stopLeaseClocks();
            cluster.jdbc().execute("create table orders (text varchar(10))");
            Supplier<List<String>> stored =
                    () -> cluster.jdbc().query("select text from orders", (row, number) -> row.getString(1));
            publish(topic, 0, orders);
            JobCluster.Instance leader = cluster.lead("01 00:00", Job.class, Store.class, listener);
            Store store = leader.context().getBean(Store.class);
            Lease term = leader.lease().current().orElseThrow();
            cluster.inEachRun(end::join);
            Workers.SHARED.execute(store.job);
            CompletableFuture<Void> stopped;
            try {
                await().until(() -> cluster.attempts().size() == 1);
                store.jobRuns.countDown();
                await().until(store.called::isDone);
                stopped = CompletableFuture.runAsync(leader::stop, Workers.SHARED);
                await().until(term::isSurrendering);
            } finally {
                end.complete(true);
            }
            stopped.join();

            // Another group would begin at the end of the topic.
            if (listener != WithOwnGroup.class) {
                cluster.lead("01 00:01", Job.class, Store.class, listener)
                        .context()
                        .getBean(Store.class)
                        .jobRuns
                        .countDown();
                publish(topic, 0, List.of("later"));
                await().until(() -> stored.get().contains("later"));
            }
            assertThat(stored.get()).filteredOn(orders::contains).containsExactlyInAnyOrderElementsOf(orders);
        }
    }

    private static void configure(JobCluster cluster, String topic, int threads) {
        cluster.set(
                "topic=" + topic,
                "spring.kafka.bootstrap-servers=" + KAFKA.address(),
                "spring.kafka.listener.concurrency=" + threads,
                "spring.kafka.listener.poll-timeout=200ms",
                "spring.kafka.consumer.fetch-max-wait=50ms",
                "spring.kafka.consumer.auto-offset-reset=earliest");
    }

    private static void publishToEachPartition(String topic) {
        for (int partition = 0; partition < PARTITIONS; partition++) {
            publish(topic, partition, List.of("order " + partition));
        }
    }

    private static void publish(String topic, int partition, List<String> orders) {
        var producers = new DefaultKafkaProducerFactory<>(
                Map.of(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, KAFKA.address()),
                new StringSerializer(),
                new StringSerializer());
        for (String order : orders) {
            new KafkaTemplate<>(producers).send(topic, partition, "key", order).join();
        }
        producers.destroy();
    }

    /** Stores each order in its own transaction. The eleventh also calls the job. */
    @ImportAutoConfiguration(KafkaAutoConfiguration.class)
    static class Store {
        final CountDownLatch jobRuns = new CountDownLatch(1);
        final CompletableFuture<Boolean> called = new CompletableFuture<>();
        final Runnable job;
        private final JdbcTemplate jdbc;
        private final TransactionTemplate transactions;

        Store(Job job, DataSource database, TransactionTemplate transactions) {
            this.job = job;
            this.jdbc = new JdbcTemplate(database);
            this.transactions = transactions;
        }

        void save(String order) throws InterruptedException {
            jobRuns.await();
            transactions.executeWithoutResult(status -> {
                jdbc.update("insert into orders values (?)", order);
                if (order.equals("11")) {
                    called.complete(true);
                    job.run();
                }
            });
        }

        @Bean
        KafkaListenerErrorHandler rethrowRefusals() {
            return (message, failure) -> {
                if (failure.contains(NotHolderException.class) || failure.contains(StateFenceException.class)) {
                    throw failure;
                }
                return "discarded";
            };
        }
    }

    record WithErrorHandler(Store store) {
        @KafkaListener(id = "orders", groupId = "${topic}", topics = "${topic}", errorHandler = "rethrowRefusals")
        void receive(String order) throws InterruptedException {
            store.save(order);
        }
    }

    record WithOwnGroup(Store store) {
        @KafkaListener(id = "orders", groupId = "#{T(java.util.UUID).randomUUID().toString()}", topics = "${topic}")
        void receive(String order) throws InterruptedException {
            store.save(order);
        }
    }

    record WithBatches(Store store) {
        @KafkaListener(id = "orders", groupId = "${topic}", topics = "${topic}", batch = "true")
        void receive(List<String> orders) throws InterruptedException {
            for (String order : orders) {
                store.save(order);
            }
        }
    }

    static class Seen {
        final AtomicInteger deliveries = new AtomicInteger();

        final Set<String> done = ConcurrentHashMap.newKeySet();
    }

    static class Job implements Runnable {
        private final JobCluster.Work work;

        Job(JobCluster.Work work) {
            this.work = work;
        }

        @Override
        @LeaderOnly
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional
        public void run() {
            try {
                work.run();
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        }
    }

    @ImportAutoConfiguration(KafkaAutoConfiguration.class)
    static class Orders {
        private final Runnable job;
        private final Seen seen;

        Orders(Job job, Seen seen) {
            this.job = job;
            this.seen = seen;
        }

        @LeaderOnly
        @Transactional
        @KafkaListener(
                id = "orders",
                groupId = "${topic}",
                topicPartitions = @TopicPartition(topic = "${topic}", partitions = "0-11"))
        public void receive(String order) {
            seen.deliveries.incrementAndGet();
            job.run();
            seen.done.add(order);
        }
    }
}
