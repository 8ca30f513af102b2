package io.leasehold.spring.metrics;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.leasehold.faults.FaultProxy;
import io.leasehold.jdbc.PostgresServer;
import io.leasehold.kubernetes.MockApiServer;
import io.leasehold.redis.RedisServer;
import io.leasehold.spring.support.BootModules;
import java.net.URI;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The gauges of unverified renewals while the connection to a server is down. */
class UnverifiedRenewalsOnServersTest {
    @Test
    void theGaugesFollowAnOutageOfRedis() throws Throwable {
        try (RedisServer server = new RedisServer()) {
            server.start();
            try (FaultProxy proxy = new FaultProxy(server.port());
                    OutageApplication application = new OutageApplication(
                            modules("data.redis"),
                            "lease.store=redis",
                            "spring.data.redis.host=127.0.0.1",
                            "spring.data.redis.port=" + proxy.port())) {
                application.verifyOutage(proxy::down, proxy::up);
            }
        }
    }

    @Test
    void theGaugesFollowAnOutageOfPostgresql() throws Throwable {
        int port = URI.create(PostgresServer.url().substring("jdbc:".length())).getPort();
        try (Connection connection = DriverManager.getConnection(PostgresServer.url(), "postgres", "");
                Statement sql = connection.createStatement()) {
            sql.execute("create database outage");
        }
        try (FaultProxy proxy = new FaultProxy(port);
                OutageApplication application = new OutageApplication(
                        modules("jdbc"),
                        "lease.store=jdbc",
                        "lease.jdbc.initialize-schema=always",
                        "spring.datasource.url=jdbc:postgresql://127.0.0.1:" + proxy.port() + "/outage",
                        "spring.datasource.hikari.connection-timeout=3000",
                        "spring.datasource.username=postgres")) {
            application.verifyOutage(proxy::down, proxy::up);
        }
    }

    @Test
    void theGaugesFollowAnOutageOfKubernetes() throws Throwable {
        try (MockApiServer server = new MockApiServer();
                FaultProxy proxy = new FaultProxy(server.client().getMasterUrl().getPort());
                OutageApplication application = new OutageApplication(
                        beans -> beans.registerBean(KubernetesClient.class, () -> client(proxy)),
                        modules(),
                        "lease.store=kubernetes")) {
            application.verifyOutage(proxy::down, proxy::up);
        }
    }

    private static KubernetesClient client(FaultProxy proxy) {
        Config config = new ConfigBuilder(Config.empty())
                .withAutoConfigure(false)
                .withMasterUrl("http://127.0.0.1:" + proxy.port())
                .withRequestRetryBackoffLimit(0)
                .withNamespace("test")
                .build();
        return new KubernetesClientBuilder().withConfig(config).build();
    }

    private static String modules(String... store) {
        Stream<String> web =
                Stream.of("actuate", "health", "http", "jackson", "micrometer", "servlet", "tomcat", "web.", "webmvc");
        return BootModules.only(Stream.concat(web, Stream.of(store)).toArray(String[]::new));
    }
}
