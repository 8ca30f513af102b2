package io.leasehold.spring.autoconfigure;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.manual.Manual;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.store.LeaseStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** A property has the effect that its author meant, or the application is told at startup. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class PropertySpellingTest {
    @TempDir
    Path directory;

    /** Upper-case keys are environment variables. Unlike withPropertyValues, this keeps blanks. */
    private ApplicationContextRunner runner(String... pairs) {
        Map<String, Object> variables = new HashMap<>();
        Map<String, Object> file = new HashMap<>(
                Map.of("spring.application.name", "shop", "lease.ttl", "1h", "lease.file.path", directory.toString()));
        for (String pair : pairs) {
            String[] parts = pair.split("=", 2);
            (pair.startsWith("LEASE_") ? variables : file).put(parts[0], parts[1]);
        }
        return new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withInitializer(context -> {
                    var sources = context.getEnvironment().getPropertySources();
                    sources.addFirst(new MapPropertySource("file", file));
                    sources.addFirst(new SystemEnvironmentPropertySource(
                            StandardEnvironment.SYSTEM_ENVIRONMENT_PROPERTY_SOURCE_NAME, variables));
                });
    }

    private static List<String> warnings(CapturedOutput output) {
        return output.getAll()
                .lines()
                .filter(line -> line.contains("KeyCheck") || line.contains("NewLeaseCheck"))
                .toList();
    }

    private static List<LeaseSettings> leases(ApplicationContext context) {
        return context.getBeanProvider(LeaderLease.class).stream()
                .map(LeaderLease::settings)
                .toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"true ", "yes", "1", "ON", "", " "})
    void theStarterStaysOn(String value) {
        runner("lease.enabled=" + value).run(context -> assertThat(context).hasSingleBean(LeaderLease.class));
    }

    @ParameterizedTest
    @ValueSource(strings = {"false ", "no", "0", "OFF"})
    void aFalseValueTurnsTheStarterOff(String value) {
        runner("lease.enabled=" + value).run(context -> assertThat(context).doesNotHaveBean(LeaderLease.class));
    }

    @ParameterizedTest
    @ValueSource(strings = {"ture", "${NOT_SET}"})
    void aValueThatIsNoBooleanFailsTheStart(String value) {
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
                .withPropertyValues("lease.enabled=" + value)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("'lease.enabled'"));
    }

    @ParameterizedTest
    @CsvSource({
        "lease.spread=yes, leaseSpread",
        "'lease.spread=true ', leaseSpread",
        "lease.kubernetes.detect-crashes=1, leaseCrashDetector"
    })
    void otherFlagsAreReadLikeTheirProperties(String pair, String bean) {
        runner(pair).run(context -> assertThat(context.getBeanDefinitionNames()).contains(bean));
    }

    @ParameterizedTest
    @CsvSource({
        "lease.jdbc.initializeSchema=always, true",
        "'lease.jdbc.initialize-schema=never ', false",
        "lease.jdbc.initialize-schema=, false"
    })
    void theSchemaModeIsReadLikeItsProperty(String pair, boolean initializes) {
        runner("lease.store=jdbc", "lease.state.store=none", pair)
                .withBean(DataSource.class, () -> new DriverManagerDataSource("jdbc:h2:mem:"))
                .withBean(LeaseStore.class, MemoryStores::lease)
                .run(context -> assertThat(context.containsBean("leaseSchemaInitializer"))
                        .isEqualTo(initializes));
    }

    @ParameterizedTest
    @CsvSource({
        "lease.listener, lease.listeners",
        "lease.listener[0], lease.listeners",
        "lease.tll, lease.ttl",
        "LEASE_TLL, lease.ttl",
        "lease.renew.interval, lease.renew-interval",
        "lease.path, lease.file.path",
        "lease.verify-delay, lease.retry-delay",
        "lease.leases.x.verify-delay, lease.leases.x.retry-delay",
        "lease.jdbc.tabel, lease.jdbc.table",
        "lease.redis.keyprefx, lease.redis.key-prefix",
        "lease.kubernetes.namspace, lease.kubernetes.namespace",
        "lease.partitions, lease.leases.<name>.partitions",
        "lease.leases.x.partition, lease.leases.x.partitions",
        "lease.leases.x.store, lease.store",
        "lease.leases.x.fil.path, lease.leases.x.file.path",
        "lease.leases.shop.orders.ttl, lease.leases[shop.orders].ttl"
    })
    void anUnknownKeyIsReportedWithTheNearestOne(String key, String nearest, CapturedOutput output) {
        runner(key + "=secret").run(context -> assertThat(context).hasNotFailed());
        assertThat(warnings(output))
                .singleElement()
                .asString()
                .contains(key, "Did you mean " + nearest + "?")
                .doesNotContain("secret");
    }

    /** The nearest keys would be lease.enabled, lease.job-records and lease.leases.x.partitions. */
    @ParameterizedTest
    @ValueSource(strings = {"lease.leader-only.enabled", "lease.partition-records", "lease.leases.x.partition-records"})
    void anUnknownKeyThatResemblesNoOtherGetsNoSuggestion(String key, CapturedOutput output) {
        runner(key + "=false").run(context -> assertThat(context).hasSingleBean(LeaderLease.class));
        assertThat(warnings(output))
                .singleElement()
                .asString()
                .contains(key + " is unknown")
                .doesNotContain("Did you mean");
    }

    @Test
    void anUnknownKeyIsReportedBeforeTheErrorThatItCauses(CapturedOutput output) {
        runner("lease.file.path=", "lease.file.pth=" + directory)
                .run(context -> assertThat(context).hasFailed());
        assertThat(warnings(output)).singleElement().asString().contains("lease.file.pth");
    }

    @Test
    void validSpellingsAreNotReported(CapturedOutput output) {
        runner(
                        "lease.renewInterval=1m",
                        "lease.step_down_timeout=1h",
                        "LEASE_DRAIN_TIMEOUT=1s",
                        "LEASE_RETRYDELAY=1s",
                        "lease.jdbc.table=unused",
                        "lease.redis=",
                        "lease.check=false",
                        "lease.leases[shop.orders].listeners[0]=*",
                        "lease.leases.orderFeed.ttl=2h",
                        "lease.leases.price_feed.ttl=2h",
                        "lease.leases.7.ttl=2h",
                        "LEASE_LEASES_BILLS_RENEW_INTERVAL=2m",
                        "LEASE_DEMO_SERVICE_HOST=host",
                        "LEASE_DEMO_PORT_80_TCP_PROTO=tcp")
                .run(context -> assertThat(leases(context))
                        .extracting(LeaseSettings::name)
                        .containsOnly("shop.orders", "orderFeed", "price_feed", "7", "bills"));
        assertThat(warnings(output)).isEmpty();
    }

    @Test
    void everyDocumentedPropertyIsKnown() {
        assertThat(PropertyKeys.GLOBAL)
                .containsAll(
                        Manual.page("properties.md").table("## All properties").keySet());
    }

    @ParameterizedTest
    @CsvSource({
        "lease.name, 'orders ', whitespace",
        "spring.application.name, 'orders ', whitespace",
        "lease.name, orders\u00a0, whitespace",
        "lease.name, ${NOT_SET}, placeholder",
        "lease.name, orders-$(STAGE), placeholder",
        "lease.name, @project.name@, placeholder",
        "lease.name, '\"orders\"', quotes",
        "lease.name, orders # the feed, comment"
    })
    void aSuspiciousNameIsReportedAndKept(String key, String name, String cause, CapturedOutput output) {
        runner(key + "=" + name)
                .run(context -> assertThat(leases(context))
                        .extracting(LeaseSettings::name)
                        .containsExactly(name));
        assertThat(warnings(output))
                .singleElement()
                .asString()
                .contains(key, cause, "Correct the value, unless a lease in use already has it");
    }

    @ParameterizedTest
    @CsvSource({
        "lease.file.path, 'a ', whitespace",
        "lease.state.path, ${NOT_SET}, placeholder",
        "lease.leases.x.file.path, 'a ', whitespace"
    })
    void aSuspiciousLocationIsReported(String key, String end, String cause, CapturedOutput output) {
        runner("lease.file.path=" + directory.resolve("lease"), key + "=" + directory.resolve(end))
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(warnings(output)).singleElement().asString().contains(key, end, cause);
    }

    @ParameterizedTest
    @CsvSource({"order-feed, ORDERFEED", "order-feed, ORDER_FEED", "orderFeed, ORDERFEED", "order_feed, ORDER_FEED"})
    void environmentVariablesConfigureTheDeclaredLease(String name, String variable, CapturedOutput output) {
        String prefix = "LEASE_LEASES_" + variable;
        runner(
                        "lease.leases." + name + ".ttl=2h",
                        "hours=3",
                        prefix + "_TTL=${hours}h",
                        prefix + "_RENEW_INTERVAL=7m",
                        prefix + "_DRAINTIMEOUT=9s",
                        prefix + "_LISTENERS_0=*")
                .run(context -> {
                    assertThat(leases(context))
                            .singleElement()
                            .extracting(
                                    LeaseSettings::name,
                                    LeaseSettings::ttl,
                                    LeaseSettings::renewInterval,
                                    LeaseSettings::drainTimeout)
                            .containsExactly(name, Duration.ofHours(3), Duration.ofMinutes(7), Duration.ofSeconds(9));
                    assertThat(context.getBean(LeaseProperties.class).leases())
                            .containsOnlyKeys(name)
                            .extractingByKey(name)
                            .returns(List.of("*"), LeaseProperties.Named::listeners);
                });
        assertThat(warnings(output)).isEmpty();
    }

    @Test
    void aMisspelledVariableAddsNoLease(CapturedOutput output) {
        runner("lease.leases.order-feed.ttl=2h", "LEASE_LEASES_ORDERFEED_TLL=3h")
                .run(context -> assertThat(leases(context)).hasSize(1));
        assertThat(warnings(output))
                .singleElement()
                .asString()
                .contains("LEASE_LEASES_ORDERFEED_TLL", "lease.leases.order-feed.ttl?");
    }

    @ParameterizedTest
    @CsvSource({
        "lease.leases.order-feed.ttl=2h, lease.leases.orderFeed.holder-id=a",
        "lease.leases[order.feed].ttl=2h, LEASE_LEASES_ORDERFEED_TTL=3h"
    })
    void twoSpellingsOfOneNameAreReported(String one, String other, CapturedOutput output) {
        runner(one, other).run(context -> assertThat(leases(context)).hasSize(2));
        assertThat(warnings(output)).singleElement().asString().contains("separate leases");
    }

    @Test
    void aLeaseWithoutPropertiesTakesItsVariables(CapturedOutput output) {
        runner("lease.leases.order-feed=", "lease.leases.order=", "LEASE_LEASES_ORDER_FEED_TTL=2h")
                .run(context -> assertThat(leases(context))
                        .map(lease -> lease.name() + " " + lease.ttl())
                        .containsOnly("order-feed PT2H", "order PT1H"));
        assertThat(warnings(output)).isEmpty();
    }

    @Test
    void aMissingDirectoryNamesThePropertyThatPreventsItsCreation() {
        runner("lease.file.create=false", "lease.file.path=" + directory.resolve("missing"))
                .run(context -> assertThat(context).getFailure().cause().hasMessageContaining("lease.file.create"));
    }
}
