package io.leasehold.spring.jms;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static io.leasehold.spring.LeaderOnly.OnStandby.THROW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.TestClock;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.support.SetupOutcome;
import io.leasehold.spring.support.StarterAutoConfigurations;
import jakarta.jms.ConnectionFactory;
import jakarta.jms.Message;
import jakarta.jms.MessageListener;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.event.EventListener;
import org.springframework.context.event.SmartApplicationListener;
import org.springframework.jms.listener.DefaultMessageListenerContainer;

/** Refused calls that must not make a container follow a lease. The test calls the listener in place of a broker. */
@NullMarked
class JmsAdoptionTest {
    private final CompletableFuture<Runnable> handler = new CompletableFuture<>();
    private final TestClock clock = TestClock.running();
    private final DefaultMessageListenerContainer container = new DefaultMessageListenerContainer() {
        @Override
        public void start() {}
    };

    @TempDir
    Path directory;

    private ApplicationContextRunner application() {
        container.setConnectionFactory(mock(ConnectionFactory.class));
        container.setDestinationName("orders");
        container.setMessageListener((MessageListener) message -> handler.join().run());
        return new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withInitializer(clock::applyTo)
                .withPropertyValues(
                        "lease.file.path=" + directory,
                        "lease.renew-interval=150ms",
                        "lease.leases.orders.ttl=1h",
                        "lease.leases.reports.ttl=1h")
                .withBean("listener", DefaultMessageListenerContainer.class, () -> container)
                .withBean(Orders.class);
    }

    private void deliver() {
        ((MessageListener) Objects.requireNonNull(container.getMessageListener())).onMessage(mock(Message.class));
    }

    /** Returns whether the container has been adopted. */
    private boolean failToDeliver(Runnable work, ApplicationContext context) {
        handler.complete(work);
        assertThatThrownBy(this::deliver).isInstanceOf(NotHolderException.class);
        return orders(context).listeners().stopped().contains("listener");
    }

    private static LeaderLifecycle orders(ApplicationContext context) {
        return context.getBeanProvider(LeaderLifecycle.class).stream()
                .filter(each -> each.lease().settings().name().equals("orders"))
                .findFirst()
                .orElseThrow();
    }

    /** If each instance bound the container to the lease that it lacks, the container would run nowhere. */
    @Test
    void aListenerThatMayNeedTwoLeasesLeavesItsMessageToTheBroker() {
        application()
                .withPropertyValues("lease.candidate=false")
                .withBean(Reports.class)
                .run(context -> assertThat(failToDeliver(context.getBean(Orders.class)::store, context))
                        .isFalse());
    }

    /** The broker would redeliver the message without end, because no instance can make both calls. */
    @Test
    void aListenerMayCatchTheRefusalsOfTwoLeases() {
        application()
                .withPropertyValues("lease.candidate=false")
                .withBean(Reports.class)
                .run(context -> {
                    handler.complete(() -> {
                        assertThatThrownBy(context.getBean(Orders.class)::store).isInstanceOf(NotHolderException.class);
                        assertThatThrownBy(context.getBean(Reports.class)::store)
                                .isInstanceOf(NotHolderException.class);
                    });

                    deliver();

                    assertThat(orders(context).listeners().stopped()).isEmpty();
                });
    }

    @Test
    void throwingListenersOfOneEventNeedOneLease() {
        assertThat(SetupOutcome.problemsOf(application().withBean(SplitListeners.class)))
                .singleElement()
                .asString()
                .contains("SplitListeners.order, ", "SplitListeners.report throw", "one lease")
                .doesNotContain("other");
    }

    @ParameterizedTest
    @ValueSource(classes = {Conditions.class, TypeArguments.class, Payloads.class})
    void listenersThatChooseAmongTheEventsOfAClassMayHaveDifferentLeases(Class<?> listeners) {
        assertThat(SetupOutcome.problemsOf(application().withBean(listeners))).isEmpty();
    }

    @Test
    void smartListenersMayHaveDifferentLeases() {
        assertThat(SetupOutcome.problemsOf(application().withBean(Filter.class).withBean(OtherFilter.class)))
                .isEmpty();
    }

