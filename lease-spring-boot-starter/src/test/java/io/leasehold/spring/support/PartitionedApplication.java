package io.leasehold.spring.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** An application with the partitioned lease {@code feeds} in a database, and without a web server unless a test asks for one. */
public record PartitionedApplication(ConfigurableApplicationContext context) implements AutoCloseable {

    /** A handler whose calls a test can make fail or hang. */
    public static final class Work implements Partitions.Handler {
        public volatile Consumer<Partition> onBegin = partition -> {};
        public volatile Consumer<Partition> onEnd = partition -> {};
        private final CompletableFuture<Boolean> released = new CompletableFuture<>();

        @Override
        public void begin(Partition partition) {
            onBegin.accept(partition);
        }

        @Override
        public void end(Partition partition) {
            onEnd.accept(partition);
        }

        /** Blocks until {@link #heal()}. */
        public void hang() {
            assertThat(released.join()).isTrue();
        }

        public void heal() {
            onBegin = partition -> {};
            onEnd = partition -> {};
            released.complete(true);
        }
    }

    /** The URL of a new H2 database, which outlives the applications. */
    public static String newDatabase() {
        return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;USER=sa";
    }

    public static PartitionedApplication start(String url, Work work, String... properties) {
        return new PartitionedApplication(new SpringApplicationBuilder(Configured.class, PatientStores.class)
                .properties(
                        "lease.leases.feeds.partitions=2",
                        "lease.store=jdbc",
                        "lease.jdbc.initialize-schema=always",
                        "lease.ttl=1h",
                        "lease.renew-interval=1s",
                        "lease.drain-timeout=20s",
                        "spring.datasource.url=" + url.replace(";USER=sa", ""),
                        "spring.datasource.username=" + (url.startsWith("jdbc:h2") ? "sa" : ""),
                        "spring.main.banner-mode=off",
                        "spring.main.web-application-type=none",
                        "server.port=0",
                        "management.endpoints.web.exposure.include=*",
                        modules(List.of(properties)))
                .properties(properties)
                .initializers(created -> ((GenericApplicationContext) created).registerBean(Work.class, () -> work))
                .run());
    }

    private static String modules(List<String> properties) {
        return properties.stream().anyMatch(property -> property.startsWith("spring.main.web-application-type="))
                ? BootModules.forActuator("jdbc", "transaction")
                : BootModules.only("health", "jdbc", "transaction");
    }

    public Partitions partitions() {
        return context.getBean(Partitions.class);
    }

    public void awaitHeld(int count) {
        await().until(() -> partitions().held().size() == count);
    }

    public Health health() {
        return Objects.requireNonNull(context.getBean("partitionsHealthIndicator", HealthIndicator.class)
                .health());
    }

    public JdbcTemplate jdbc() {
        return new JdbcTemplate(context.getBean(DataSource.class));
    }

    public int port() {
        return context.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
    }

    /** Sends a request to a path below {@code /actuator}. */
    public HttpResponse<String> send(String method, String path, String json) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://localhost:" + port() + "/actuator" + path))
                .header("Content-Type", "application/json")
                .method(method, BodyPublishers.ofString(json))
                .build();
        return HttpClient.newHttpClient().send(request, BodyHandlers.ofString());
    }

    public HttpResponse<String> get(String path) throws IOException, InterruptedException {
        return send("GET", path, "");
    }

    @Override
    public void close() {
        if (context.isActive()) {
            context.getBean(Work.class).heal();
        }
        context.close();
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Configured {}
}
