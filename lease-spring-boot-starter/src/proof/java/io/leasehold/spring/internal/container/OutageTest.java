package io.leasehold.spring.internal.container;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Briefly;
import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.TestClock;
import io.leasehold.internal.Workers;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.Internals;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerStopPolicy;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.Replica;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The stop of a container whose client closes only when the test says so. */
@NullMarked
class OutageTest {
    private static final Duration TTL = Duration.ofHours(1);

    private final TestClock clock = TestClock.stopped();
    private final AtomicBoolean onWorker = new AtomicBoolean();
    private final LeaseRuntime runtime = clock.runtime(task -> {
        Executor executor = onWorker.get() ? Workers.SHARED : Runnable::run;
        executor.execute(task);
    });
    private final ContainerGroup group;
    private final AtomicBoolean disconnected = new AtomicBoolean(true);
    private final CompletableFuture<Runnable> closing = new CompletableFuture<>();
    private final FakeContainer client = new FakeContainer("feed").onStop(closing::complete);
    private final ListenerContainer container = new ListenerContainer("feed", client) {
        @Override
        protected boolean isDisconnected() {
            return disconnected.get();
        }
    };

    @AutoClose
    private final LeaderLease lease = newLease();

    OutageTest() {
        group = Groups.create(lease, 3, runtime);
        group.add(Internals.adapterOf(container));
        group.beginTerm(termOf(lease));
        group.startAll(termOf(lease), ListenerStopPolicy.WARN);
    }

    @Test
    void theReleaseWaitsForARunningMessageButNotForTheClient() {
        container.enter();
        Future<?> stopped;
        try {
            group.reconcile();
            stopped = stop();
            assertWaits(stopped, TTL);
        } finally {
            container.leave();
        }

        clock.advanceUntil(stopped::isDone);

        assertThatThrownBy(container::enter).isInstanceOf(NotHolderException.class);
    }

    @Test
    void aContainerThatHasOnlyJustLookedDisconnectedIsAwaited() {
        loseConnection();

        assertAwaitsTheClient(TTL.dividedBy(3));
    }

    @Test
    void anOrdinaryStopIsAwaitedAfterALongOutage() {
        loseConnection();
        clock.advance(TTL);

        assertAwaitsTheClient(Duration.ofSeconds(1));
    }

    @Test
    void aContainerThatHasReconnectedIsAwaited() {
        loseConnection();
        disconnected.set(false);
        group.reconcile();

        assertAwaitsTheClient(TTL);
    }

    @Test
    void aContainerWithoutAGuardIsAwaited() {
        group.reconcile();

        assertAwaitsTheClient(TTL);
    }

    @Test
    void theNextStartFollowsTheClose() {
        leadAgain(termOf(lease));
        assertThat(client.isRunning()).isFalse();

        closing.join().run();

        await().until(client::isRunning);
    }

    @Test
    void neitherTheNextOfferNorItsStopWaitsForTheOldClient() {
        Lease term = termOf(lease);
        leadAgain(term);

        clock.advance(TTL);
        await().until(term::isSurrendering);
        clock.advanceUntil(stop()::isDone);
        closing.join().run();

        assertThat(client.calls()).containsExactly("start", "stop", "stopped");
    }

    @Test
    void theReleaseDoesNotWaitForAStartThatCannotReachTheLostSource() {
        loseConnection();
        clock.advance(TTL);
        group.reconcile();
        client.onStop(Runnable::run);
        await().until(stop()::isDone);
        CompletableFuture<Void> connected = new CompletableFuture<>();
        client.onStart(connected::join);
        ManagedContainer managed = group.containers().iterator().next();
        onWorker.set(true);
        CompletableFuture<Void> unused = managed.start(() -> true);
        await().until(client::isRunning);

        clock.advanceUntil(stop()::isDone);

        connected.complete(null);
        await().until(managed::isQuiet);
    }

    private void leadAgain(Lease term) {
        loseConnection();
        clock.advanceUntil(TTL, stop()::isDone);
        group.beginTerm(term);
        CompletableFuture<?> unused =
                new TermSupervisor(group, term, ListenerStopPolicy.WARN, runtime).startAll(group.containers());
    }

    private void loseConnection() {
        container.enter();
        container.leave();
        group.reconcile();
    }

    private Future<?> stop() {
        group.beginStop();
        return CompletableFuture.runAsync(group::awaitStopped, Workers.SHARED);
    }

    private void assertAwaitsTheClient(Duration time) {
        Future<?> stopped = stop();
        assertWaits(stopped, time);
        closing.join().run();
        await().until(stopped::isDone);
    }

    private void assertWaits(Future<?> stopped, Duration time) {
        clock.advance(time);
        Briefly.watch(Duration.ofMillis(100), () -> assertThat(stopped).isNotDone());
    }

    private static LeaderLease newLease() {
        LeaderLease lease = new LeaderLease(Replica.SETTINGS, MemoryStores.lease(), null);
        lease.start();
        await().until(lease::isHeld);
        return lease;
    }

    private static Lease termOf(LeaderLease lease) {
        return lease.current().orElseThrow();
    }
}