    static class Conditions {
        @LeaderOnly(value = "orders", onStandby = THROW)
        @EventListener(condition = "#event == 'order'")
        void order(String event) {}

        @LeaderOnly(value = "reports", onStandby = THROW)
        @EventListener(condition = "#event == 'report'")
        void report(String event) {}
    }

    static class TypeArguments {
        @LeaderOnly(value = "orders", onStandby = THROW)
        @EventListener
        void order(List<String> event) {}

        @LeaderOnly(value = "reports", onStandby = THROW)
        @EventListener
        void report(List<Integer> event) {}
    }

    static class Payloads implements ApplicationListener<PayloadApplicationEvent<String>> {
        @Override
        @LeaderOnly(value = "orders", onStandby = THROW)
        public void onApplicationEvent(PayloadApplicationEvent<String> event) {}

        @LeaderOnly(value = "reports", onStandby = THROW)
        @EventListener
        void report(PayloadApplicationEvent<Integer> event) {}
    }

    static class Filter implements SmartApplicationListener {
        @Override
        public boolean supportsEventType(Class<? extends ApplicationEvent> type) {
            return false;
        }

        @Override
        @LeaderOnly(value = "orders", onStandby = THROW)
        public void onApplicationEvent(ApplicationEvent event) {}
    }

    static class OtherFilter extends Filter {
        @Override
        @LeaderOnly(value = "reports", onStandby = THROW)
        public void onApplicationEvent(ApplicationEvent event) {}
    }

    static class SplitListeners {
        @LeaderOnly(value = "orders", onStandby = THROW)
        @EventListener
        void order(String event) {}

        @LeaderOnly(value = "reports", onStandby = THROW)
        @EventListener
        void report(String event) {}

        @LeaderOnly(value = "reports", onStandby = THROW)
        @EventListener
        void other(Integer event) {}
    }

    @Test
    void aListenerFollowsTheOnlyLeaseThatItCanNeed() {
        application()
                .withPropertyValues("lease.candidate=false")
                .run(context -> assertThat(failToDeliver(context.getBean(Orders.class)::store, context))
                        .isTrue());
    }

    @Test
    void aFreezeWithinASkippableCallAdoptsNothing() {
        application().run(context -> {
            LeaderLease lease = orders(context).lease();
            Orders orders = context.getBean(Orders.class);
            CompletableFuture<Boolean> leads = new CompletableFuture<>();
            await().until(() -> {
                orders.audit(() -> leads.complete(true));
                return leads.isDone();
            });
            Runnable frozen = () -> orders.audit(() -> {
                clock.advance(Duration.ofHours(2));
                lease.rest(Duration.ofDays(1));
                orders.audit(() -> {});
            });

            assertThat(failToDeliver(frozen, context)).isFalse();
        });
    }

    /** The listener may get a broadcast, and has declared that it runs on every instance. */
    @Test
    void aRefusalWithinASkippableCallOfAnotherLeaseAdoptsNothing() {
        application().withBean(Statistics.class).run(context -> {
            Statistics statistics = context.getBean(Statistics.class);
            CompletableFuture<Boolean> leads = new CompletableFuture<>();
            await().until(() -> {
                statistics.count(() -> leads.complete(true));
                return leads.isDone();
            });
            LeaderLease lease = orders(context).lease();
            lease.rest(Duration.ofDays(1));
            await().until(() -> !lease.isHeld());

            assertThat(failToDeliver(() -> statistics.count(context.getBean(Orders.class)::store), context))
                    .isFalse();
        });
    }

    static class Statistics {
        @LeaderOnly(value = "reports", onStandby = SKIP)
        void count(Runnable work) {
            work.run();
        }
    }

    static class Orders {
        @LeaderOnly(value = "orders", onStandby = THROW)
        void store() {}

        @LeaderOnly(value = "orders", onStandby = SKIP)
        void audit(Runnable work) {
            work.run();
        }
    }

    static class Reports {
        @LeaderOnly(value = "reports", onStandby = THROW)
        void store() {}
    }
}
