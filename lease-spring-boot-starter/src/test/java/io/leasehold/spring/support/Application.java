package io.leasehold.spring.support;

import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.TestClock;
import io.leasehold.store.LeaseStore;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.health.actuate.endpoint.HealthEndpointGroups;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.support.GenericApplicationContext;

/** An application with a web server and the actuator. */
public final class Application implements AutoCloseable {
    private final HttpClient client = HttpClient.newHttpClient();
    private final TestClock clock = TestClock.running();
    private final ConfigurableApplicationContext context;
    private final List<AutoCloseable> alsoClosed = new ArrayList<>();

    public Application(LeaseStore store, String... properties) {
        context = new SpringApplicationBuilder(Configured.class)
                .properties(
                        "lease.name=orders",
                        "lease.ttl=1h",
                        "lease.renew-interval=5s",
                        "server.port=0",
                        "spring.main.banner-mode=off",
                        BootModules.forActuator(),
                        // Only the lease and the probes: there are no brokers here.
                        "management.health.defaults.enabled=false",
                        "management.health.lease.enabled=true",
                        "management.endpoint.health.show-details=always",
                        "management.endpoints.web.exposure.include=health,info,prometheus")
                .properties(properties)
                .initializers(clock::applyTo)
                .initializers(
                        created -> ((GenericApplicationContext) created).registerBean(LeaseStore.class, () -> store))
                .run();
    }

    public Application closing(AutoCloseable other) {
        alsoClosed.add(other);
        return this;
    }

    public ConfigurableApplicationContext context() {
        return context;
    }

    public LeaderLease lease() {
        return context.getBean(LeaderLease.class);
    }

    public TestClock clock() {
        return clock;
    }

    public <T> T bean(Class<T> type) {
        return context.getBean(type);
    }

    public HealthEndpointGroups groups() {
        return context.getBean(HealthEndpointGroups.class);
    }

    public int serverPort() {
        return port("local.server.port");
    }

    /** That of the actuator. */
    public int port() {
        return port("local.management.port");
    }

    private int port(String property) {
        return context.getEnvironment().getRequiredProperty(property, Integer.class);
    }

    public HttpResponse<String> get(String path) throws IOException, InterruptedException {
        URI uri = URI.create("http://localhost:" + port() + "/actuator" + path);
        return client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString());
    }

    @Override
    public void close() throws Exception {
        Collection<LeaderLease> leases =
                context.isActive() ? context.getBeansOfType(LeaderLease.class).values() : List.of();
        context.close();
        await().until(() -> leases.stream().allMatch(lease -> lease.status().phase() == Phase.CLOSED));
        for (AutoCloseable other : alsoClosed) {
            other.close();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAutoConfiguration
    static class Configured {}
}
