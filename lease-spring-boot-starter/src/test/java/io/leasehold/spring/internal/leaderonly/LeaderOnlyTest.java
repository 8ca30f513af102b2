package io.leasehold.spring.internal.leaderonly;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.autoconfigure.PackagePrivateWork;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import jakarta.annotation.PostConstruct;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

class LeaderOnlyTest {
    @TempDir
    Path directory;

    private final LeaseStore store = MemoryStores.lease();
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);

    @AfterEach
    void closeOther() {
        other.close();
    }

    private ApplicationContextRunner runner() {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
                .withPropertyValues(Replica.properties())
                .withBean(LeaseStore.class, () -> store);
    }

    @Test
    void aMethodRunsOnTheHolderOnly() {
        leadElsewhere();
        runner().withBean(Work.class).run(standby -> {
            Work work = standby.getBean(Work.class);
            work.run();
            assertThat(work.find()).isEmpty();
            assertThat(work.calls()).isZero();
            assertThat(listeners(standby).skippedCalls()).isEqualTo(2);

            other.close();
            await().until(() -> listeners(standby).stage() == Stage.STARTED);
            work.run();
            assertThat(work.find()).contains("found");
            assertThat(work.calls()).isEqualTo(2);
            assertThat(listeners(standby).skippedCalls()).isEqualTo(2);
        });
    }

    @Test
    void aScheduledMethodRunsOnTheHolderOnly() {
        leadElsewhere();
        runner().withUserConfiguration(Scheduling.class)
                .withBean(ScheduledWork.class)
                .run(standby -> {
                    ScheduledWork work = standby.getBean(ScheduledWork.class);
                    await().until(() -> listeners(standby).skippedCalls() > 3);
                    assertThat(work.calls()).isZero();

                    other.close();
                    await().until(() -> work.calls() > 3);
                });
    }

    @Test
    void theLeaseIsNotReleasedBeforeACallReturns() {
        CountDownLatch proceed = new CountDownLatch(1);
        runner().withPropertyValues("lease.drain-timeout=10m")
                .withBean(Work.class)
                .withUserConfiguration(Asynchronous.class)
                .run(leader -> {
                    LeaderLease lease = leader.getBean(LeaderLease.class);
                    Work work = leader.getBean(Work.class);
                    awaitAdmission(leader);
                    work.runAsynchronously(proceed);
                    await().until(() -> work.calls() == 1);
                    other.start();

                    lease.stepDown();
                    await().until(() -> listeners(leader).stage() == Stage.STOPPING);
                    assertThat(listeners(leader).inFlight()).isEqualTo(1);
                    assertThat(other.isHeld()).isFalse();

                    proceed.countDown();
                    await().until(other::isHeld);
                    assertThat(work.finished()).isEqualTo(1);
                });
    }

    @Test
    void aNestedCallIsNotSkippedDuringAStepDown() {
        runner().withPropertyValues("lease.drain-timeout=10m")
                .withBean(Work.class)
                .run(leader -> {
                    LeaderLease lease = leader.getBean(LeaderLease.class);
                    Work work = leader.getBean(Work.class);
                    awaitAdmission(leader);
                    work.give(() -> {
                        lease.stepDown();
                        await().until(() -> listeners(leader).stage() == Stage.STOPPING);
                        work.run();
                    });
                    assertThat(work.calls()).isEqualTo(1);
                    assertThat(listeners(leader).skippedCalls()).isZero();
                });
    }

    @Test
    void aCallMayStepDown() {
        runner().withBean(Work.class).run(leader -> {
            LeaderLease lease = leader.getBean(LeaderLease.class);
            awaitAdmission(leader);
            other.start();
            leader.getBean(Work.class).give(lease::stepDown);
            await().until(other::isHeld);
        });
    }

    @Test
    void aMethodFollowsOnlyTheLeaseThatItNames() {
        severalLeases().withBean(OrdersWork.class).run(context -> {
            LeaderLease orders = context.getBean("leasehold.orders.leaderLease", LeaderLease.class);
            OrdersWork work = context.getBean(OrdersWork.class);
            awaitAdmission(context);
            work.run();
            assertThat(work.calls()).isEqualTo(1);

            orders.stepDown();
            await().until(() -> !orders.isHeld());
            assertThat(context.getBean("leasehold.invoices.leaderLease", LeaderLease.class)
                            .isHeld())
                    .isTrue();
            work.run();
            assertThat(work.calls()).isEqualTo(1);
        });
    }

    @Test
    void aMethodThatTwoClassesInheritFollowsTheLeaseOfEach() {
        severalLeases()
                .withBean(OrdersPoller.class)
                .withBean(InvoicesPoller.class)
                .run(context -> {
                    LeaderLease orders = context.getBean("leasehold.orders.leaderLease", LeaderLease.class);
                    awaitAdmission(context);
                    orders.stepDown();
                    await().until(() -> !orders.isHeld());
                    for (InheritedWork work :
                            List.of(context.getBean(InvoicesPoller.class), context.getBean(OrdersPoller.class))) {
                        work.run();
                        assertThat(work.calls()).isEqualTo(work instanceof InvoicesPoller ? 1 : 0);
                    }
                });
    }

    @Test
    void anAmbiguousOrUnknownLeaseFailsTheStart() {
        severalLeases()
                .withBean(Work.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .cause()
                        .isInstanceOf(LeaseConfigurationException.class)
                        .hasMessageContaining("Work.")
                        .hasMessageContaining("names no lease"));
        runner().withBean(OrdersWork.class)
                .withPropertyValues("lease.name=invoices")
                .run(context -> assertThat(context)
                        .getFailure()
                        .cause()
                        .hasMessageContaining("names the lease 'orders', and the leases are [invoices]"));
    }

    private void assertRefused(Class<?> type, String message) {
        runner().withBean(type)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .isInstanceOf(LeaseConfigurationException.class)
                        .hasMessageContaining(message));
    }

    @Test
    void anAnnotationThatWouldHaveNoEffectIsRefused() {
        for (Class<?> type : List.of(
                PrivateWork.class,
                FinalWork.class,
                FinalMethod.class,
                StaticMethod.class,
                Initialization.class,
                ForeignWork.class)) {
            assertRefused(type, "has no effect");
        }
    }

    @Test
    void everyKindOfInitOrDestroyMethodIsRefused() {
        assertRefused(Initializing.class, "creates or destroys the bean");
        assertRefused(Closing.class, "creates or destroys the bean");
        runner().withBean(Work.class, Work::new, definition -> definition.setInitMethodName("run"))
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("creates or destroys the bean"));
    }

    @Test
    void theLeadersCallsAtStartupAreNotSkipped() {
        runner().withUserConfiguration(Scheduling.class)
                .withInitializer(Replica::awaitingTheElection)
                .withBean(DailyWork.class)
                .withBean(Work.class)
                .run(leader -> {
                    leader.getBean(Work.class).run();
                    assertThat(leader.getBean(Work.class).calls()).isEqualTo(1);
                    await().until(() -> leader.getBean(DailyWork.class).calls() == 1);
                    assertThat(listeners(leader).skippedCalls()).isZero();
                });
    }

    @Test
    void aMethodThatHasToReturnSomethingIsRefused() {
        assertRefused(Returning.class, "Returning.count, which returns int");
    }

    @Test
    void withoutTheStarterSuchMethodsRunAlways() {
        leadElsewhere();
        runner().withBean(Work.class).withPropertyValues("lease.enabled=false").run(standby -> {
            standby.getBean(Work.class).run();
            assertThat(standby.getBean(Work.class).calls()).isEqualTo(1);
        });
    }

    private ApplicationContextRunner severalLeases() {
        return new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
                .withPropertyValues(
                        "lease.file.path=" + directory, "lease.leases.orders.ttl=1h", "lease.leases.invoices.ttl=1h");
    }

    private static ListenersStatus listeners(AssertableApplicationContext context) {
        return context.getBean(LeaderLifecycle.class).listeners();
    }

    /** A lease is held a moment before its calls are admitted. */
    private static void awaitAdmission(AssertableApplicationContext context) {
        for (LeaderLifecycle lifecycle :
                context.getBeansOfType(LeaderLifecycle.class).values()) {
            await().until(() -> lifecycle.listeners().stage() == Stage.STARTED);
        }
    }

    private void leadElsewhere() {
        other.start();
        await().until(other::isHeld);
    }

    static class Work {
        private final AtomicInteger calls = new AtomicInteger();
        private final AtomicInteger finished = new AtomicInteger();

        @LeaderOnly(onStandby = SKIP)
        public void run() {
            calls.incrementAndGet();
        }

        @LeaderOnly
        public Optional<String> find() {
            calls.incrementAndGet();
            return Optional.of("found");
        }

        @LeaderOnly(onStandby = SKIP)
        void give(Runnable action) {
            action.run();
        }

        @Async
        @LeaderOnly(onStandby = SKIP)
        public void runAsynchronously(CountDownLatch proceed) {
            calls.incrementAndGet();
            try {
                proceed.await();
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
            finished.incrementAndGet();
        }

        public int calls() {
            return calls.get();
        }

        public int finished() {
            return finished.get();
        }
    }

    static class ScheduledWork {
        private final AtomicInteger calls = new AtomicInteger();

        @LeaderOnly
        @Scheduled(fixedDelay = 20)
        public void run() {
            calls.incrementAndGet();
        }

        public int calls() {
            return calls.get();
        }
    }

    abstract static class InheritedWork {
        private final AtomicInteger calls = new AtomicInteger();

        @Scheduled(fixedDelay = 20)
        public void run() {
            calls.incrementAndGet();
        }

        public int calls() {
            return calls.get();
        }
    }

    @LeaderOnly("orders")
    static class OrdersPoller extends InheritedWork {}

    @LeaderOnly("invoices")
    static class InvoicesPoller extends InheritedWork {}

    static class OrdersWork {
        private final AtomicInteger calls = new AtomicInteger();

        @LeaderOnly(value = "orders", onStandby = SKIP)
        public void run() {
            calls.incrementAndGet();
        }

        public int calls() {
            return calls.get();
        }
    }

    static class PrivateWork {
        @LeaderOnly
        @SuppressWarnings("UnusedMethod")
        private void run() {}
    }

    static final class FinalWork {
        @LeaderOnly(onStandby = SKIP)
        public void run() {}
    }

    static class FinalMethod {
        @LeaderOnly
        public final void run() {}
    }

    static class StaticMethod {
        @LeaderOnly
        public static void run() {}
    }

    static class Initialization {
        @LeaderOnly
        @PostConstruct
        public void run() {}
    }

    static class Initializing implements InitializingBean {
        @Override
        @LeaderOnly
        public void afterPropertiesSet() {}
    }

    static class Closing implements AutoCloseable {
        @Override
        @LeaderOnly
        public void close() {}
    }

    static class ForeignWork extends PackagePrivateWork {}

    static class DailyWork {
        private final AtomicInteger calls = new AtomicInteger();

        @LeaderOnly
        @Scheduled(fixedDelay = 1, timeUnit = TimeUnit.DAYS)
        public void run() {
            calls.incrementAndGet();
        }

        public int calls() {
            return calls.get();
        }
    }

    static class Returning {
        @LeaderOnly
        public int count() {
            return 1;
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    static class Scheduling {}

    @Configuration(proxyBeanMethods = false)
    @EnableAsync
    static class Asynchronous {}
}
