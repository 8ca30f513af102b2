package io.leasehold.spring.manual;

import io.leasehold.jdbc.PostgresServer;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.runtime.Waits;
import io.leasehold.spring.support.BootModules;
import jakarta.jms.ConnectionFactory;
import jakarta.jms.MessageListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.core.JmsTemplate;
import org.springframework.jms.listener.DefaultMessageListenerContainer;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.support.TransactionTemplate;

/** A web application with many units of one feature, on PostgreSQL. Its baseline has the same work without Leasehold. */
@NullMarked
final class ScaledApplication implements AutoCloseable {
    enum Feature {
        JOBS,
        STREAMS,
        /** Annotated methods on an embedded Artemis. */
        LISTENERS,
        /** Each has a stream and a listener container. */
        LEASES,
        /** Each runs a stream. */
        PARTITIONS
    }

    private final String name = "shop-" + UUID.randomUUID().toString().substring(24);
    private final List<BiConsumer<String, Runnable>> streams = new CopyOnWriteArrayList<>();
    private final CountDownLatch closed = new CountDownLatch(1);
    private final Semaphore received = new Semaphore(0);
    private final Feature feature;
    private final boolean leased;
    private final ConfigurableApplicationContext context;
    private int events;

    /** Returns when all work runs. */
    ScaledApplication(Feature feature, int size, boolean leased) {
        this.feature = feature;
        this.leased = leased;
        this.context = new SpringApplicationBuilder(Configured.class, Copy.class)
                .properties(properties(size))
                .initializers((GenericApplicationContext created) -> {
                    created.registerBean(Semaphore.class, () -> received);
                    for (int number = 0; number < size; number++) {
                        register(created, number);
                    }
                })
                .run();
        bean(JdbcTemplate.class).execute("create table if not exists events (number bigint not null)");
        if (!leased && hasStreams()) {
            startPlainStreams(size);
        }
        await(() -> streams.size() == (hasStreams() ? size : 0)
                && context.getBeanProvider(LeaderLifecycle.class).stream()
                        .allMatch(lease -> lease.listeners().stage() == Stage.STARTED));
    }

    private String[] properties(int size) {
        List<String> all = new ArrayList<>(List.of(
                BootModules.forActuator("artemis", "jdbc", "jms", "micrometer", "transaction"),
                "lease.name=" + name,
                "spring.datasource.url=" + PostgresServer.url(),
                "spring.datasource.username=postgres",
                "spring.main.banner-mode=off",
                "logging.level.root=error",
                "server.port=0",
                "management.endpoints.web.exposure.include=*",
                "management.endpoint.leasestate.access=read-only",
                "management.endpoint.health.show-details=always",
                "management.health.db.enabled=false",
                "management.health.jms.enabled=false",
                "lease.enabled=" + leased,
                "lease.store=jdbc",
                "lease.jdbc.initialize-schema=always"));
        if (feature == Feature.PARTITIONS) {
            all.add("lease.leases." + name + ".partitions=" + size);
        }
        for (int number = 0; feature == Feature.LEASES && number < size; number++) {
            all.add("lease.leases.%s-l%2$d.listeners=stream%2$d,container%2$d".formatted(name, number));
        }
        return all.toArray(String[]::new);
    }

    private void register(GenericApplicationContext beans, int number) {
        if (feature == Feature.JOBS) {
            Class<?> type = leased ? LeaderJob.class : PlainJob.class;
            beans.registerBean("job" + number, type);
        } else if (feature == Feature.LISTENERS) {
            Class<?> type = leased ? LeaderListener.class : PlainListener.class;
            beans.registerBean("listener" + number, type);
        } else if (leased && (number == 0 || feature != Feature.PARTITIONS)) {
            beans.registerBean("stream" + number, LeaderStream.class, () -> this::read);
        }
        if (feature == Feature.LEASES) {
            beans.registerBean("container" + number, DefaultMessageListenerContainer.class, () -> {
                DefaultMessageListenerContainer container = new DefaultMessageListenerContainer();
                container.setConnectionFactory(beans.getBean(ConnectionFactory.class));
                container.setSessionTransacted(true);
                container.setDestinationName("orders");
                container.setMessageListener((MessageListener) message -> received.release());
                return container;
            });
        }
    }

    private void read(LeaderStream.Reading reading) throws InterruptedException {
        CountDownLatch stopped = new CountDownLatch(1);
        reading.closeOnStop(stopped::countDown);
        streams.add(reading::handle);
        stopped.await();
    }

    /** Each has a thread, and a row that its transactions update as a fence. */
    private void startPlainStreams(int size) {
        JdbcTemplate jdbc = bean(JdbcTemplate.class);
        TransactionTemplate transactions = bean(TransactionTemplate.class);
        jdbc.execute("create table if not exists positions (name text primary key, epoch bigint, last text)");
        for (int number = 0; number < size; number++) {
            String key = name + number;
            Thread.ofPlatform().start(() -> {
                jdbc.update("insert into positions values (?, 1, '')", key);
                streams.add((position, work) -> transactions.executeWithoutResult(unused -> {
                    work.run();
                    jdbc.update("update positions set last = ? where name = ? and epoch = 1", position, key);
                }));
                try {
                    closed.await();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            });
        }
    }

    boolean hasStreams() {
        return feature != Feature.JOBS && feature != Feature.LISTENERS;
    }

    /** Lets the next stream insert a row. */
    void handleEvent() {
        JdbcTemplate jdbc = bean(JdbcTemplate.class);
        int number = ++events;
        streams.get(number % streams.size())
                .accept(Integer.toString(number), () -> jdbc.update("insert into events values (?)", number));
    }

    /** Sends a message, and waits until a listener has it. */
    void handleMessage() {
        bean(JmsTemplate.class).convertAndSend("orders", "An order");
        received.acquireUninterruptibly();
    }

    <T> T bean(Class<T> type) {
        return context.getBean(type);
    }

    String url(String endpoint) {
        return "http://localhost:" + context.getEnvironment().getProperty("local.server.port") + "/actuator/"
                + endpoint;
    }

    private static void await(BooleanSupplier condition) {
        Waits.pollWhile(() -> !condition.getAsBoolean(), Duration.ofMinutes(1));
        if (!condition.getAsBoolean()) {
            throw new IllegalStateException("The work hasn't started");
        }
    }

    @Override
    public void close() {
        closed.countDown();
        context.close();
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    @EnableScheduling
    static class Configured {}

    /** The baseline of an endpoint: the same JSON from maps that already exist. */
    @Endpoint(id = "copy")
    static class Copy {
        volatile Map<?, ?> body = Map.of();

        @ReadOperation
        public Map<?, ?> read() {
            return body;
        }
    }

    static class PlainJob {
        @Scheduled(cron = "0 0 2 1 1 *")
        public void run() {}
    }

    static class LeaderJob {
        @LeaderOnly
        @Scheduled(cron = "0 0 2 1 1 *")
        public void run() {}
    }

    static class PlainListener {
        private final Semaphore received;

        PlainListener(Semaphore received) {
            this.received = received;
        }

        @JmsListener(destination = "orders")
        public void receive(String order) {
            received.release();
        }
    }

    static class LeaderListener {
        private final Semaphore received;

        LeaderListener(Semaphore received) {
            this.received = received;
        }

        @LeaderOnly
        @JmsListener(destination = "orders")
        public void receive(String order) {
            received.release();
        }
    }
}
