package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.support.Poller;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.activemq.artemis.jms.client.ActiveMQConnectionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jms.annotation.EnableJms;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;
import org.springframework.jms.config.JmsListenerEndpointRegistry;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.messaging.handler.annotation.MessageMapping;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

/** Nothing follows a lease unless it is told to. The lease is held elsewhere, so that whatever follows it does not run. */
@ExtendWith(OutputCaptureExtension.class)
class WhatFollowsTest {
    private final LeaseStore store = MemoryStores.lease();
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);
    private final ApplicationContextRunner standby = new ApplicationContextRunner()
            .withUserConfiguration(Replica.Application.class, Jms.class)
            .withPropertyValues(Replica.properties())
            .withPropertyValues("listener.id=payments")
            .withBean(io.leasehold.store.LeaseStore.class, () -> store);

    WhatFollowsTest() {
        other.start();
        await().until(other::isHeld);
    }

    @AfterEach
    void release() {
        other.close();
    }

    @Test
    void noListenerFollowsTheLeaseByDefaultAndTheLogNamesTheAnnotation(CapturedOutput output) {
        standby.withBean(Everywhere.class).run(context -> {
            assertThat(running(context.getBean(JmsListenerEndpointRegistry.class)))
                    .containsExactly("audit");
            assertThat(output)
                    .containsOnlyOnce("Nothing follows a lease")
                    .contains("every instance runs everything, including [audit]")
                    .contains("annotate its method with @LeaderOnly");
        });
    }

    @Test
    void scheduledMethodsThatEveryInstanceRunsAreNamed(CapturedOutput output) {
        standby.withBean(Cleanup.class)
                .withBean(Payments.class)
                .run(context -> assertThat(output).doesNotContain("WhatFollowsTest.Cleanup.run"));
        standby.withUserConfiguration(Scheduling.class)
                .withBean(Cleanup.class)
                .withBean(Payments.class)
                .run(context -> assertThat(output).contains("every instance runs [WhatFollowsTest.Cleanup.run]"));
    }

    @Test
    void annotatedListenersFollowAndTheOthersDoNot(CapturedOutput output) {
        standby.withBean(Everywhere.class).withBean(Payments.class).run(context -> {
            JmsListenerEndpointRegistry registry = context.getBean(JmsListenerEndpointRegistry.class);
            assertThat(running(registry)).containsExactly("audit");
            assertThat(output)
                    .containsOnlyOnce("Only the leader of orders runs [payments]; every instance runs [audit]");

            other.close();
            await().until(() -> running(registry).size() == 2);
        });
    }

    @Test
    void theListenersAndScheduledMethodsOfAnAnnotatedClassFollowTheLease(CapturedOutput output) {
        standby.withBean(Everywhere.class).withBean("feed", AllWork.class).run(context -> {
            assertThat(running(context.getBean(JmsListenerEndpointRegistry.class)))
                    .containsExactly("audit");
            AllWork work = context.getBean(AllWork.class);
            work.poll();
            assertThat(work.calls()).isZero();
            assertThat(output).contains("Only the leader of orders runs [all, feed.poll]");
        });
    }

    @Test
    void everyContainerCanBeNamedAtOnce() {
        standby.withBean(Everywhere.class)
                .withPropertyValues("lease.listeners=*")
                .run(context -> assertThat(running(context.getBean(JmsListenerEndpointRegistry.class)))
                        .isEmpty());
    }

    @Test
    void aStarterThatIsDisabledHoldsNothingBack() {
        standby.withBean(Everywhere.class)
                .withBean(Payments.class)
                .withPropertyValues("lease.enabled=false", "lease.listeners=*")
                .run(context -> assertThat(running(context.getBean(JmsListenerEndpointRegistry.class)))
                        .containsExactly("audit", "payments"));
    }

    @Test
    void anAnnotatedListenerWithoutAContainerIsRefused() {
        standby.withBean(WithoutId.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .isInstanceOf(LeaseConfigurationException.class)
                        .hasMessageContaining("WithoutId.receive: the container of a listener without an id can't be")
                        .hasMessageContaining("idIsGroup = false"));
    }

    @Test
    void anAnnotatedClassWithoutWorkIsRefused() {
        standby.withBean(Idle.class)
                .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining("has no effect"));
    }

    @Test
    void anIdThatTwoContainersHaveIsRefusedOnlyIfItFollows() {
        Nats running = new Nats();
        running.start();
        ApplicationContextRunner twice = standby.withBean(Everywhere.class)
                .withBean(ListenerSource.class, () -> () -> Stream.of(new ListenerContainer("audit", running)));
        twice.run(context -> assertThat(context).hasNotFailed());
        twice.withPropertyValues("lease.listeners=audit")
                .run(context -> assertThat(context)
                        .getFailure()
                        .cause()
                        .isInstanceOf(LeaseConfigurationException.class)
                        .hasMessageContaining("both named 'audit'"));
    }

    /** A technology that this library does not know: an annotation, a container, and a source with a guard. */
    @Test
    void anApplicationCanAddATechnology() {
        Nats nats = new Nats();
        List<String> handled = new CopyOnWriteArrayList<>();
        nats.listener = handled::add;
        standby.withBean(NatsWork.class)
                .withBean(ListenerSource.class, () -> () -> Stream.of(new NatsContainer(nats)))
                .run(context -> {
                    assertThat(nats.isRunning()).isFalse();
                    nats.start();
                    assertThat(catchRefusal(() -> nats.listener.accept("early")))
                            .isPresent();
                    await().until(() -> !nats.isRunning());

                    other.close();
                    await().until(nats::isRunning);
                    nats.listener.accept("in time");
                    assertThat(handled).containsExactly("in time");
                });
        assertThat(nats.isRunning()).isFalse();
    }

    private static Optional<NotHolderException> catchRefusal(Runnable action) {
        try {
            action.run();
            return Optional.empty();
        } catch (NotHolderException e) {
            return Optional.of(e);
        }
    }

    private static List<String> running(JmsListenerEndpointRegistry registry) {
        return registry.getListenerContainerIds().stream()
                .filter(id -> {
                    var container = registry.getListenerContainer(id);
                    return container != null && container.isRunning();
                })
                .sorted()
                .toList();
    }

    @Configuration(proxyBeanMethods = false)
    @EnableJms
    static class Jms {
        @Bean
        DefaultJmsListenerContainerFactory jmsListenerContainerFactory() {
            DefaultJmsListenerContainerFactory containers = new DefaultJmsListenerContainerFactory();
            containers.setSessionTransacted(true);
            containers.setConnectionFactory(new ActiveMQConnectionFactory("vm://0"));
            return containers;
        }
    }

    static final class Everywhere {
        @JmsListener(id = "audit", destination = "audit")
        void receive(String text) {}
    }

    static final class Payments {
        @LeaderOnly
        @JmsListener(id = "${listener.id}", destination = "payments")
        void receive(String text) {}
    }

    @LeaderOnly
    static class AllWork {
        private int calls;

        @JmsListener(id = "all", destination = "all")
        public int receive(String text) {
            return text.length();
        }

        @Scheduled(fixedDelay = 1000)
        public void poll() {
            calls++;
        }

        public int calls() {
            return calls;
        }
    }

    static final class WithoutId {
        @LeaderOnly
        @KafkaListener(topics = "payments")
        void receive(String text) {}
    }

    @LeaderOnly
    static class Idle {}

    @MessageMapping
    @Target(ElementType.METHOD)
    @Retention(RetentionPolicy.RUNTIME)
    @interface NatsListener {
        String id();
    }

    static final class NatsWork {
        @LeaderOnly
        @NatsListener(id = "nats")
        void receive(String text) {}
    }

    static final class Nats extends Poller {
        private volatile Consumer<String> listener = text -> {};
    }

    static final class NatsContainer extends ListenerContainer {
        private final Nats nats;
        private boolean guarded;

        NatsContainer(Nats nats) {
            super("nats", nats);
            this.nats = nats;
        }

        @Override
        protected void holdBack() {
            if (!guarded) {
                guarded = true;
                Consumer<String> listener = nats.listener;
                nats.listener = text -> {
                    enter();
                    try {
                        listener.accept(text);
                    } finally {
                        leave();
                    }
                };
            }
        }
    }

    static class Cleanup {
        @Scheduled(fixedDelay = 60_000)
        void run() {}
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    static class Scheduling {}
}
