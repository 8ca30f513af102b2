package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verifyNoInteractions;

import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import jakarta.jms.ConnectionFactory;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.rabbit.annotation.EnableRabbit;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerContainerFactory;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.cloud.autoconfigure.RefreshAutoConfiguration;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.scope.GenericScope;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.jms.annotation.EnableJms;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.jms.config.JmsListenerEndpointRegistry;
import org.springframework.pulsar.annotation.PulsarListener;
import org.springframework.util.Assert;

/** A standby holds back the listener of a refresh-scoped bean, which Spring Cloud would create after the start. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class RefreshedListenersTest {
    private static final String WARNING = "is created after the start";

    private final LeaseStore store = MemoryStores.lease();
    private final ConnectionFactory broker = mock();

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
    static class Named {
        @JmsListener(id = "payments", destination = "payments")
        public void receive(String payment) {}
    }

    @RefreshScope
    static class Unnamed {
        @JmsListener(destination = "payments")
        public void receive(String payment) {}
    }

    @Configuration(proxyBeanMethods = false)
    @EnableRabbit
    static class Rabbit {
        @Bean
        SimpleRabbitListenerContainerFactory rabbitListenerContainerFactory() {
            SimpleRabbitListenerContainerFactory factory = new SimpleRabbitListenerContainerFactory();
            factory.setConnectionFactory(mock());
            return factory;
        }
    }

    @RefreshScope
    static class OnRabbit {
        @LeaderOnly
        @RabbitListener(id = "payments", queues = "payments")
        public void receive(String payment) {}
    }

    /** Stands for a bean that needs something from the running application, such as the web server's port. */
    @RefreshScope
    static class NeedsTheStart {
        NeedsTheStart(AtomicInteger port) {
            Assert.state(port.get() != 0, "There is no port yet");
        }

        @LeaderOnly
        @JmsListener(id = "payments", destination = "payments")
        public void receive(String payment) {}
    }

    @Lazy
    @RefreshScope
    static class OnPulsar {
        OnPulsar(AtomicInteger created) {
            created.incrementAndGet();
        }

        @PulsarListener(topics = "payments")
        public void receive(String payment) {}
    }

    @BeforeEach
    void leadElsewhere() {
        other.start();
        await().until(other::isHeld);
    }

    @ParameterizedTest
    @CsvSource({
        "Annotated, '', false", "Named, payments, false", "Unnamed, *, false",
        "Annotated, '', true", "Named, payments, true", "Unnamed, *, true"
    })
    void aStandbyNeverConnects(String bean, String listeners, boolean isLazy, CapturedOutput log) throws Exception {
        (isLazy ? withJms.withBean(LazyInitializationBeanFactoryPostProcessor.class) : withJms)
                .withUserConfiguration(Class.forName(getClass().getName() + "$" + bean))
                .withPropertyValues("lease.listeners=" + listeners)
                .run(context -> {
                    assertThat(heldBack(context)).hasSize(1);
                    verifyNoInteractions(broker);

                    other.close();

                    await().until(context.getBean(JmsListenerEndpointRegistry.class)::isRunning);
                    assertThat(log).doesNotContain(WARNING);
                });
    }

    /** The bean has two definitions: one for its scoped proxy, and one for the target. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRabbitListenerIsRegisteredOnce(boolean isLazy) {
        (isLazy ? standby.withBean(LazyInitializationBeanFactoryPostProcessor.class) : standby)
                .withUserConfiguration(Rabbit.class, OnRabbit.class)
                .run(context -> assertThat(heldBack(context)).containsExactly("payments"));
    }

    /** The tests have no Pulsar client, so this one shows only when the bean is created. */
    @ParameterizedTest
    @CsvSource({"*, 1", "'', 0"})
    void aLazyBeanIsCreatedAtStartupOnlyIfItsListenerFollowsTheLease(String listeners, int created) {
        standby.withUserConfiguration(OnPulsar.class)
                .withBean(AtomicInteger.class)
                .withPropertyValues("lease.listeners=" + listeners)
                .run(context -> assertThat(context.getBean(AtomicInteger.class)).hasValue(created));
    }

    /** The scope's errors would keep its health indicator DOWN. */
    @Test
    void aBeanThatCannotBeCreatedEarlyIsCreatedAfterTheStartWithAWarning(CapturedOutput log) {
        AtomicInteger port = new AtomicInteger();
        withJms.withUserConfiguration(NeedsTheStart.class)
                .withBean(AtomicInteger.class, () -> port)
                .withBean(SmartInitializingSingleton.class, () -> () -> port.set(8080))
                .run(context -> {
                    assertThat(context.getBean(GenericScope.class).getErrors()).isEmpty();
                    await().untilAsserted(() -> assertThat(log).contains("'payments' " + WARNING));
                    assertThat(heldBack(context)).containsExactly("payments");
                });
    }

    @Test
    void withoutTheScopeTheApplicationStartsWithoutTheListener() {
        withJms.withUserConfiguration(Annotated.class)
                .withPropertyValues("spring.cloud.refresh.enabled=false")
                .run(context -> assertThat(heldBack(context)).isEmpty());
    }

    /** Spring registers another listener for each instance of the bean. */
    @Test
    void aBeanThatIsCreatedAgainGetsAWarningAndItsNewListenerIsStopped(CapturedOutput log) {
        withJms.withUserConfiguration(Unnamed.class)
                .withPropertyValues("lease.listeners=*")
                .run(context -> {
                    refreshAndUse(context, Unnamed.class);

                    await().until(() -> heldBack(context).size() == 2);
                    await().untilAsserted(() -> assertThat(log).containsOnlyOnce(WARNING));
                    await().until(() ->
                            !context.getBean(JmsListenerEndpointRegistry.class).isRunning());
                });
    }

    @Test
    void springRefusesToCreateABeanAgainWhoseListenerHasAnId() {
        withJms.withUserConfiguration(Annotated.class)
                .run(context -> assertThatThrownBy(() -> refreshAndUse(context, Annotated.class))
                        .hasStackTraceContaining("already registered"));
    }

    private static void refreshAndUse(ApplicationContext context, Class<?> bean) {
        context.getBean(org.springframework.cloud.context.scope.refresh.RefreshScope.class)
                .refreshAll();
        Stream.of(context.getBeanNamesForType(bean))
                .filter(ScopedProxyUtils::isScopedTarget)
                .forEach(context::getBean);
    }

    private static List<String> heldBack(ApplicationContext context) {
        return context.getBean(LeaderLifecycle.class).listeners().stopped();
    }
}
