package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.api.gax.core.NoCredentialsProvider;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.jayway.jsonpath.JsonPath;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import io.leasehold.spring.support.PubSubServer;
import io.leasehold.spring.support.RabbitNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Runs whole applications on an older Spring Boot. Only {@code .ci/test-boot-versions} runs it, in a project of its own. */
@ExtendWith(OutputCaptureExtension.class)
class BootVersionApplicationCheck {
    private static final RabbitNode RABBIT = new RabbitNode();
    private static final PubSubServer PUB_SUB = new PubSubServer();
    private static final Duration LIMIT = Duration.ofMinutes(2);

    private final String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    private final JdbcClient jdbc = JdbcClient.create(new DriverManagerDataSource(url, "sa", ""));

    @BeforeAll
    static void startBroker() throws IOException {
        assertThat(SpringBootVersion.getVersion()).isEqualTo(System.getProperty("spring-boot.version"));
        RABBIT.start();
    }

    @AfterAll
    static void stopBrokers() throws IOException {
        PUB_SUB.close();
        RABBIT.close();
    }

    @Test
    void onlyTheLeaderWorksAndOperatorsSeeIt(CapturedOutput output) throws Exception {
        jdbc.sql("create table orders (number bigint primary key, text varchar(1000) not null)")
                .update();
        jdbc.sql("create table handled (text varchar(100))").update();
        try (Instance first = start(BootVersionShop.class, "shop.instance=first");
                Instance second = start(BootVersionShop.class, "shop.instance=second")) {
            assertThat(output).contains("Transactions of the leader: fenced");
            assertThat(work(first)).containsExactly("first confidential-0", "first event-1", "first payment");
            assertShows(first, true);
            assertShows(second, false);
            assertThat(first.post("lease/orders", "x".repeat(20_000)).statusCode())
                    .isEqualTo(413);

            assertThat(second.post("lease/orders", "{}").body()).contains("This instance didn't lead");
            assertThat(first.post("lease/orders/*", "{\"action\":\"resume\"}").body())
                    .contains("is resumed");
            assertThat(second.post("lease/orders/*", "{\"action\":\"resume\"}")
                            .headers()
                            .firstValue("Connection"))
                    .hasValue("close");
            jdbc.sql("delete from handled").update();
            assertThat(first.post("lease/orders", "{\"rest\":\"1h\"}").body()).contains("rests for 1h");

            assertThat(work(second)).containsExactly("second confidential-0", "second event-2", "second payment");
            assertShows(first, false);
            assertShows(second, true);
        }
    }

    @Test
    void onlyTheLeadersContainerReadsPubSub() {
        try (PubSubServer server = new PubSubServer()) {
            String host = "spring.cloud.gcp.pubsub.emulator-host=" + server.address();
            try (Instance first = start(WithContainer.class, host);
                    Instance second = start(WithContainer.class, host)) {
                server.publish("{\"number\": 1, \"text\": \"tea\"}");

                await().atMost(LIMIT).until(() -> server.acknowledged().size() == 1);
                assertThat(first.context().getBean(WithContainer.class).saved).containsExactly(new Order(1, "tea"));
                assertThat(second.context().getBean(WithContainer.class).saved).isEmpty();
                assertThat(server.requestedStreams()).isOne();
            }
        }
    }

    @Test
    void theApplicationsMapperReadsPubSub() {
        try (PubSubServer server = new PubSubServer();
                Instance instance = start(
                        WithCustomers.class,
                        "spring.cloud.gcp.pubsub.emulator-host=" + server.address(),
                        "spring.jackson.property-naming-strategy=SNAKE_CASE")) {
            server.publish("{\"number\":1,\"customer_name\":\"A\",\"placed_at\":\"1970-01-01T00:00:00Z\",\"added\":1}");

            await().atMost(LIMIT).until(() -> server.acknowledged().size() == 1);
            assertThat(instance.context().getBean(WithCustomers.class).saved)
                    .containsExactly(new Purchase(1, "A", Instant.EPOCH));
        }
    }

    @Test
    void aContainerReadsPubSubInBatches() {
        try (PubSubServer server = new PubSubServer();
                Instance instance =
                        start(WithBatches.class, "spring.cloud.gcp.pubsub.emulator-host=" + server.address())) {
            WithBatches shop = instance.context().getBean(WithBatches.class);
            IntStream.range(0, 50).forEach(number -> server.publish("{\"number\": " + number + ", \"text\": \"tea\"}"));
            await().atMost(LIMIT).until(() -> server.received() == 50);
            shop.proceed.complete(true);

            await().atMost(LIMIT).until(() -> server.acknowledged().size() == 50);
            assertThat(shop.saved).anyMatch(batch -> batch.size() > 1);
            assertThat(shop.saved.stream().flatMap(List::stream)).hasSize(50).contains(new Order(49, "tea"));
        }
    }

    @Test
    void severalLeasesAndPartitionsHaveTheirHealth() throws Exception {
        try (Instance instance = start(
                Idle.class,
                "lease.leases.orders.ttl=1h",
                "lease.leases.invoices=",
                "lease.leases.outbox.partitions=4")) {
            await().atMost(LIMIT).untilAsserted(() -> {
                assertThat(instance.read("health", "$.components.lease.components.*.details.name"))
                        .isEqualTo(List.of("invoices", "orders"));
                assertThat(instance.read("health", "$.components.partitions.details.held"))
                        .isEqualTo(4);
                assertThat(instance.read("health/leader/leaseLeader/invoices", "$.status"))
                        .isEqualTo("UP");
            });
        }
    }

    @Test
    void theHealthComponentCanBeTurnedOff() throws Exception {
        try (Instance instance = start(Idle.class, "management.health.lease.enabled=false")) {
            assertThat(instance.get("health").body()).contains("\"db\"").doesNotContain("lease\"");
        }
    }

