package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.SurrenderReason;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.Renewals;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.activemq.artemis.jms.client.ActiveMQConnectionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.jms.config.JmsListenerEndpointRegistry;
import org.springframework.jms.config.SimpleJmsListenerContainerFactory;
import org.springframework.jms.config.SimpleJmsListenerEndpoint;
import org.springframework.jms.listener.DefaultMessageListenerContainer;

@ExtendWith(OutputCaptureExtension.class)
class LeaderLifecycleTest {
    private final TestClock clock = TestClock.running();
    private final LeaseStore store = MemoryStores.lease();
    private final FakeContainer container = new FakeContainer("container");
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);

    @AfterEach
    void closeOther() {
        other.close();
    }

    @Test
    void contendsOnlyOnceTheContextHasStarted() {
        List<Phase> phases = new CopyOnWriteArrayList<>();
        try (Replica replica = Replica.start(
                store,
                context -> context.registerBean(
                        StartedLast.class,
                        () -> new StartedLast(() -> phases.add(
                                context.getBean(LeaderLease.class).status().phase()))))) {
            assertThat(phases).containsExactly(Phase.CLOSED);
            await().until(replica.lease()::isHeld);
        }
    }

    @Test
    void aContextThatFailsToStartNeverContends() {
        CompletableFuture<LeaderLease> lease = new CompletableFuture<>();
        try (Replica unused = Replica.start(
                store,
                context -> context.registerBean(
                        StartedLast.class,
                        () -> new StartedLast(() -> {
                            lease.complete(context.getBean(LeaderLease.class));
                            throw new IllegalStateException("cannot start");
                        })))) {
            assertThat(unused).isNull();
        } catch (RuntimeException e) {
            assertThat(e).hasRootCauseMessage("cannot start");
        }
        assertThat(lease.join().status().phase()).isEqualTo(Phase.CLOSED);
        await().until(() -> lifecycleThreads() == 0);
    }

    @Test
    void listenersStopBeforeTheLeaseIsReleased() {
        CompletableFuture<Runnable> stopped = new CompletableFuture<>();
        container.onStop(stopped::complete);
        try (Replica replica = Replica.start(store, container)) {
            await().until(container::isRunning);
            other.start();

            replica.lease().stepDown();
            await().until(stopped::isDone);
            assertThat(replica.lease().isHeld()).isTrue();
            assertThat(released()).isFalse();

            stopped.join().run();
            await().until(other::isHeld);
            assertThat(container.calls()).containsExactly("start", "stop", "stopped");
        }
    }

    @Test
    void closingTheContextStopsThenReleases() {
        List<Boolean> releasedAtStop = new CopyOnWriteArrayList<>();
        container.onStop(callback -> {
            releasedAtStop.add(released());
            callback.run();
        });
        Replica replica = Replica.start(store, container);
        await().until(container::isRunning);

        replica.close();

        assertThat(releasedAtStop).containsExactly(false);
        assertThat(released()).isTrue();
        assertThat(replica.lease().status().phase()).isEqualTo(Phase.CLOSED);
        assertThat(replica.events().published()).hasSize(2);
        replica.close();
        assertThat(container.calls()).containsExactly("start", "stop", "stopped");
    }

    @Test
    void theContextsOwnStopOfAContainerDoesNotReleaseTheLeaseBeforeItsWorkHasEnded() {
        List<Runnable> stopped = new CopyOnWriteArrayList<>();
        container.onStop(stopped::add);
        Replica replica = Replica.start(store, container);

        await().until(() -> replica.listeners().stage() == Stage.STARTED);

        CompletableFuture<Void> closed = CompletableFuture.runAsync(replica::close);
        await().until(() -> !stopped.isEmpty());
        Renewals.awaitSome(replica.lease());
        assertThat(released()).isFalse();

        stopped.forEach(Runnable::run);
        closed.join();
        assertThat(released()).isTrue();
        assertThat(container.calls()).containsExactly("start", "stop", "stopped");
    }

    @Test
    void aStopThatIsNotConfirmedLeavesTheLeaseToRunOut(CapturedOutput output) {
        CompletableFuture<Runnable> stopped = new CompletableFuture<>();
        container.onStop(stopped::complete);
        clock.drive(other);
        try (Replica replica = Replica.start(
                store,
                context -> {
                    Replica.shortDrain(context);
                    clock.applyTo(context);
                },
                container)) {
            await().until(container::isRunning);
            other.start();

            replica.lease().stepDown();
            await().until(() -> replica.listeners().stage() == Stage.STOP_NOT_CONFIRMED);
            assertThat(other.isHeld()).isFalse();
            clock.advanceUntil(other::isHeld);
            assertThat(replica.lease().isHeld()).isFalse();
            await().untilAsserted(() -> assertThat(output).containsOnlyOnce("work didn't stop in time"));

            stopped.join().run();
            await().until(() -> replica.listeners().stage() == Stage.HELD_BACK);
        }
    }

    @Test
    void aStartThatHangsDoesNotHoldUpTheSurrender() {
        CountDownLatch hang = new CountDownLatch(1);
        container.onStart(() -> awaitQuietly(hang));
        // A start is waited for as long as a ttl, which is longer than this test waits.
        try (Replica replica = Replica.start(store, container)) {
            await().until(container::isRunning);

            replica.lease().stepDown();
            await().until(() -> replica.events().published().size() == 2);
            assertThat(container.calls()).containsExactly("start");

            hang.countDown();
            await().until(() -> container.calls().contains("stopped"));
            assertThat(container.calls()).startsWith("start", "stop", "stopped");
        }
    }

    @Test
    void listenersStartAndStopSideBySide() {
        CyclicBarrier both = new CyclicBarrier(2);
        FakeContainer first = new FakeContainer("first");
        FakeContainer second = new FakeContainer("second");
        for (FakeContainer each : List.of(first, second)) {
            each.onStart(() -> meet(both)).onStop(callback -> {
                meet(both);
                callback.run();
            });
        }
        try (Replica replica = Replica.start(store, first, second)) {
            await().until(() -> replica.listeners().stage() == Stage.STARTED);
            replica.lease().stepDown();
            await().until(() -> replica.listeners().stage() == Stage.HELD_BACK);
            assertThat(first.calls()).containsExactly("start", "stop", "stopped");
            assertThat(second.calls()).containsExactly("start", "stop", "stopped");
        }
    }

    @Test
    void aContextThatIsStoppedAndStartedGivesTheLeaseUpAndContendsAgain() {
        try (Replica replica = Replica.start(store, container)) {
            for (int term = 1; term <= 5; term++) {
                await().until(() -> replica.listeners().stage() == Stage.STARTED);
                assertThat(container.isRunning()).isTrue();
                replica.context().stop();
                assertThat(container.isRunning()).isFalse();
                assertThat(replica.lease().isHeld()).isFalse();
                assertThat(released()).isTrue();
                replica.context().start();
            }
            assertStrictPairs(replica.events().published());
        }
    }

    @Test
    void aContextThatIsPausedAndRestartedGivesTheLeaseUpAndContendsAgain() {
        try (Replica replica = Replica.start(store, container)) {
            await().until(container::isRunning);
            replica.context().pause();
            assertThat(container.isRunning()).isFalse();
            assertThat(released()).isTrue();
            replica.context().restart();
            await().until(container::isRunning);
        }
    }

    @Test
    void aContextThatIsStartedWhileItsStopIsOverdueContendsAgain() {
        CompletableFuture<Runnable> stopped = new CompletableFuture<>();
        container.onStop(callback -> {
            if (!stopped.complete(callback)) {
                callback.run();
            }
        });
        try (Replica replica = Replica.start(store, container)) {
            await().until(container::isRunning);
            replica.context().getBean(DefaultLifecycleProcessor.class).setTimeoutPerShutdownPhase(1);
            // Otherwise the context would stop the container first, and take its callback.
            replica.context().getBean(LeaderLifecycle.class).stop(() -> {});
            await().until(stopped::isDone);
            replica.context().stop();
            replica.context().start();

            stopped.join().run();

            await().until(() ->
                    container.isRunning() && replica.lease().status().epoch() == 2);
        }
    }

    @Test
    void startingALifecycleThatRunsDoesNothing() {
        try (Replica replica = Replica.start(store, container)) {
            await().until(container::isRunning);

            CompletableFuture<Void> start =
                    CompletableFuture.runAsync(replica.context().getBean(LeaderLifecycle.class)::start);

            await().until(start::isDone);
            assertThat(replica.lease().requireEpoch()).isOne();
        }
    }

    @Test
    void aLeaderThatStepsDownInAListenerOfTheEventStartsNoContainer() {
        try (Replica replica = Replica.start(
                store,
                context -> context.addApplicationListener(ApplicationListener.forPayload(event -> {
                    if (event instanceof LeadershipAcquired) {
                        context.getBean(LeaderLease.class).stepDown();
                    }
                })),
                container)) {
            await().until(() -> replica.events().published().size() == 2 && released());

            assertThat(container.calls()).isEmpty();
        }
    }

    @Test
    void aStandbyThatIsStoppedAndStartedRunsNothing() {
        other.start();
        await().until(other::isHeld);
        try (Replica replica = Replica.start(store, container)) {
            replica.context().stop();
            replica.context().start();
            await().until(() -> !container.isRunning());
            int starts = Collections.frequency(container.calls(), "start");
            Renewals.awaitSome(other);
            assertThat(container.calls()).filteredOn("start"::equals).hasSize(starts);
            assertThat(replica.events().published()).isEmpty();
        }
    }

    @Test
    void aListenerStartedByHandOnAStandbyIsStopped() {
        other.start();
        await().until(other::isHeld);
        try (Replica unused = Replica.start(store, container)) {
            container.start();
            await().until(() -> container.calls().contains("stopped"));
        }
    }

    @Test
    void aContainerThatIsRegisteredAgainIsHeldBackToo() {
        other.start();
        await().until(other::isHeld);
        List<FakeContainer> registered = new CopyOnWriteArrayList<>(List.of(container));
        ListenerSource source = () -> registered.stream().map(each -> new ListenerContainer(each.name(), each));
        try (Replica unused =
                Replica.start(store, context -> context.registerBean(ListenerSource.class, () -> source))) {
            FakeContainer again = new FakeContainer("container");
            registered.set(0, again);
            again.start();
            await().until(() -> again.calls().contains("stopped"));
            assertThat(container.calls()).isEmpty();
        }
    }

    @Test
    void aContextThatStartsAgainWaitsForTheElection() {
        try (Replica replica = Replica.start(store, Replica::awaitingTheElection, container)) {
            for (int i = 0; i < 5; i++) {
                replica.context().stop();
                replica.context().start();
                assertThat(replica.lease().isHeld()).isTrue();
            }
        }
    }

    @Test
    void aContainerStartsWithTheClassLoaderOfItsContext() throws IOException {
        AtomicReference<@Nullable ClassLoader> seen = new AtomicReference<>();
        container.onStart(() -> seen.set(Thread.currentThread().getContextClassLoader()));
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        try (URLClassLoader own = new URLClassLoader(new URL[0], before);
                Replica replica = Replica.start(store, context -> context.setClassLoader(own), container)) {
            await().until(container::isRunning);
            assertThat(replica.context().getClassLoader()).isSameAs(own);
            await().untilAtomic(seen, loader -> assertThat(loader).isSameAs(own));
        }
    }

    @Test
    void duplicateContainerNamesDoNotKeepAStandbyFromStoppingARunningContainer() {
        other.start();
        await().until(other::isHeld);
        try (Replica replica = Replica.start(store, container)) {
            SimpleJmsListenerEndpoint endpoint = new SimpleJmsListenerEndpoint();
            endpoint.setId("twice");
            endpoint.setDestination("anywhere");
            endpoint.setMessageListener(message -> {});
            JmsListenerEndpointRegistry registry = new JmsListenerEndpointRegistry();
            SimpleJmsListenerContainerFactory factory = new SimpleJmsListenerContainerFactory();
            factory.setConnectionFactory(new ActiveMQConnectionFactory("vm://0"));
            registry.registerListenerContainer(endpoint, factory);
            replica.context().getBeanFactory().registerSingleton("registry", registry);
            replica.context().getBeanFactory().registerSingleton("twice", new DefaultMessageListenerContainer());

            container.start();
            await().until(() -> container.calls().contains("stopped"));
        }
    }

    @Test
    void aHangingLeadershipLostListenerIsReportedAfterTheStepDownTimeout(CapturedOutput output) {
        CountDownLatch hang = new CountDownLatch(1);
        try (Replica replica = Replica.start(
                store,
                context -> {
                    Replica.shortDrain(context);
                    context.addApplicationListener(event -> {
                        if (event instanceof PayloadApplicationEvent<?> payload
                                && payload.getPayload() instanceof LeadershipLost) {
                            awaitQuietly(hang);
                        }
                    });
                },
                container)) {
            await().until(container::isRunning);
            replica.lease().stepDown();
            await().until(() -> replica.listeners().stage() == Stage.STOP_NOT_CONFIRMED);
            await().untilAsserted(() -> assertThat(output).containsOnlyOnce("work didn't stop in time"));

            hang.countDown();
            await().until(() -> replica.listeners().stage() == Stage.HELD_BACK);
        }
    }

    @Test
    void aListenerStoppedByHandOnTheLeaderStaysStopped(CapturedOutput output) {
        try (Replica replica = Replica.start(store, container)) {
            await().until(() -> replica.listeners().stage() == Stage.STARTED);
            container.stop();

            await().untilAsserted(() -> assertThat(output).contains("listener container was stopped on the leader"));
            Renewals.awaitSome(replica.lease());
            assertThat(container.calls()).containsExactly("start", "stop");
        }
    }

    @Test
    void eventsComeInStrictPairsWithTheirEpochs() {
        try (Replica replica = Replica.start(store, container)) {
            await().until(container::isRunning);
            long epoch = replica.lease().requireEpoch();
            String holder = replica.lease().status().holder();
            replica.lease().stepDown();
            await().until(() -> replica.events().published().size() == 2);

            assertThat(replica.events().published().get(0)).isEqualTo(new LeadershipAcquired("orders", holder, epoch));
            assertThat(replica.events().published().get(1)).isInstanceOfSatisfying(LeadershipLost.class, lost -> {
                assertThat(lost.name()).isEqualTo("orders");
                assertThat(lost.epoch()).isEqualTo(epoch);
                assertThat(lost.reason()).isEqualTo(SurrenderReason.STEPPED_DOWN);
                assertThat(lost.held()).isPositive();
            });
        }
    }

    @Test
    void aListenerOfLeadershipAcquiredThatThrowsDoesNotKeepTheLease() {
        ApplicationListener<?> broken = new BrokenListener();
        try (Replica replica = Replica.start(store, context -> context.addApplicationListener(broken), container)) {
            await().until(() -> replica.listeners().startFailures() > 0);
            other.start();
            replica.lease().stepDown();
            await().until(other::isHeld);
            assertThat(container.isRunning()).isFalse();
        }
    }

    @Test
    void theProcessIsKeptAliveOnlyWhileTheContextRuns() {
        other.start();
        await().until(other::isHeld);
        try (Replica unused = Replica.start(store, container)) {
            assertThat(lifecycleThreads()).isPositive();
        }
        await().until(() -> lifecycleThreads() == 0);
    }

    @Test
    void theEndOfAnotherContextDoesNotEndTheLease() {
        try (Replica replica = Replica.start(store, container)) {
            await().until(container::isRunning);
            AnnotationConfigApplicationContext child = new AnnotationConfigApplicationContext();
            child.setParent(replica.context());
            child.refresh();
            child.close();
            Renewals.awaitSome(replica.lease());
            assertThat(replica.lease().requireEpoch()).isOne();
            assertThat(container.calls()).containsExactly("start");
        }
    }

    private boolean released() {
        try {
            var lease = store.read().record();
            return lease != null && lease.released();
        } catch (LeaseStoreException e) {
            throw new AssertionError(e);
        }
    }

    private static long lifecycleThreads() {
        Set<Thread> threads = Thread.getAllStackTraces().keySet();
        return threads.stream()
                .filter(thread -> thread.getName().equals("lease-keep-alive") && !thread.isDaemon())
                .count();
    }

    private static void assertStrictPairs(List<Object> events) {
        for (int i = 0; i + 1 < events.size(); i += 2) {
            LeadershipAcquired acquired = (LeadershipAcquired) events.get(i);
            LeadershipLost lost = (LeadershipLost) events.get(i + 1);
            assertThat(lost.epoch()).isEqualTo(acquired.epoch());
        }
    }

    private static void meet(CyclicBarrier barrier) {
        try {
            barrier.await();
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
    }

    private static void awaitQuietly(CountDownLatch latch) {
        try {
            latch.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Starts by itself, in the last phase. */
    record StartedLast(Runnable action) implements SmartLifecycle {
        @Override
        public void start() {
            action.run();
        }

        @Override
        public void stop() {}

        @Override
        public boolean isRunning() {
            return false;
        }
    }

    static final class BrokenListener implements ApplicationListener<PayloadApplicationEvent<?>> {
        @Override
        public void onApplicationEvent(PayloadApplicationEvent<?> event) {
            Object payload = event.getPayload();
            if (payload instanceof LeadershipAcquired) {
                throw new IllegalStateException("broken");
            }
        }
    }
}
