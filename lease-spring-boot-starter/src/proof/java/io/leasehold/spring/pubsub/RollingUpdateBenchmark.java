package io.leasehold.spring.pubsub;

import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.integration.inbound.PubSubInboundChannelAdapter;
import io.leasehold.jdbc.PostgresServer;
import io.leasehold.spring.pubsub.OrderShop.Order;
import io.leasehold.spring.pubsub.OrderShop.OrderStore;
import io.leasehold.spring.support.JavaProcess;
import io.leasehold.spring.support.PubSubServer;
import io.zonky.test.db.postgres.embedded.EmbeddedPostgres;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.ClassPathResource;
import org.springframework.integration.channel.DirectChannel;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.jdbc.lock.DefaultLockRepository;
import org.springframework.integration.jdbc.lock.JdbcLockRegistry;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.init.ResourceDatabasePopulator;
import tools.jackson.databind.json.JsonMapper;

/**
 * Measures the gap in a rolling update, from the old leader's last handled message to the new leader's first. Runs only
 * when it is named: {@code -Dtest=RollingUpdateBenchmark}.
 *
 * <p>The peer is Spring Integration's leader election with Google's adapter. Both have their default settings, share a
 * durable PostgreSQL, and insert one row for each JSON message. The database's clock times the rows.
 *
 * <p>The two alternate for 7 rounds. In each, a new JVM starts and is a standby for three seconds. The leader then gets
 * SIGTERM, while a fake server publishes a message every 5 ms.
 */
@NullMarked
class RollingUpdateBenchmark {
    private static final int ROUNDS = Integer.getInteger("leasehold.bench.rounds", 7);
    private static final Duration STANDBY = Duration.ofSeconds(3);
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String READY = "The instance is ready";

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void rollingUpdate(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path logs) throws Exception {
        try (EmbeddedPostgres database = PostgresServer.builder()
                        .setServerConfig("fsync", "on")
                        .setServerConfig("synchronous_commit", "on")
                        .start();
                Service own = new Service(WithLeasehold.class, database, logs);
                Service peer = new Service(WithSpringIntegration.class, database, logs)) {
            createTables(database.getPostgresDatabase());
            own.startInstance();
            peer.startInstance();
            for (int round = 0; round < ROUNDS; round++) {
                own.update();
                peer.update();
            }
            System.out.printf(
                    "Gap of a rolling update in ms: Leasehold %s, Spring Integration %s%n", own.gaps(), peer.gaps());
        }
    }

    private static void createTables(DataSource database) {
        new ResourceDatabasePopulator(
                        new ClassPathResource("org/springframework/integration/jdbc/schema-postgresql.sql"))
                .execute(database);
        new JdbcTemplate(database).execute("""
                create table orders (
                    number bigint,
                    text text,
                    instance text default current_setting('application_name'),
                    handled timestamptz default clock_timestamp())""");
    }

    /** The instances of one contender, and their subscription. */
    private static final class Service implements AutoCloseable {
        private final Class<?> program;
        private final String url;
        private final JdbcTemplate jdbc;
        private final Path logs;
        private final PubSubServer pubSub = new PubSubServer();
        private final List<Process> instances = new ArrayList<>();
        private final List<Long> gapsMs = new ArrayList<>();
        private long published;

        Service(Class<?> program, EmbeddedPostgres database, Path logs) {
            this.program = program;
            this.url = database.getJdbcUrl("postgres", "postgres");
            this.jdbc = new JdbcTemplate(database.getPostgresDatabase());
            this.logs = logs;
        }

        private String nameOf(int instance) {
            return program.getSimpleName() + instance;
        }

        void startInstance() throws IOException {
            String name = nameOf(instances.size());
            Path log = logs.resolve(name + ".log");
            instances.add(JavaProcess.start(program, log, pubSub.address(), url + "&ApplicationName=" + name));
            await().atMost(TIMEOUT).until(() -> Files.readString(log).contains(READY));
        }

        void update() throws IOException, InterruptedException {
            int old = instances.size() - 1;
            startInstance();
            try (ScheduledExecutorService publisher = Executors.newSingleThreadScheduledExecutor()) {
                Future<?> unused = publisher.scheduleAtFixedRate(
                        () -> pubSub.publish(OrderShop.message(++published, false)), 0, 5, TimeUnit.MILLISECONDS);
                Thread.sleep(STANDBY);
                instances.get(old).destroy();
                instances.get(old).waitFor(TIMEOUT);
                // Rare queries leave the processors to the new leader.
                await().atMost(TIMEOUT).pollInterval(Duration.ofSeconds(1)).until(() -> hasHandled(old + 1));
            }
            gapsMs.add(Objects.requireNonNull(
                    jdbc.queryForObject("""
                    select round(1000 * extract(epoch from
                        min(handled) filter (where instance = ?) - max(handled) filter (where instance = ?)))
                    from orders""", Long.class, nameOf(old + 1), nameOf(old)),
                    "The old leader has handled nothing"));
        }

        private boolean hasHandled(int instance) {
            return !jdbc.queryForList("select 1 from orders where instance = ? limit 1", nameOf(instance))
                    .isEmpty();
        }

        /** The median and the range. */
        String gaps() {
            List<Long> sorted = gapsMs.stream().sorted().toList();
            return "%d (%d-%d)".formatted(sorted.get(sorted.size() / 2), sorted.getFirst(), sorted.getLast());
        }

        @Override
        public void close() {
            instances.forEach(instance -> instance.destroyForcibly().onExit().join());
            pubSub.close();
        }
    }

    /** Without a web server, only the main thread keeps the peer's standby running. */
    private static void run(Class<?> program, String[] args, String... properties) throws InterruptedException {
        OrderShop.of(args[0], args[1]).sources(program).properties(properties).run();
        System.out.println(READY);
        Thread.currentThread().join();
    }

    static class WithLeasehold {
        @Bean
        PubSubListenerContainer orders(PubSubTemplate template, OrderStore store) {
            return new PubSubListenerContainer(template, "orders", Order.class, order -> store.saveAll(List.of(order)));
        }

        static void main(String[] args) throws InterruptedException {
            run(WithLeasehold.class, args);
        }
    }

    @EnableIntegration
    static class WithSpringIntegration {
        @Bean
        DefaultLockRepository lockRepository(DataSource database) {
            return new DefaultLockRepository(database);
        }

        @Bean
        LockRegistryLeaderInitiator leaderInitiator(DefaultLockRepository repository) {
            return new LockRegistryLeaderInitiator(
                    new JdbcLockRegistry(repository), new DefaultCandidate("instance", "orders"));
        }

        @Bean
        DirectChannel messages(OrderStore store) {
            JsonMapper json = new JsonMapper();
            DirectChannel messages = new DirectChannel();
            messages.subscribe(
                    message -> store.saveAll(List.of(json.readValue((byte[]) message.getPayload(), Order.class))));
            return messages;
        }

        @Bean
        PubSubInboundChannelAdapter orders(PubSubTemplate template, DirectChannel messages) {
            PubSubInboundChannelAdapter adapter = new PubSubInboundChannelAdapter(template, "orders");
            adapter.setOutputChannel(messages);
            adapter.setRole("orders");
            adapter.setAutoStartup(false);
            return adapter;
        }

        static void main(String[] args) throws InterruptedException {
            run(WithSpringIntegration.class, args, "lease.enabled=false");
        }
    }
}
