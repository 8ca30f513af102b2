package io.leasehold.spring.compatibility;

import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.ManualScheduler;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.springframework.boot.actuate.autoconfigure.endpoint.EndpointAutoConfiguration;
import org.springframework.boot.actuate.autoconfigure.endpoint.web.WebEndpointAutoConfiguration;
import org.springframework.boot.actuate.endpoint.web.WebEndpointsSupplier;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.health.actuate.endpoint.HealthEndpointGroups;
import org.springframework.boot.health.autoconfigure.actuate.endpoint.HealthEndpointAutoConfiguration;
import org.springframework.boot.health.autoconfigure.registry.HealthContributorRegistryAutoConfiguration;
import org.springframework.boot.health.registry.HealthContributorRegistry;
import org.springframework.boot.micrometer.metrics.autoconfigure.MetricsAutoConfiguration;
import org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.util.ClassUtils;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Collects the names that configurations, dashboards and scripts depend on, by running a build through one term. */
final class PublicNames {
    private static final String AUTO_CONFIGURATIONS = "META-INF/spring/" + AutoConfiguration.class.getName();

    /** Appears with a stream's first event. */
    private static final String EVENT_TIMER = "lease.stream.event";

    private final Set<String> names = new TreeSet<>();

    private PublicNames() {}

    static Set<String> of(Build build, Path directory) throws Exception {
        Path leases = Files.createTempDirectory(directory, "leases");
        return build.withApplication().call(directory, loader -> new PublicNames().collect(build, loader, leases));
    }

    private Set<String> collect(Build build, ClassLoader loader, Path leases) throws ClassNotFoundException {
        addProperties(build);
        addComponents("lease.leases.*", loader.loadClass("io.leasehold.spring.autoconfigure.LeaseProperties$Named"));
        Class<?>[] configurations = addAutoConfigurations(build).stream()
                .map(name -> ClassUtils.resolveClassName(name, loader))
                .toArray(Class<?>[]::new);
        WebApplicationContextRunner application = application(leases).withClassLoader(loader);
        (build.runsApplication() ? withWork(application, loader) : application)
                // AutoConfigurations would apply this build's replacements to the classes of a release.
                .withUserConfiguration(ObservationAutoConfiguration.class, MetricsAutoConfiguration.class)
                .withUserConfiguration(configurations)
                .run(context -> {
                    if (build.runsApplication()) {
                        addMetersOfWork(context);
                    }
                    if (build.mentions(EVENT_TIMER)) {
                        awaitTimers(context.getBean(MeterRegistry.class), EVENT_TIMER);
                    }
                    addMeters(
                            context.getBean(loader.loadClass(LeaderLease.class.getName())),
                            context.getBean(MeterRegistry.class));
                    addRoutes(context);
                });
        return names;
    }

    private static WebApplicationContextRunner withWork(WebApplicationContextRunner application, ClassLoader loader)
            throws ClassNotFoundException {
        return application
                .withUserConfiguration(
                        loader.loadClass(OrderApplication.class.getName()),
                        loader.loadClass(OrderApplication.FailingHandler.class.getName()))
                .withBean("taskScheduler", ManualScheduler.class, () -> new ManualScheduler(Instant.EPOCH))
                .withBean("queue", FakeContainer.class, () -> new FakeContainer("queue"))
                .withPropertyValues("lease.leases.orders.listeners=queue", "lease.leases.outbox.renew-interval=100ms");
    }

