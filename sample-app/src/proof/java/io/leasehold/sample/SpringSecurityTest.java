package io.leasehold.sample;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.http.HttpHeaders;

/** The endpoints behind Spring Security. In the starter's module, that dependency would secure every test application. */
@Tag("full")
class SpringSecurityTest {
    private static final String JSON = "application/json";
    private static final String PASSWORD = "secret";
    private static final String STATE = "{\"last\":\"7\"}";

    private final HttpClient client = HttpClient.newHttpClient();

    @TempDir
    Path directory;

    private String actuator = "";

    @EnableAutoConfiguration
    static class Application {}

    @ParameterizedTest
    @ValueSource(strings = {"servlet", "reactive"})
    void theStarterExemptsNothingByItself(String type) throws Exception {
        try (ConfigurableApplicationContext context = start(type)) {
            for (String path : List.of("/lease", "/lease/ui", "/lease/ui?file=js", "/leasestate/orders")) {
                assertThat(send(HttpRequest.newBuilder(), path, PASSWORD)).isEqualTo(200);
                assertThat(send(HttpRequest.newBuilder(), path, "wrong")).isEqualTo(401);
            }
            assertThat(send(post(JSON, "{}"), "/lease/orders", PASSWORD)).isIn(401, 403);
            assertThat(send(post(JSON, STATE), "/leasestate/orders", PASSWORD)).isIn(401, 403);
            assertThat(context.getBean(LeaderLease.class).requireEpoch()).isOne();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "servlet, io.leasehold.sample.ServletCsrfExemption",
        "reactive, io.leasehold.sample.ReactiveCsrfExemption"
    })
    void theDocumentedBeanAdmitsOnlyAuthenticatedJsonToTheseEndpoints(String type, Class<?> exemption)
            throws Exception {
        String source =
                Files.readString(Path.of("src/proof/java", exemption.getName().replace('.', '/') + ".java"));
        assertThat(Files.readString(Path.of("../lease-spring-boot-starter/docs/spring-security.md")))
                .containsIgnoringWhitespaces(source.substring(source.indexOf("@Bean"), source.lastIndexOf('}')));

        try (ConfigurableApplicationContext context = start(type, exemption)) {
            LeaderLease lease = context.getBean(LeaderLease.class);
            assertThat(send(post(JSON, "{}"), "/lease/orders", "wrong")).isEqualTo(401);
            assertThat(send(post("text/plain", ""), "/lease/orders", PASSWORD)).isIn(401, 403);
            assertThat(send(post(JSON, "{}"), "/loggers/example", PASSWORD)).isIn(401, 403);
            assertThat(lease.requireEpoch()).isOne();

            assertThat(send(post(JSON, "{\"rest\":\"0s\"}"), "/lease/orders", PASSWORD))
                    .isEqualTo(200);
            assertThat(send(post(JSON, STATE), "/leasestate/orders", PASSWORD)).isEqualTo(200);
            assertThat(lease.state().entries()).isEqualTo(Map.of("last", "7"));
        }
    }

    private ConfigurableApplicationContext start(String type, Class<?>... sources) {
        String excluded = ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name -> name.matches("org.springframework.boot.(artemis|data|jdbc|jms|micrometer)\\..*"))
                .collect(Collectors.joining(","));
        ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
                .sources(sources)
                .properties(
                        "spring.config.name=none",
                        "spring.autoconfigure.exclude=" + excluded,
                        "spring.cloud.gcp.core.enabled=false",
                        "spring.cloud.gcp.pubsub.enabled=false",
                        "spring.main.banner-mode=off",
                        "spring.main.web-application-type=" + type,
                        "spring.security.user.password=" + PASSWORD,
                        "server.address=127.0.0.1",
                        "server.port=0",
                        "lease.name=orders",
                        "lease.ttl=1h",
                        "lease.file.path=" + directory.resolve("orders"),
                        "management.endpoints.web.exposure.include=lease,leasestate,loggers",
                        "management.endpoint.lease.access=unrestricted",
                        "management.endpoint.leasestate.access=unrestricted")
                .run();
        actuator = "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port") + "/actuator";
        await().atMost(Duration.ofMinutes(1)).until(context.getBean(LeaderLease.class)::isHeld);
        return context;
    }

    private static HttpRequest.Builder post(String type, String body) {
        return HttpRequest.newBuilder().header("Content-Type", type).POST(BodyPublishers.ofString(body));
    }

    private int send(HttpRequest.Builder request, String path, String password) throws Exception {
        request.uri(URI.create(actuator + path))
                .header("Accept", "*/*")
                .header("Authorization", "Basic " + HttpHeaders.encodeBasicAuth("user", password, null));
        return client.send(request.build(), BodyHandlers.discarding()).statusCode();
    }
}
