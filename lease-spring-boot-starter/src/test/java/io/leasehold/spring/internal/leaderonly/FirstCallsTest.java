package io.leasehold.spring.internal.leaderonly;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.Internals;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.support.LeaseElsewhere;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.EventListener;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.scheduling.annotation.Scheduled;

/** The first calls after the start of the application, and after the start of a term. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class FirstCallsTest {
    private final List<String> calls = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Boolean> proceed = new CompletableFuture<>();

    @Test
    void aLoneInstanceDoesItsStartupWorkAfterEachDeployment() {
        LeaseStore store = MemoryStores.lease();
        for (int deployment = 0; deployment < 2; deployment++) {
            calls.clear();
            try (Replica unused = startWithWork(store, Replica::awaitingTheElection)) {
                await().untilAsserted(() -> assertThat(calls).containsExactlyInAnyOrder("runner", "ready", "daily"));
            }
        }
    }

    @Test
    void aLoneInstanceHasItsPartitionsAfterEachDeployment(@TempDir Path directory) {
        for (int deployment = 0; deployment < 2; deployment++) {
            new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
                    .withInitializer(Replica::awaitingTheElection)
                    .withPropertyValues(
                            "lease.ttl=1h",
                            "lease.renew-interval=5s",
                            "lease.leases.feeds.partitions=6",
                            "lease.file.path=" + directory)
                    .run(context ->
                            assertThat(context.getBean(Partitions.class).held()).hasSize(6));
        }
    }

    @Test
    void theApplicationStartsWhileTheStoreIsDown() {
        try (Replica replica = startWithWork(
                readingWith(call -> {
                    throw new LeaseStoreException("down");
                }),
                context -> {})) {
            await().until(() -> replica.listeners().skippedCalls() == 3);
            assertThat(calls).isEmpty();
        }
    }

    @Test
    void theApplicationStartsWithAWarningWhileTheStoreHangs(CapturedOutput output) {
        LeaseStore hanging = readingWith(call -> {
            proceed.join();
            return call.proceed();
        });
        try (Replica unused = startWithWork(hanging, context -> {})) {
            proceed.complete(true);
            assertThat(calls).doesNotContain("runner", "ready");
            assertThat(output).contains("Lease orders: the first election didn't finish");
        }
    }

    @Test
    void aCallWaitsForTheListenersOfLeadershipAcquired() throws InterruptedException {
        try (Replica replica = startWithBlockedListener(Duration.ofHours(1))) {
            Thread caller = call(replica);
            proceed.complete(true);
            caller.join();
            assertThat(calls).containsExactly("listener", "prepared", "call");
        }
    }

    @Test
    void aWaitingCallIsSkippedWhenTheLeaderStepsDown() throws InterruptedException {
        try (Replica replica = startWithBlockedListener(Duration.ofHours(1))) {
            Thread caller = call(replica);
            replica.lease().stepDown();
            caller.join();
            proceed.complete(true);
            assertThat(calls).doesNotContain("call");
        }
    }

    @Test
    void aCallIsSkippedWithAWarningIfTheListenersTakeTooLong(CapturedOutput output) throws InterruptedException {
        try (Replica replica = startWithBlockedListener(Duration.ZERO)) {
            call(replica).join();
            proceed.complete(true);
            assertThat(calls).doesNotContain("call");
            assertThat(output).containsOnlyOnce("the listeners of LeadershipAcquired haven't returned");
        }
    }

    @Test
    void aCallBeforeTheElectionIsSkipped() {
        LeaderOnlyTest.Work work;
        try (Replica replica = Replica.start(MemoryStores.lease(), context -> {
            context.registerBean(LeaderOnlyTest.Work.class);
            context.registerBean(EarlyWork.class);
        })) {
            work = replica.context().getBean(LeaderOnlyTest.Work.class);
            assertThat(replica.listeners().skippedCalls()).isEqualTo(3);
            await().until(() -> work.find().isPresent());
        }
        assertThat(work.find()).isEmpty();
    }

    @Test
    void aListenerOfLeadershipAcquiredSkipsTheCallsOfAnotherLease(@TempDir Path directory) {
        try (LeaderLease unused = LeaseElsewhere.hold(directory.resolve("orders"))) {
            new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
                    .withPropertyValues(
                            "lease.leases.orders.ttl=1h",
                            "lease.leases.invoices.ttl=1h",
                            "lease.file.path=" + directory)
                    .withBean(LeaderOnlyTest.OrdersWork.class)
                    .withInitializer(context -> context.addApplicationListener(ApplicationListener.forPayload(event -> {
                        if (event instanceof LeadershipAcquired) {
                            proceed.complete(
                                    catchThrowable(context.getBean(LeaderOnlyTest.OrdersWork.class)::run) == null);
                        }
                    })))
                    .run(context -> {
                        assertThat(proceed.join())
                                .as("the call returns normally")
                                .isTrue();
                        assertThat(context.getBean(LeaderOnlyTest.OrdersWork.class)
                                        .calls())
                                .isZero();
                    });
        }
    }

    private Thread call(Replica replica) {
        Thread caller = new Thread(
                () -> replica.context().getBean(LeaderOnlyTest.Work.class).give(() -> calls.add("call")));
        caller.start();
        await().until(() -> !caller.isAlive() || caller.getState() == Thread.State.WAITING);
        return caller;
    }

    private Replica startWithBlockedListener(Duration timeout) {
        Replica replica = Replica.start(MemoryStores.lease(), context -> {
            context.registerBean(LeaderOnlyTest.Work.class);
            context.addApplicationListener(ApplicationListener.forPayload(event -> {
                if (event instanceof LeadershipAcquired) {
                    context.getBean(LeaderOnlyTest.Work.class).give(() -> calls.add("listener"));
                    proceed.join();
                    calls.add("prepared");
                }
            }));
        });
        Internals.managedLeaseOf(replica.context().getBean(LeaderLifecycle.class))
                .preparation()
                .setTimeout(timeout);
        await().until(() -> calls.contains("listener"));
        return replica;
    }

    private Replica startWithWork(LeaseStore store, Consumer<GenericApplicationContext> customizer) {
        return Replica.start(store, customizer.andThen(context -> {
            context.registerBean(LeaderOnlyTest.Scheduling.class);
            context.registerBean(StartupWork.class, () -> new StartupWork(calls));
            context.registerBean(Starter.class);
        }));
    }

    private static LeaseStore readingWith(MethodInterceptor read) {
        ProxyFactory proxy = new ProxyFactory(MemoryStores.lease());
        proxy.addAdvice((MethodInterceptor)
                call -> call.getMethod().getName().equals("read") ? read.invoke(call) : call.proceed());
        return (LeaseStore) proxy.getProxy();
    }

    static class EarlyWork implements SmartLifecycle {
        EarlyWork(LeaderOnlyTest.Work work) {
            work.run();
            work.run();
        }

        @Override
        @LeaderOnly(onStandby = SKIP)
        public void start() {}

        @Override
        public void stop() {}

        @Override
        public boolean isRunning() {
            return false;
        }
    }

    record Starter(StartupWork work) implements ApplicationRunner {
        @Override
        public void run(ApplicationArguments arguments) {
            work.run();
        }

        @EventListener(ApplicationReadyEvent.class)
        void ready() {
            work.ready();
        }
    }

    static class StartupWork {
        private final List<String> calls;

        StartupWork(List<String> calls) {
            this.calls = calls;
        }

        @LeaderOnly(onStandby = SKIP)
        public void run() {
            calls.add("runner");
        }

        @LeaderOnly(onStandby = SKIP)
        public void ready() {
            calls.add("ready");
        }

        @LeaderOnly
        @Scheduled(fixedRate = 1, timeUnit = TimeUnit.DAYS)
        public void daily() {
            calls.add("daily");
        }
    }
}