    private static WebApplicationContextRunner application(Path leases) {
        return new WebApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(
                        EndpointAutoConfiguration.class,
                        WebEndpointAutoConfiguration.class,
                        HealthContributorRegistryAutoConfiguration.class,
                        HealthEndpointAutoConfiguration.class))
                .withBean(SimpleMeterRegistry.class, () -> new SimpleMeterRegistry())
                .withPropertyValues(
                        "lease.file.path=" + leases,
                        "lease.ttl=1h",
                        "lease.drain-timeout=30s",
                        "lease.leases.orders.renew-interval=100ms",
                        "lease.leases.outbox.partitions=1",
                        "management.health.leader.enabled=true",
                        "management.endpoints.web.exposure.include=*",
                        "management.endpoint.lease.access=UNRESTRICTED",
                        "management.endpoint.leasestate.access=UNRESTRICTED");
    }

    private void addProperties(Build build) {
        for (JsonNode property : JsonMapper.shared()
                .readTree(build.text("META-INF/spring-configuration-metadata.json"))
                .path("properties")) {
            names.add("property " + property.path("name").asString());
        }
    }

    /** The metadata doesn't describe the values of a map. */
    private void addComponents(String prefix, Class<?> type) {
        if (!type.isRecord()) {
            names.add("property " + prefix);
            return;
        }
        for (RecordComponent component : type.getRecordComponents()) {
            addComponents(prefix + "." + component.getName(), component.getType());
        }
    }

    private List<String> addAutoConfigurations(Build build) {
        List<String> imports =
                build.text(AUTO_CONFIGURATIONS + ".imports").lines().toList();
        Stream<String> replaced = build.text(AUTO_CONFIGURATIONS + ".replacements")
                .lines()
                .map(line -> line.split("=", 2))
                .filter(pair -> imports.contains(pair[1]))
                .map(pair -> pair[0]);
        Stream.concat(imports.stream(), replaced).forEach(name -> names.add("auto-configuration " + name));
        return imports;
    }

    private void addMeters(Object lease, MeterRegistry registry) {
        awaitTimers(registry, "lease.acquire", "lease.start", "lease.renew");
        call(lease, "state().commit('key', 'value')");
        call(lease, "close()");
        awaitTimers(registry, "lease.commit", "lease.drain");
        addMeters(registry.getMeters());
    }

    /** Another thread adds the meters of jobs to the application's registry, but a new registry gets them all at once. */
    private void addMetersOfWork(ApplicationContext context) {
        MeterRegistry registry = new SimpleMeterRegistry();
        context.getBeanProvider(MeterBinder.class).forEach(binder -> binder.bindTo(registry));
        addMeters(await("the meter of a partition's problem")
                .until(
                        registry::getMeters,
                        meters ->
                                meters.stream().anyMatch(meter -> meter.getId().getTag("kind") != null)));
    }

    private void addMeters(List<Meter> meters) {
        for (Meter meter : meters) {
            Meter.Id id = meter.getId();
            // Which outcomes a timer has depends on the run.
            List<String> tags = id.getTags().stream()
                    .map(tag -> meter instanceof Timer ? tag.getKey() : tag.getKey() + "=" + tag.getValue())
                    .toList();
            names.add("meter " + id.getName() + " " + id.getType() + " " + tags + " "
                    + Objects.toString(id.getBaseUnit(), "-"));
        }
    }

    private static void awaitTimers(MeterRegistry registry, String... timers) {
        for (String name : timers) {
            await("the timer " + name)
                    .until(() -> registry.find(name).timers().stream().anyMatch(timer -> timer.count() > 0));
        }
    }

    /** The lease's class comes from another class loader. */
    private static void call(Object lease, String expression) {
        new SpelExpressionParser().parseExpression(expression).getValue(lease);
    }

    private void addRoutes(ApplicationContext context) {
        context.getBean(WebEndpointsSupplier.class).getEndpoints().stream()
                .flatMap(endpoint -> endpoint.getOperations().stream())
                .map(operation -> operation.getRequestPredicate())
                .forEach(route -> names.add(
                        "route " + route.getHttpMethod() + " " + route.getPath().replaceAll("\\{\\w+}", "*")));
        context.getBean(HealthEndpointGroups.class).getNames().forEach(group -> names.add("route GET health/" + group));
        context.getBean(HealthContributorRegistry.class)
                .forEach(entry -> names.add("route GET health/" + entry.name()));
    }
}
