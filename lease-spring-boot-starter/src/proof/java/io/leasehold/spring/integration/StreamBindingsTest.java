package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.Mockito.atLeastOnce;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import com.google.cloud.spring.pubsub.core.health.HealthTrackerRegistry;
import com.google.cloud.spring.pubsub.integration.inbound.PubSubInboundChannelAdapter;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.support.LeaderOnlyService;
import io.leasehold.spring.support.PubSubServer;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cloud.stream.binder.AbstractMessageChannelBinder;
import org.springframework.cloud.stream.binder.BinderCustomizer;
import org.springframework.cloud.stream.config.ConsumerEndpointCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.util.Assert;
import org.springframework.util.StringUtils;
import reactor.core.publisher.Flux;

/** What holds for bindings with every binder. */
class StreamBindingsTest {
    private static final String FLUX = "spring.cloud.stream.gcp.pubsub.bindings.flux-in-0.consumer.";

    @AutoClose
    private final PubSubServer server = new PubSubServer();

    @Test
    void theApplicationsCustomizerAndHealthRegistryAreStillCalled() {
        try (MessagingInstance leader = start(Customized.class)) {
            leader.work().proceed();
            server.publish(1);
            await().until(() -> server.acknowledged().size() == 1);

            assertThat(leader.replica().context().getBean(Customized.class).groups)
                    .containsExactly("shop");
            HealthTrackerRegistry registry = leader.replica().context().getBean(HealthTrackerRegistry.class);
            verify(registry, atLeastOnce()).registerTracker("orders-in-0.shop");
        }
    }

    @Test
    void aBinderThatHidesItsEndpointFailsTheStart() {
        assertThatThrownBy(() -> start(Hiding.class))
                .hasMessageContaining("'orders-in-0'")
                .hasMessageContaining("doesn't expose its consumer endpoint");
        assertThat(server.requestedStreams()).isZero();
    }

    @Test
    void theWildcardLeavesOutputBindingsAlone() {
        try (MessagingInstance leader = start(
                Supplying.class,
                "spring.cloud.function.definition=orders;ticks",
                "spring.cloud.stream.gcp.pubsub.bindings.ticks-out-0.producer.auto-create-resources=false")) {
            assertThat(leader.replica().context().containsBean("ticks-out-0_spca"))
                    .isTrue();
            await().untilAsserted(() ->
                    assertThat(leader.replica().listeners().running()).containsExactly("orders-in-0"));
            assertThat(leader.replica().listeners().stopped()).isEmpty();
        }
    }

    @Test
    void aBindingThatIsCreatedAfterTheElectionStarts() {
        try (MessagingInstance leader =
                start(Late.class, "spring.cloud.stream.binding-retry-interval=1", "lease.start-attempts=100")) {
            await().until(() -> leader.replica().listeners().startFailures() > 0);
            leader.replica().context().getBean(Late.class).reachable = true;
            leader.work().proceed();
            server.publish(3);

            await().until(() -> leader.work().stored.size() == 3);
        }
    }

    @Test
    void aRestartedContextHasOneConsumerForEachDestination() {
        try (MessagingInstance leader =
                start(Supplying.class, "spring.cloud.stream.bindings.orders-in-0.destination=a,b")) {
            await().until(() -> server.openStreams() == 2);
            leader.replica().context().stop();
            await().until(() -> server.openStreams() == 0);

            leader.replica().context().start();
            leader.clock().advanceUntil(leader.replica().lease()::isHeld);
            await().until(() -> server.openStreams() == 2);
            assertThat(server.requestedStreams()).isEqualTo(4);
            leader.work().proceed();
            server.publish(1);

            await().until(() -> leader.work().stored.size() == 1);
        }
    }

    /** The binding has a subscription's name instead of a group. */
    @ParameterizedTest
    @ValueSource(strings = {"lease.accept-loss=flux-in-0", FLUX + "ack-mode=manual"})
    void aReactiveFunctionIsRefusedUnlessItAcknowledgesOrItsLossIsAccepted(String remedy) {
        String[] reactive = {
            "spring.cloud.function.definition=flux",
            FLUX + "auto-create-resources=false",
            FLUX + "subscription-name=orders"
        };

        assertThatThrownBy(() -> start(Supplying.class, reactive).close())
                .hasStackTraceContaining("The messages of 'flux-in-0' go to a reactive function");
        try (MessagingInstance _ = start(Supplying.class, StringUtils.addStringToArray(reactive, remedy))) {
            await().until(() -> server.openStreams() == 1);
        }
    }

    @Test
    void aBindingWithoutAGroupIsRefusedUnlessItsLossIsAccepted() {
        String anonymous = "spring.cloud.stream.bindings.orders-in-0.group=";

        assertThatThrownBy(() -> start(Supplying.class, anonymous).close())
                .hasStackTraceContaining("Set spring.cloud.stream.bindings.orders-in-0.group");
        assertThat(server.requestedStreams()).isZero();
        start(Supplying.class, anonymous, "lease.accept-loss=orders-in-0").close();
    }

    @Test
    void aBindingOnEveryInstanceThatCallsALeaderOnlyMethodIsRefused() {
        List<Class<?>> beans = List.of(Calling.class, MessagingBeans.StreamFunction.class);
        String function = "spring.cloud.function.definition=calling";
        String existing = "spring.cloud.stream.gcp.pubsub.bindings.calling-in-0.consumer.auto-create-resources=false";

        assertThatThrownBy(() -> MessagingInstance.onPubSub(
                        server.address(),
                        MemoryStores.lease(),
                        beans,
                        function,
                        existing,
                        "spring.cloud.stream.bindings.calling-in-0.group=shop"))
                .hasStackTraceContaining("The source 'calling-in-0' runs on every instance");
    }

    @Import(LeaderOnlyService.class)
    static class Calling {
        @Bean
        Consumer<String> calling(LeaderOnlyService service) {
            return service::store;
        }
    }

    private MessagingInstance start(Class<?> beans, String... properties) {
        return MessagingInstance.onPubSub(
                server.address(),
                MemoryStores.lease(),
                List.of(beans, MessagingBeans.StreamFunction.class),
                StringUtils.addStringToArray(properties, "lease.listeners=*"));
    }

    static class Customized {
        final List<String> groups = new CopyOnWriteArrayList<>();

        @Bean
        ConsumerEndpointCustomizer<PubSubInboundChannelAdapter> customizer() {
            return (adapter, destination, group) -> groups.add(group);
        }

        @Bean
        HealthTrackerRegistry registry() {
            HealthTrackerRegistry registry = mock();
            when(registry.isTracked(any())).thenReturn(true);
            return registry;
        }
    }

    static class Hiding {
        @Bean
        BinderCustomizer binderCustomizer() {
            return (binder, name) ->
                    ((AbstractMessageChannelBinder<?, ?, ?>) binder).setConsumerEndpointCustomizer(null);
        }
    }

    static class Late {
        volatile boolean reachable;

        @Bean
        ConsumerEndpointCustomizer<PubSubInboundChannelAdapter> customizer() {
            return (adapter, destination, group) -> Assert.state(reachable, "The broker is down");
        }
    }

    static class Supplying {
        @Bean
        Supplier<@Nullable String> ticks() {
            return () -> null;
        }

        @Bean
        Consumer<Flux<String>> flux() {
            return Flux::subscribe;
        }
    }
}
