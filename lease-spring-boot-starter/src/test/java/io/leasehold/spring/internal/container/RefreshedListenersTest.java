package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.atLeastOnce;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.verifyNoInteractions;

import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.container.WhatFollowsTest.Payments;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import jakarta.jms.ConnectionFactory;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.ApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.Ordered;
import org.springframework.jms.annotation.EnableJms;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.jms.config.JmsListenerEndpointRegistry;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.mock.MockConsumerFactory;

/** A standby holds back the listener of a refresh-scoped bean, which Spring Cloud creates after the start. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class RefreshedListenersTest {
    private static final String WARNING = "is created after the start";

    private final LeaseStore store = MemoryStores.lease();
    private final ConnectionFactory broker = mock();
    private final AtomicBoolean sourceFails = new AtomicBoolean();

    @AutoClose
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);

    private final ApplicationContextRunner standby = new ApplicationContextRunner()
            .withUserConfiguration(Replica.Application.class, RefreshAutoConfiguration.class)
            .withPropertyValues(Replica.properties())
            .withBean(LeaseStore.class, () -> store);

    private final ApplicationContextRunner withJms =
            standby.withUserConfiguration(Jms.class).withBean(ConnectionFactory.class, () -> broker);

    @Configuration(proxyBeanMethods = false)
    @EnableJms
    static class Jms {
        @Bean
        DefaultJmsListenerContainerFactory jmsListenerContainerFactory(ConnectionFactory broker) {
            DefaultJmsListenerContainerFactory factory = new DefaultJmsListenerContainerFactory();
            factory.setConnectionFactory(broker);
            return factory;
        }
    }

    @RefreshScope
    static class Annotated {
        @LeaderOnly
        @JmsListener(id = "payments", destination = "payments")
        public void receive(String payment) {}
    }

    @RefreshScope
    static class Unnamed {
        @JmsListener(destination = "payments")
        public void receive(String payment) {}
    }

    /** Reads from the running application, as a bean does that needs the web server's port. */
    @RefreshScope
    static class NeedsTheStart {
        final int port;

        NeedsTheStart(AtomicInteger port) {
            this.port = port.get();
        }

        public int port() {
            return port;
        }

        @LeaderOnly
        @JmsListener(id = "payments", destination = "payments")
        public void receive(String payment) {}
    }

    @RefreshScope
    static class Mixed {
        @LeaderOnly
        @JmsListener(id = "payments", destination = "payments")
        public void receive(String payment) {}

        @JmsListener(id = "news", destination = "news")
        public void read(String news) {}
    }

    @RefreshScope
    static class Settings {}

    /** Has the id of a singleton listener of another kind. */
    @RefreshScope
    static class Ambiguous {
        @LeaderOnly
        @JmsListener(id = "orders", destination = "orders")
        public void receive(String order) {}
    }

    static class OrderEvents {
        @KafkaListener(id = "orders", topics = "orders")
        public void receive(String order) {}
    }

    @RefreshScope
    static class Reregistering implements DisposableBean {
        private final KafkaListenerEndpointRegistry registry;

        Reregistering(KafkaListenerEndpointRegistry registry) {
            this.registry = registry;
        }

        @LeaderOnly
        @KafkaListener(id = "orders", topics = "orders", autoStartup = "${orders.auto-startup}")
        public void receive(String order) {}

        @Override
        public void destroy() {
            Optional.ofNullable(registry.unregisterListenerContainer("orders")).ifPresent(Lifecycle::stop);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableKafka
    static class Kafka {
        @Bean
        ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory() {
            ConcurrentKafkaListenerContainerFactory<String, String> factory =
                    new ConcurrentKafkaListenerContainerFactory<>();
            factory.setConsumerFactory(new MockConsumerFactory<>(() -> new MockConsumer<>("earliest")));
            // The mock's poll doesn't block.
            factory.getContainerProperties().setIdleBetweenPolls(50);
            return factory;
        }
    }

    @BeforeEach
    void leadElsewhere() {
        other.start();
        await().until(other::isHeld);
    }

    @ParameterizedTest
    @ValueSource(classes = {Annotated.class, Unnamed.class})
    void aStandbyNeverConnectsAndWarns(Class<?> bean, CapturedOutput log) {
        withJms.withUserConfiguration(bean)
                .withPropertyValues("lease.listeners=" + (bean == Unnamed.class ? "*" : ""))
                .run(context -> {
                    assertThat(registry(context).isRunning()).isFalse();
                    assertThat(log).containsOnlyOnce(WARNING);
                    assertThat(heldBack(context)).hasSize(1);
                    verifyNoInteractions(broker);

                    other.close();

                    await().until(registry(context)::isRunning);
                    assertThat(log).doesNotContain("stay stopped");
                });
    }

    @RefreshScope
    static class ScopedMethod {
        @LeaderOnly
        public void run() {}
    }

    @Lazy
    static class LazyMethod {
        @LeaderOnly
        public void run() {}
    }

    @ParameterizedTest
    @ValueSource(classes = {Annotated.class, ScopedMethod.class, LazyMethod.class})
    void theSummaryNamesWorkThatIsCreatedLater(Class<?> bean, CapturedOutput log) {
        withJms.withUserConfiguration(bean)
                .run(context -> assertThat(log)
                        .doesNotContain("Nothing follows a lease", "[scopedTarget")
                        .containsPattern(
                                "Only a leader runs the @LeaderOnly methods of \\[[^,]*" + bean.getSimpleName() + "]"));
    }

    @Test
    void aScopedBeanWithoutTheAnnotationFollowsNothing(CapturedOutput log) {
        withJms.withUserConfiguration(Unnamed.class)
                .run(context -> assertThat(log).contains("Nothing follows a lease"));
    }

    @Test
    void withLazyInitializationNotEvenTheLeaderHasTheListener() {
        other.close();
        withJms.withUserConfiguration(Annotated.class)
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .run(context -> {
                    await().until(() ->
                            context.getBean(LeaderLifecycle.class).listeners().stage() == Stage.STARTED);

                    assertThat(registry(context).getListenerContainers()).isEmpty();
                });
    }

    record NeedsTheRegistry(JmsListenerEndpointRegistry registry) implements BeanPostProcessor, Ordered {
        @Override
        public int getOrder() {
            return 0;
        }
    }

    @Test
    void anOrderedPostProcessorThatNeedsTheRegistryLetsAStandbyConnectUntilItIsStopped() {
        withJms.withUserConfiguration(NeedsTheRegistry.class, Annotated.class).run(context -> {
            await().until(() -> heldBack(context).size() == 1);

            verify(broker, atLeastOnce()).createConnection();
        });
    }

    @Test
    void theFirstLeaderStartsTheListener() {
        other.close();
        withJms.withUserConfiguration(Annotated.class).run(context -> await().until(registry(context)::isRunning));
    }

    @Test
    void onTheLeaderSpringStartsANewListenerAtOnce() {
        other.close();
        withJms.withUserConfiguration(Unnamed.class)
                .withPropertyValues("lease.listeners=*")
                .run(context -> {
                    await().until(registry(context)::isRunning);
                    refreshAndUse(context, Unnamed.class);

                    assertThat(registry(context).getListenerContainers())
                            .hasSize(2)
                            .allMatch(Lifecycle::isRunning);
                });
    }

    @Test
    void aTermThatBeginsBeforeTheNextPollStartsTheListenerToo() {
        withJms.withUserConfiguration(Unnamed.class)
                .withPropertyValues("lease.listeners=*")
                .run(context -> {
                    refreshAndLeadBeforeTheNextPoll(context, Unnamed.class);

                    await().untilAsserted(() -> assertThat(registry(context).getListenerContainers())
                            .hasSize(2)
                            .allMatch(Lifecycle::isRunning));
                });
    }

    @Test
    void aListenerThatTwoLeasesSelectIsLeftToSpring(CapturedOutput log) {
        new ApplicationContextRunner()
                .withUserConfiguration(Replica.Application.class, RefreshAutoConfiguration.class, Jms.class)
                .withUserConfiguration(Unnamed.class)
                .withBean(ConnectionFactory.class, () -> broker)
                .withPropertyValues(
                        "spring.application.name=shop",
                        "lease.store=none",
                        "lease.leases.orders.listeners=*",
                        "lease.leases.payments.listeners=*")
                .run(context -> {
                    assertThat(registry(context).isRunning()).isTrue();
                    await().untilAsserted(() -> assertThat(log).contains("follows two leases"));
                });
    }

    @Test
    void aListenerWithAnAmbiguousIdIsLeftToSpring(CapturedOutput log) {
        other.close();
        withJms.withUserConfiguration(Kafka.class, OrderEvents.class, Ambiguous.class)
                .withPropertyValues("lease.listeners=")
                .run(context -> {
                    assertThat(registry(context).isRunning()).isTrue();
                    assertThat(log).contains("both named 'orders'");
                });
    }

    /** The term starts the listener's old container, which then can't be replaced. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aListenerThatIsRegisteredAgainJustBeforeATermStarts(boolean autoStartup) {
        standby.withUserConfiguration(Kafka.class, Reregistering.class)
                .withPropertyValues("lease.listeners=", "orders.auto-startup=" + autoStartup)
                .run(context -> {
                    refreshAndLeadBeforeTheNextPoll(context, Reregistering.class);

                    await().until(orders(context)::isRunning);
                });
    }

    /** A start on another thread could follow the bean's next destruction, and nothing would stop that container. */
    @Test
    void aListenerThatIsRegisteredAgainStartsWithItsBeanAndIsThenStopped() {
        standby.withUserConfiguration(Kafka.class, Reregistering.class)
                .withPropertyValues("lease.listeners=", "orders.auto-startup=true")
                .run(context -> {
                    synchronized (context.getBean(ContextLeases.class)) {
                        refreshAndUse(context, Reregistering.class);
                        assertThat(orders(context).isRunning()).isTrue();
                    }

                    await().until(() -> !orders(context).isRunning());
                });
    }

    @Test
    void aSearchThatFailsOnceStartsNothingOnAStandby() {
        withFaultySource().run(context -> {
            ContextLeases leases = context.getBean(ContextLeases.class);
            synchronized (leases) {
                refreshAndUse(context, Unnamed.class);
                sourceFails.set(true);
                leases.findLate();
                sourceFails.set(false);
            }

            await().until(() -> heldBack(context).size() == 2);
            verifyNoInteractions(broker);
        });
    }

    /** A later start could overlap a shutdown, where the listener could lose messages. */
    @Test
    void aDeferredListenerWaitsUntilTheSearchWorksAgain(CapturedOutput log) {
        withFaultySource().run(context -> {
            ContextLeases leases = context.getBean(ContextLeases.class);
            synchronized (leases) {
                refreshAndUse(context, Unnamed.class);
                sourceFails.set(true);
            }
            leases.findLate();
            leases.findLate();

            assertThat(log).contains("no lease starts or stops a new listener");
            assertThat(registry(context).isRunning()).isFalse();
            verifyNoInteractions(broker);

            other.close();
            await().until(() ->
                    context.getBean(LeaderLifecycle.class).listeners().stage() == Stage.STARTED);
            assertThat(registry(context).getListenerContainers())
                    .filteredOn(Lifecycle::isRunning)
                    .hasSize(1);
            assertThat(log).containsPattern("new listeners \\[.+] don't follow");
            sourceFails.set(false);

            await().untilAsserted(() -> assertThat(registry(context).getListenerContainers())
                    .hasSize(2)
                    .allMatch(Lifecycle::isRunning));
        });
    }

    @Test
    void whileTheSearchFailsNewListenersAreLeftToSpring() {
        withFaultySource().run(context -> {
            sourceFails.set(true);
            context.getBean(ContextLeases.class).findLate();

            refreshAndUse(context, Unnamed.class);

            assertThat(registry(context).getListenerContainers())
                    .hasSize(2)
                    .filteredOn(Lifecycle::isRunning)
                    .hasSize(1);
        });
    }

    @Test
    void aListenerThatFollowsNoLeaseStartsAsUsual() {
        withJms.withUserConfiguration(Mixed.class)
                .withPropertyValues("lease.listeners=")
                .run(context -> assertThat(registry(context).getListenerContainerIds())
                        .hasSize(2)
                        .filteredOn(
                                id -> Objects.requireNonNull(registry(context).getListenerContainer(id))
                                        .isRunning())
                        .containsExactly("news"));
    }

    @Test
    void withOnlyScopedSettingsTheRegistryIsNoProxy() {
        withJms.withUserConfiguration(Settings.class, Payments.class)
                .withPropertyValues("listener.id=payments")
                .run(context -> assertThat(registry(context)).isExactlyInstanceOf(JmsListenerEndpointRegistry.class));
    }

    @Test
    void theBeanIsStillCreatedAfterTheOtherBeans() {
        AtomicInteger port = new AtomicInteger();
        withJms.withUserConfiguration(NeedsTheStart.class)
                .withBean(AtomicInteger.class, () -> port)
                .withBean(SmartInitializingSingleton.class, () -> () -> port.set(8080))
                .run(context ->
                        assertThat(context.getBean(NeedsTheStart.class).port()).isEqualTo(8080));
    }

    @Test
    void withoutTheScopeTheApplicationStartsWithoutTheListener() {
        withJms.withUserConfiguration(Annotated.class)
                .withPropertyValues("spring.cloud.refresh.enabled=false")
                .run(context -> assertThat(heldBack(context)).isEmpty());
    }

    /** Spring registers another listener for each instance of the bean. */
    @Test
    void theListenerOfABeanThatIsCreatedAgainIsHeldBackToo() {
        withJms.withUserConfiguration(Unnamed.class)
                .withPropertyValues("lease.listeners=*")
                .run(context -> {
                    refreshAndUse(context, Unnamed.class);

                    assertThat(registry(context).isRunning()).isFalse();
                    await().until(() -> heldBack(context).size() == 2);
                    verifyNoInteractions(broker);
                });
    }

    @Test
    void springRefusesToCreateABeanAgainWhoseListenerHasAnId() {
        withJms.withUserConfiguration(Annotated.class)
                .run(context -> assertThatThrownBy(() -> refreshAndUse(context, Annotated.class))
                        .hasStackTraceContaining("already registered"));
    }

    private ApplicationContextRunner withFaultySource() {
        ListenerSource source = () -> {
            if (sourceFails.get()) {
                throw new IllegalStateException("The source is broken");
            }
            return Stream.empty();
        };
        return withJms.withUserConfiguration(Unnamed.class)
                .withBean(ListenerSource.class, () -> source)
                .withPropertyValues("lease.listeners=*");
    }

    private void refreshAndLeadBeforeTheNextPoll(ApplicationContext context, Class<?> bean) {
        // The search for containers needs this lock.
        synchronized (context.getBean(ContextLeases.class)) {
            refreshAndUse(context, bean);
            other.close();
            await().until(() ->
                    context.getBean(LeaderLifecycle.class).listeners().stage() == Stage.STARTED);
        }
    }

    private static void refreshAndUse(ApplicationContext context, Class<?> bean) {
        context.getBean(org.springframework.cloud.context.scope.refresh.RefreshScope.class)
                .refreshAll();
        Stream.of(context.getBeanNamesForType(bean))
                .filter(ScopedProxyUtils::isScopedTarget)
                .forEach(context::getBean);
    }

    private static JmsListenerEndpointRegistry registry(ApplicationContext context) {
        return context.getBean(JmsListenerEndpointRegistry.class);
    }

    private static SmartLifecycle orders(ApplicationContext context) {
        return Objects.requireNonNull(
                context.getBean(KafkaListenerEndpointRegistry.class).getListenerContainer("orders"));
    }

    private static List<String> heldBack(ApplicationContext context) {
        return context.getBean(LeaderLifecycle.class).listeners().stopped();
    }
}
