package io.leasehold.spring.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.TestClock;
import io.leasehold.internal.Workers;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.support.GenericApplicationContext;

/** A leader of the listener {@code orders}. Its clock stands still, so a wait of the starter ends only if the test moves it. */
@NullMarked
public final class SteppedLeader implements AutoCloseable {
    public static final Duration DRAIN_TIMEOUT = Duration.ofMinutes(10);

    /** The planned ways to stop the listener. */
    public enum Stop {
        STEP_DOWN,
        SHUTDOWN,
        PAUSE
    }

    private final TestClock clock = TestClock.stopped();
    private final LeaseStore answering = MemoryStores.lease();
    private final Replica replica;
    private final LeaderLifecycle lifecycle;
    private volatile boolean storeFails;
    private BooleanSupplier stopped;
    private CompletableFuture<Void> closed = CompletableFuture.completedFuture(null);

    public SteppedLeader(Consumer<GenericApplicationContext> beans) {
        replica = Replica.start(new Store(), context -> {
            TestPropertyValues.of(
                            "lease.listeners=orders",
                            "lease.renew-interval=100ms",
                            "lease.drain-timeout=" + DRAIN_TIMEOUT,
                            "lease.step-down-timeout=1d",
                            "spring.lifecycle.timeout-per-shutdown-phase=20m")
                    .applyTo(context);
            clock.applyTo(context);
            context.registerBean(StateStore.class, MemoryStores::state);
            beans.accept(context);
        });
        lifecycle = bean(LeaderLifecycle.class);
        stopped = () -> lifecycle.listeners().stage() == Stage.HELD_BACK;
        await().until(() -> lifecycle.listeners().stage() == Stage.STARTED);
    }

    public <T> T bean(Class<T> type) {
        return replica.context().getBean(type);
    }

    public <T> T bean(String name, Class<T> type) {
        return replica.context().getBean(name, type);
    }

    public TestClock clock() {
        return clock;
    }

    /** Returns when the listener has begun to stop. */
    public void begin(Stop stop) {
        switch (stop) {
            case STEP_DOWN -> replica.lease().rest(Duration.ofDays(1));
            case SHUTDOWN -> closed = CompletableFuture.runAsync(replica.context()::close, Workers.SHARED);
            case PAUSE -> {
                stopped =
                        () -> ManagedLease.ACCESSOR.get(lifecycle).operations().pause("orders", Duration.ZERO);
                boolean unused = stopped.getAsBoolean();
            }
        }
        awaitStopping();
    }

    /** Fails the store, and moves the clock past the drain point. The term lasts for most of the drain timeout. */
    public void loseStore() {
        storeFails = true;
        Duration remaining = replica.lease().current().orElseThrow().remaining();
        clock.advance(remaining.minus(DRAIN_TIMEOUT).plusSeconds(1));
        awaitStopping();
    }

    private void awaitStopping() {
        await().until(() -> lifecycle.listeners().running().isEmpty());
    }

    /** Moves the clock in five steps with a renewal each, and fails if the stop ends meanwhile. Needs 500 ms or more. */
    public void assertWaitsFor(Duration time) {
        for (int step = 0; step < 5; step++) {
            Instant before = replica.lease().status().lastConfirmed();
            clock.advance(time.dividedBy(5));
            await().until(() -> {
                assertThat(stopped.getAsBoolean()).as("the stop has ended").isFalse();
                return !Objects.equals(before, replica.lease().status().lastConfirmed());
            });
        }
    }

    /** Doesn't move the clock. */
    public void awaitStopped() {
        await().until(() -> stopped.getAsBoolean() && closed.isDone());
    }

    /** Moves the clock until the stop has ended, and returns by how much. */
    public Duration advanceUntilStopped(Duration step) {
        Instant start = clock.instant();
        clock.advanceUntil(step, stopped::getAsBoolean);
        return Duration.between(start, clock.instant());
    }

    @Override
    public void close() {
        storeFails = false;
        CompletableFuture<Void> done = closed.thenRunAsync(replica::close, Workers.SHARED);
        clock.advanceUntil(Duration.ofSeconds(10), done::isDone);
        done.join();
    }

    private final class Store implements LeaseStore {
        @Override
        public LeaseSnapshot read() throws LeaseStoreException {
            return reach().read();
        }

        @Override
        public void initialize() throws LeaseStoreException {
            reach().initialize();
        }

        @Override
        public WriteOutcome replace(LeaseSnapshot expected, LeaseRecord next) throws LeaseStoreException {
            return reach().replace(expected, next);
        }

        @Override
        public String location() {
            return answering.location();
        }

        private LeaseStore reach() throws LeaseStoreException {
            if (storeFails) {
                throw new LeaseStoreException("The store doesn't answer");
            }
            return answering;
        }
    }
}