    /** Sends an order and two messages, and returns what the instances have handled. */
    private List<String> work(Instance leader) {
        long orders = BootVersionShop.ORDERS.incrementAndGet();
        leader.context().getBean(RabbitTemplate.class).convertAndSend("payments", "payment");
        PUB_SUB.publish(1);
        await().atMost(LIMIT).until(() -> count("orders") == orders && count("handled") >= 3);
        await().atMost(LIMIT).until(() -> PUB_SUB.openStreams() == 1);
        return jdbc.sql("select text from handled order by text")
                .query(String.class)
                .list();
    }

    private long count(String table) {
        return jdbc.sql("select count(*) from " + table).query(Long.class).single();
    }

    private static void assertShows(Instance instance, boolean leads) throws Exception {
        assertThat(instance.get("prometheus").body())
                .contains("lease_role{name=\"orders\"} " + (leads ? "1.0" : "0.0"))
                .contains("lease_renew_unverified{name=\"orders\"} ");
        if (leads) {
            assertThat(instance.get("prometheus").body()).contains("lease_acquire_seconds");
        }
        assertThat(instance.read("health", "$.components.lease.status")).isEqualTo("UP");
        assertThat(instance.read("health", "$.components.lease.details.transactions"))
                .asString()
                .startsWith("fenced");
        assertThat(instance.get("health").statusCode()).isEqualTo(200);
        assertThat(instance.get("health/leader").statusCode()).isEqualTo(leads ? 200 : 503);
        assertThat(instance.read("info", "$.lease.name")).isEqualTo("orders");

        assertThat(instance.get("lease/ui").body()).contains("<html");
        assertThat(instance.get("lease/ui?file=js").headers().firstValue("Content-Type"))
                .contains("text/javascript;charset=UTF-8");
        // The page's script parses this format. Spring Boot 3 writes it with Jackson 2.
        assertThat(Instant.parse(instance.read("lease", "$.now").toString())).isNotNull();
        assertThat(instance.read("lease", "$.leases[0].leader.holder"))
                .asString()
                .isNotEmpty();
    }

    private Instance start(Class<?> application, String... properties) {
        return new Instance(new SpringApplicationBuilder(application)
                .properties(
                        "lease.name=orders",
                        "lease.store=jdbc",
                        "lease.jdbc.initialize-schema=always",
                        "lease.ttl=1h",
                        "lease.renew-interval=10s",
                        "spring.datasource.url=" + url,
                        "spring.datasource.username=sa",
                        "spring.rabbitmq.host=127.0.0.1",
                        "spring.rabbitmq.port=" + RABBIT.port(),
                        "spring.cloud.gcp.project-id=dummy",
                        "spring.cloud.gcp.pubsub.emulator-host=" + PUB_SUB.address(),
                        "spring.cloud.gcp.core.enabled=" + (application != Idle.class),
                        "spring.cloud.gcp.pubsub.enabled=" + (application != Idle.class),
                        "server.address=127.0.0.1",
                        "server.port=0",
                        "management.endpoints.web.exposure.include=health,info,lease,prometheus",
                        "management.endpoint.health.show-details=always",
                        "management.endpoint.lease.access=unrestricted",
                        "management.health.leader.enabled=true",
                        "management.health.pubsub.enabled=false")
                .properties(properties)
                .run());
    }

    @EnableAutoConfiguration
    static class Idle {}

    @EnableAutoConfiguration
    @Import(OrderMessages.class)
    static class WithContainer {
        final List<Order> saved = new CopyOnWriteArrayList<>();

        @Bean
        OrderStore orderStore() {
            return saved::add;
        }

        /** Otherwise Google's client would look for a metadata server. */
        @Bean
        NoCredentialsProvider googleCredentials() {
            return NoCredentialsProvider.create();
        }
    }

    @EnableAutoConfiguration
    static class WithBatches {
        final List<List<Order>> saved = new CopyOnWriteArrayList<>();
        final CompletableFuture<Boolean> proceed = new CompletableFuture<>();

        @Bean
        PubSubListenerContainer orders(PubSubTemplate template) {
            return PubSubListenerContainer.forBatches(template, "orders", Order.class, 10, batch -> {
                proceed.join();
                saved.add(batch);
            });
        }

        @Bean
        NoCredentialsProvider googleCredentials() {
            return NoCredentialsProvider.create();
        }
    }

    record Purchase(long number, String customerName, Instant placedAt) {}

    @EnableAutoConfiguration
    static class WithCustomers {
        final List<Purchase> saved = new CopyOnWriteArrayList<>();

        @Bean
        PubSubListenerContainer orders(PubSubTemplate template) {
            return new PubSubListenerContainer(template, "orders", Purchase.class, saved::add);
        }

        @Bean
        NoCredentialsProvider googleCredentials() {
            return NoCredentialsProvider.create();
        }
    }

    private record Instance(ConfigurableApplicationContext context) implements AutoCloseable {

        HttpResponse<String> get(String path) throws Exception {
            return send(request(path));
        }

        HttpResponse<String> post(String path, String json) throws Exception {
            return send(request(path).header("Content-Type", "application/json").POST(BodyPublishers.ofString(json)));
        }

        Object read(String path, String jsonPath) throws Exception {
            return JsonPath.read(get(path).body(), jsonPath);
        }

        private HttpRequest.Builder request(String path) {
            String port = context.getEnvironment().getRequiredProperty("local.server.port");
            return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/actuator/" + path));
        }

        private static HttpResponse<String> send(HttpRequest.Builder request) throws Exception {
            return HttpClient.newHttpClient().send(request.build(), BodyHandlers.ofString());
        }

        @Override
        public void close() {
            context.close();
        }
    }
}
