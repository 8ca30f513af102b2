package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.internal.container.WhatFollowsTest.Everywhere;
import io.leasehold.spring.internal.container.WhatFollowsTest.Payments;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.LazyInitializationBeanFactoryPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.jms.config.JmsListenerEndpointRegistry;

@ExtendWith(OutputCaptureExtension.class)
class LazyListenersTest {
    private final LeaseStore store = MemoryStores.lease();
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);
    private final ApplicationContextRunner standby = new ApplicationContextRunner()
            .withUserConfiguration(Replica.Application.class, WhatFollowsTest.Jms.class)
            .withPropertyValues(Replica.properties())
            .withPropertyValues("listener.id=payments")
            .withBean(LeaseStore.class, () -> store);

    @BeforeEach
    void leadElsewhere() {
        other.start();
        await().until(other::isHeld);
    }

    @AfterEach
    void release() {
        other.close();
    }

    @Test
    void aLazyAnnotatedListenerRunsOnTheLeaderOnly() {
        standby.withBean(Payments.class, Payments::new, bean -> bean.setLazyInit(true))
                .run(context -> assertFollows(context, Payments.class));
    }

    @ParameterizedTest
    @ValueSource(strings = {"*", "audit"})
    void aNamedListenerOfALazyApplicationRunsOnTheLeaderOnly(String listeners) {
        standby.withBean(LazyInitializationBeanFactoryPostProcessor.class)
                .withBean(Everywhere.class)
                .withPropertyValues("lease.listeners=" + listeners)
                .run(context -> assertFollows(context, Everywhere.class));
    }

    @Test
    void aListenerThatFollowsNoLeaseStaysLazy() {
        standby.withBean("audit", Everywhere.class, Everywhere::new, bean -> bean.setLazyInit(true))
                .run(context -> assertThat(context.getBeanFactory().containsSingleton("audit"))
                        .isFalse());
    }

    @Test
    void aLateListenerThatAPropertySelectsGetsTheWarningToo(CapturedOutput output) {
        standby.withBean(Everywhere.class, Everywhere::new, bean -> bean.setScope(BeanDefinition.SCOPE_PROTOTYPE))
                .withPropertyValues("lease.listeners=*")
                .run(context -> {
                    assertThat(output).doesNotContain("is created after the start");
                    context.getBean(Everywhere.class);

                    await().untilAsserted(
                                    () -> assertThat(output).contains("listener 'audit' is created after the start"));
                });
    }

    @Test
    void aListenerThatIsCreatedAfterTheStartIsStoppedWithAWarning(CapturedOutput output) {
        standby.withBean(Payments.class, Payments::new, bean -> bean.setScope(BeanDefinition.SCOPE_PROTOTYPE))
                .run(context -> {
                    context.getBean(Payments.class);

                    await().untilAsserted(() ->
                            assertThat(output).contains("listener 'payments' is created after the start"));
                    await().until(() ->
                            !context.getBean(JmsListenerEndpointRegistry.class).isRunning());
                });
    }

    private void assertFollows(ApplicationContext context, Class<?> listener) {
        JmsListenerEndpointRegistry registry = context.getBean(JmsListenerEndpointRegistry.class);
        context.getBean(listener);
        assertThat(registry.isRunning()).isFalse();

        other.close();

        await().until(registry::isRunning);
    }
}
