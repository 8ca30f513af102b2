package io.leasehold.spring.support;

import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.SurrenderReason;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.ListenersStatus;
import io.leasehold.spring.internal.container.ContextLeases;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.Configurations;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.DeferredImportSelector;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.type.AnnotationMetadata;

/** An application with a lease in memory and containers that are driven by hand. */
public record Replica(ConfigurableApplicationContext context, LeaderLease lease, Events events)
        implements AutoCloseable {

    /** The ttl is long, so that a slow machine ends no term. */
    private static final String[] PROPERTIES = {
        "lease.name=orders", "lease.ttl=1h", "lease.renew-interval=150ms", "lease.drain-timeout=25s",
    };

    /** The settings of a plain lease that contends with a replica. */
    public static final LeaseSettings SETTINGS = LeaseSettings.builder("orders")
            .ttl(Duration.ofHours(1))
            .renewInterval(Duration.ofMillis(150))
            .drainTimeout(Duration.ofMillis(700))
            .build();

    public static String[] properties() {
        return PROPERTIES.clone();
    }

    /** For a test that waits until a stop is overdue. */
    public static void shortDrain(ConfigurableApplicationContext context) {
        TestPropertyValues.of("lease.drain-timeout=300ms", "lease.step-down-timeout=300ms")
                .applyTo(context);
    }

    /** Keeps an instance from taking back a lease that it has offered, however slow the standby is. */
    public static void restingAfterAnOffer(ConfigurableApplicationContext context) {
        context.addApplicationListener(ApplicationListener.forPayload(event -> {
            if (event instanceof LeadershipLost lost && lost.reason() == SurrenderReason.LISTENER_FAILED) {
                context.getBean(LeaderLease.class).rest(Duration.ofDays(1));
            }
        }));
    }

    /** Lets the context's start wait for the first election, however slow the machine is. */
    public static void awaitingTheElection(ConfigurableApplicationContext context) {
        setElectionTimeout(context, Duration.ofMinutes(1));
    }

    /** The last call wins. */
    public static void setElectionTimeout(ConfigurableApplicationContext context, Duration timeout) {
        context.getBeanFactory().addBeanPostProcessor(new BeanPostProcessor() {
            @Override
            public Object postProcessBeforeInitialization(Object bean, String name) {
                if (bean instanceof ContextLeases leases) {
                    leases.setElectionTimeout(timeout);
                }
                return bean;
            }
        });
    }

    public static Replica start(LeaseStore store, FakeContainer... containers) {
        return start(store, context -> {}, containers);
    }

    /** With beans of its own; properties go into the environment. */
    public static Replica start(
            LeaseStore store, Consumer<GenericApplicationContext> customizer, FakeContainer... containers) {
        List<String> names =
                List.of(containers).stream().map(FakeContainer::name).toList();
        ConfigurableApplicationContext context = new SpringApplicationBuilder(Application.class)
                .web(WebApplicationType.NONE)
                .properties(PROPERTIES)
                .properties(
                        "spring.main.banner-mode=off",
                        "lease.listeners=" + (names.isEmpty() ? "*" : String.join(",", names)))
                .initializers(created -> {
                    GenericApplicationContext generic = (GenericApplicationContext) created;
                    generic.registerBean(LeaseStore.class, () -> store);
                    generic.registerBean(Events.class);
                    customizer.accept(generic);
                    for (FakeContainer container : containers) {
                        generic.registerBean(container.name(), FakeContainer.class, () -> container);
                    }
                })
                .run();
        return new Replica(context, context.getBean(LeaderLease.class), context.getBean(Events.class));
    }

    public ListenersStatus listeners() {
        return context.getBean(LeaderLifecycle.class).listeners();
    }

    @Override
    public void close() {
        context.close();
        await().until(() -> lease.status().phase() == Phase.CLOSED);
    }

    @Configuration(proxyBeanMethods = false)
    @Import(OwnAutoConfigurations.class)
    public static class Application {}

    /** All auto-configurations of the starter, and none of Spring Boot. */
    static final class OwnAutoConfigurations implements DeferredImportSelector {
        @Override
        public String[] selectImports(AnnotationMetadata importing) {
            return Stream.of(Configurations.getClasses(StarterAutoConfigurations.all()))
                    .map(Class::getName)
                    .toArray(String[]::new);
        }
    }

    /** What was published, in order. */
    public static final class Events {
        private final List<Object> published = new CopyOnWriteArrayList<>();

        @EventListener
        void on(LeadershipAcquired event) {
            published.add(event);
        }

        @EventListener
        void on(LeadershipLost event) {
            published.add(event);
        }

        public List<Object> published() {
            return published;
        }
    }
}
