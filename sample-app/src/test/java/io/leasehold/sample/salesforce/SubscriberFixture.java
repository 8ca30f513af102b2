package io.leasehold.sample.salesforce;

import static io.leasehold.sample.salesforce.FakeSalesforce.position;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaderLease;
import io.leasehold.sample.SampleApplication;
import io.leasehold.state.LeaderState;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The sample in the role {@code salesforce}, with the real gRPC client. All instances of a test share a fake and a database. */
@ExtendWith(OutputCaptureExtension.class)
abstract class SubscriberFixture {
    final FakeSalesforce salesforce = new FakeSalesforce();
    final String url = newDatabase();
    final JdbcClient jdbc = JdbcClient.create(new DriverManagerDataSource(url, "sa", ""));
    final Map<String, Object> properties = new HashMap<>(salesforce.properties());
    private final Deque<ConfigurableApplicationContext> instances = new ArrayDeque<>();

    /** Returns the URL of an empty database that the user {@code sa} owns. */
    String newDatabase() {
        return "jdbc:h2:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1;MODE=PostgreSQL;LOCK_TIMEOUT=600000";
    }

    @AfterEach
    void noTestBreaksTheProtocolOrLogsASecret(CapturedOutput output) {
        instances.forEach(ConfigurableApplicationContext::close);
        salesforce.close();
        assertThat(salesforce.violations()).isEmpty();
        assertThat(output).doesNotContain(FakeSalesforce.TOKEN, FakeLogin.SECRET_PART, FakeSalesforce.CONTENT);
    }

    ConfigurableApplicationContext start() {
        Map<String, Object> all = new HashMap<>(Map.of(
                "spring.main.banner-mode",
                "off",
                "spring.main.lazy-initialization",
                "true",
                "spring.datasource.url",
                url,
                "spring.datasource.username",
                "sa",
                "spring.datasource.hikari.connection-timeout",
                "600000",
                "lease.ttl",
                "1h",
                // The store's timeout is half of it.
                "lease.renew-interval",
                "20s",
                "lease.retry-delay",
                "50ms",
                "lease.spread",
                "false",
                "lease.start-attempts",
                "1000"));
        all.put("salesforce.timeout", "1h");
        all.putAll(properties);
        ConfigurableApplicationContext instance = new SpringApplicationBuilder(SampleApplication.class)
                .environment(withoutSystemEnvironment())
                .web(WebApplicationType.NONE)
                .profiles("salesforce")
                .run(all.entrySet().stream().map(property -> "--" + property).toArray(String[]::new));
        instances.push(instance);
        return instance;
    }

    /** A developer's own SALESFORCE_ENDPOINT must never be called. */
    private static StandardEnvironment withoutSystemEnvironment() {
        StandardEnvironment environment = new StandardEnvironment();
        environment.getPropertySources().remove(StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME);
        environment.getPropertySources().remove(StandardEnvironment.SYSTEM_PROPERTIES_PROPERTY_SOURCE_NAME);
        return environment;
    }

    List<String> stored() {
        return jdbc.sql("select event_id from salesforce_events order by number")
                .query((row, number) -> row.getString(1))
                .list();
    }

    List<@Nullable String> storedJson() {
        return jdbc.sql("select payload_json from salesforce_events order by number")
                .query(String.class)
                .list();
    }

    void awaitPosition(ConfigurableApplicationContext instance, int number) {
        LeaderState state = instance.getBean(LeaderState.class);
        await(instance.getBean(LeaderLease.class)::isHeld);
        await(() -> state.get("stream.salesforce").equals(Optional.of(position(number))));
    }

    void await(Callable<Boolean> condition) {
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofMillis(10))
                .failFast(() -> assertThat(salesforce.violations()).isEmpty())
                .until(condition);
    }
}
