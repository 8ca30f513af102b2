package io.leasehold.spring.internal.container;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verifyNoInteractions;

import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.container.WhatFollowsTest.Payments;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import io.leasehold.spring.support.MockPubSub;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import jakarta.jms.ConnectionFactory;
import jakarta.jms.Message;
import jakarta.jms.MessageListener;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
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
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.annotation.Order;
import org.springframework.jms.annotation.EnableJms;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.jms.config.JmsListenerEndpointRegistry;
import org.springframework.jms.listener.DefaultMessageListenerContainer;

/** A listener that follows a lease can't be in the refresh scope. Its settings, and other listeners, can. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class RefreshedListenersTest {
    private final LeaseStore store = MemoryStores.lease();
    private final ConnectionFactory broker = mock();

    @AutoClose
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);

    private final ApplicationContextRunner standby = new ApplicationContextRunner()
            .withUserConfiguration(Replica.Application.class, RefreshAutoConfiguration.class, Jms.class)
            .withPropertyValues(Replica.properties())
            .withBean(LeaseStore.class, () -> store)
            .withBean(ConnectionFactory.class, () -> broker);

    @Configuration(proxyBeanMethods = false)
    @EnableJms
    static class Jms {
        @Bean
        DefaultJmsListenerContainerFactory jmsListenerContainerFactory(ConnectionFactory broker) {
            DefaultJmsListenerContainerFactory factory = new DefaultJmsListenerContainerFactory();
            factory.setSessionTransacted(true);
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

    @RefreshScope
    static class News {
        @JmsListener(id = "${news.id:news}", destination = "news")
        public void read(String news) {}
    }

    @RefreshScope
    static class ListenerBean implements MessageListener {
        @Override
        @LeaderOnly
        public void onMessage(Message message) {}
    }

    static class Hidden {
        @Bean
        @RefreshScope(proxyMode = ScopedProxyMode.NO)
        Object payments() {
            return new Unnamed();
        }
    }

    static class Container {
        @Bean({"orders", "alias"})
        @RefreshScope
        DefaultMessageListenerContainer orders(ConnectionFactory broker) {
            DefaultMessageListenerContainer container = new DefaultMessageListenerContainer();
            container.setSessionTransacted(true);
            container.setConnectionFactory(broker);
            container.setDestinationName("orders");
            container.setMessageListener((MessageListener) message -> {});
            return container;
        }
    }

    static class AnnotatedContainer {
        @Bean
        @LeaderOnly
        @RefreshScope
        DefaultMessageListenerContainer orders(ConnectionFactory broker) {
            return new Container().orders(broker);
        }
    }

    static class PubSubContainer {
        @Bean
        @RefreshScope
        SmartLifecycle orders() {
            return new PubSubListenerContainer(new MockPubSub().template, "orders", String.class, order -> {});
        }
    }

    /** Reads from the running application, as a bean does that needs the web server's port. */
    @RefreshScope
    static class Settings {
        final int port;

        Settings(AtomicInteger port) {
            this.port = port.get();
        }

        public int port() {
            return port;
        }
    }

    record WebServer(AtomicInteger port) {
        @Order(0)
        @EventListener(ContextRefreshedEvent.class)
        public void start() {
            port.set(8080);
        }
    }

    @RefreshScope
    static class ScopedMethod {
        @LeaderOnly(onStandby = SKIP)
        public void run() {}
    }

    @Lazy
    static class LazyMethod {
        @LeaderOnly(onStandby = SKIP)
        public void run() {}
    }

    @BeforeEach
    void leadElsewhere() {
        other.start();
        await().until(other::isHeld);
    }

    static Stream<Arguments> refused() {
        return Stream.of(
                arguments(Annotated.class, ""),
                arguments(ListenerBean.class, ""),
                arguments(Unnamed.class, "*"),
                arguments(News.class, "news"),
                arguments(Hidden.class, "*"),
                arguments(Container.class, "*"),
                arguments(Container.class, "orders"),
                arguments(Container.class, "alias"),
                arguments(AnnotatedContainer.class, ""),
                arguments(PubSubContainer.class, ""));
    }

    @ParameterizedTest
    @MethodSource("refused")
    void aScopedListenerOfTheLeaderIsRefusedBeforeItConnects(Class<?> bean, String listeners) {
        standby.withUserConfiguration(bean)
                .withPropertyValues("lease.listeners=" + listeners)
                .run(context -> assertThat(NestedExceptionUtils.getMostSpecificCause(
                                Objects.requireNonNull(context.getStartupFailure())))
                        .isInstanceOf(LeaseConfigurationException.class)
                        .hasMessageContaining("is in the refresh scope and has a listener"));

        verifyNoInteractions(broker);
    }

    @Test
    void withLazyInitializationItIsRefusedToo() {
        standby.withUserConfiguration(Annotated.class)
                .withInitializer(context ->
                        context.addBeanFactoryPostProcessor(new LazyInitializationBeanFactoryPostProcessor()))
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("is in the refresh scope"));
    }

    @Test
    void aScopedListenerThatFollowsNoLeaseStartsAsUsual() {
        standby.withUserConfiguration(News.class, Container.class, Payments.class)
                .withPropertyValues("listener.id=payments", "lease.listeners=payments")
                .run(context -> {
                    assertThat(registry(context).getListenerContainerIds())
                            .hasSize(2)
                            .filteredOn(id -> Objects.requireNonNull(
                                            registry(context).getListenerContainer(id))
                                    .isRunning())
                            .containsExactly("news");
                });
    }

    @Test
    void aSingletonListenerWithScopedSettingsFollowsTheLeaseAcrossRefreshes() {
        AtomicInteger port = new AtomicInteger();
        standby.withUserConfiguration(Settings.class, Payments.class)
                .withBean(AtomicInteger.class, () -> port)
                .withPropertyValues("listener.id=payments", "lease.listeners=*")
                .run(context -> {
                    refresh(context, port, 1);
                    refresh(context, port, 2);
                    verifyNoInteractions(broker);

                    other.close();
                    await().until(registry(context)::isRunning);
                    refresh(context, port, 3);

                    assertThat(registry(context).getListenerContainers())
                            .hasSize(1)
                            .allMatch(Lifecycle::isRunning);
                });
    }

    @Test
    void scopedSettingsMayHaveTheNameOfAListenersId() {
        standby.withUserConfiguration(Payments.class)
                .withBean(
                        "payments",
                        Settings.class,
                        () -> new Settings(new AtomicInteger()),
                        bean -> bean.setScope("refresh"))
                .withPropertyValues("listener.id=payments", "lease.listeners=payments")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void theCheckCreatesNoScopedBean() {
        AtomicInteger port = new AtomicInteger();
        standby.withUserConfiguration(Settings.class)
                .withBean(AtomicInteger.class, () -> port)
                .withBean(WebServer.class)
                .run(context ->
                        assertThat(context.getBean(Settings.class).port()).isEqualTo(8080));
    }

    @ParameterizedTest
    @ValueSource(classes = {ScopedMethod.class, LazyMethod.class})
    void theSummaryNamesWorkThatIsCreatedLater(Class<?> bean, CapturedOutput log) {
        standby.withUserConfiguration(bean)
                .run(context -> assertThat(log)
                        .doesNotContain("Nothing follows a lease", "[scopedTarget")
                        .containsPattern(
                                "Only a leader runs the @LeaderOnly methods of \\[[^,]*" + bean.getSimpleName() + "]"));
    }

    @Test
    void aScopedBeanWithoutTheAnnotationFollowsNothing(CapturedOutput log) {
        standby.withUserConfiguration(Unnamed.class)
                .run(context -> assertThat(log).contains("Nothing follows a lease"));
    }

    private static void refresh(ApplicationContext context, AtomicInteger port, int value) {
        port.set(value);
        context.getBean(org.springframework.cloud.context.scope.refresh.RefreshScope.class)
                .refreshAll();
        assertThat(context.getBean(Settings.class).port()).isEqualTo(value);
    }

    private static JmsListenerEndpointRegistry registry(ApplicationContext context) {
        return context.getBean(JmsListenerEndpointRegistry.class);
    }
}
