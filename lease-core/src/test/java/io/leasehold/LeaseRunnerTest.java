package io.leasehold;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaseStatus.Phase;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.Transactions;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.slf4j.helpers.NOPLogger;

class LeaseRunnerTest {
    private static final Duration LONG = Duration.ofHours(1);
    private static final Duration OFTEN = Duration.ofMillis(100);

    private final LeaseCounters counters = new LeaseCounters();
    private final LeaseStore memory = MemoryStores.lease();
    private final HookedLeaseStore store = new HookedLeaseStore(memory);

    private LeaseRunner runner(Duration ttl) {
        return runner(ttl, ttl.dividedBy(6));
    }

    private LeaseRunner runner(Duration ttl, Duration renewInterval) {
        LeaseSettings settings = LeaseSettings.builder("orders")
                .ttl(ttl)
                .renewInterval(renewInterval)
                .build();
        LeaseContext context = new LeaseContext(
                settings,
                "host-1",
                store,
                null,
                LeaseClock.SYSTEM,
                new LeaseMemory(ttl),
                counters,
                new ListenerCalls(),
                new Observers(),
                LeaseThreads.SHARED.workers(),
                LeaseThreads.SHARED.begins(),
                Transactions.NONE,
                NOPLogger.NOP_LOGGER,
                List.of());
        return new LeaseRunner(context, LeaseThreads.SHARED);
    }

    private static boolean isHeld(LeaseRunner runner) {
        Lease lease = runner.election().lease();
        return lease != null && lease.isHeld();
    }

    private static void close(LeaseRunner runner) {
        runner.election().close();
        await().until(runner::awaitFinish);
    }

    @Test
    void anElectionHasFinishedOnlyWhenItsWatchIsClosed() {
        List<Boolean> finishedBefore = new ArrayList<>();
        AtomicReference<LeaseRunner> started = new AtomicReference<>();
        store.onWatchClose =
                () -> finishedBefore.add(Objects.requireNonNull(started.get()).awaitFinish());
        LeaseRunner runner = runner(LONG, OFTEN);
        started.set(runner);
        runner.start();
        await().until(() -> isHeld(runner));
        runner.election().close();
        await().until(runner::awaitFinish);
        assertThat(finishedBefore).containsExactly(false);
    }

    @Test
    void aWatchThatFailsIsTriedAgain() {
        AtomicInteger attempts = new AtomicInteger();
        store.beforeWatch = () -> {
            if (attempts.incrementAndGet() <= 2) {
                throw new IllegalStateException("the store cannot be reached");
            }
        };
        LeaseRunner runner = runner(Duration.ofSeconds(1));
        runner.start();
        await().until(() -> attempts.get() == 3);
        await().until(() -> isHeld(runner));
        close(runner);
        assertThat(attempts).hasValue(3);
    }

    @Test
    void aWatchThatHangsDelaysNoStepAndIsClosedWhenItComes() throws Exception {
        LeaseRunner runner = runner(LONG, OFTEN);
        try (Gate gate = new Gate()) {
            store.beforeWatch = gate::pass;
            runner.start();
            gate.awaitReached();
            await().until(() -> isHeld(runner));
            runner.election().close();
            await().until(() -> Objects.requireNonNull(memory.read().record()).released());
            await().until(() -> runner.election().phase() == Phase.CLOSED);
            assertThat(runner.awaitFinish()).as("while a watch may still begin").isFalse();
        }
        await().until(runner::awaitFinish);
        assertThat(store.watched).isFalse();
    }

    @Test
    void whatChangesWhileAWatchBeginsIsNoticed() throws Exception {
        LeaseRecord others = new LeaseRecord("other", "claim", 1, 0, LONG, Instant.MAX, false);
        memory.replace(memory.read(), others);
        AtomicInteger reads = new AtomicInteger();
        store.afterRead = reads::incrementAndGet;
        LeaseRunner runner = runner(LONG);
        try (Gate gate = new Gate()) {
            store.beforeWatch = gate::pass;
            runner.start();
            gate.awaitReached();
            await().until(() -> reads.get() > 0);
            memory.replace(memory.read(), others.released(1));
        }
        await().until(() -> isHeld(runner));
        close(runner);
    }

    @Test
    void anErrorOutOfAStepDoesNotEndTheElection() {
        AtomicInteger reads = new AtomicInteger();
        store.beforeRead = () -> {
            if (reads.incrementAndGet() <= 2) {
                throw new AssertionError("a fault of the store");
            }
        };
        LeaseRunner runner = runner(LONG, OFTEN);
        runner.start();
        await().until(() -> isHeld(runner));
        assertThat(reads).hasValueGreaterThanOrEqualTo(3);
        close(runner);
    }

    @Test
    void anErrorOutOfARenewDoesNotEndTheElection() {
        LeaseRunner runner = runner(LONG, OFTEN);
        runner.start();
        await().until(() -> isHeld(runner));
        AtomicInteger writes = new AtomicInteger();
        store.beforeWrite = () -> {
            if (writes.incrementAndGet() == 1) {
                throw new AssertionError("a fault of the store");
            }
        };
        await().until(() -> writes.get() >= 3);
        assertThat(isHeld(runner)).isTrue();
        close(runner);
    }

    /** In real time, because moving a manual clock wakes the timer. Nothing but the timer can end this term. */
    @Test
    void theTimerEndsATermWhoseRenewalHangs() {
        LeaseRunner runner = runner(Duration.ofSeconds(1));
        try (Gate gate = new Gate()) {
            store.beforeWrite = () -> {
                if (runner.election().lease() != null) {
                    gate.pass();
                }
            };
            runner.start();
            gate.awaitReached();
            await().until(() ->
                    counters.counts().surrendered().values().stream().anyMatch(count -> count > 0));
        }
        close(runner);
    }

    @Test
    void aWakeDuringAStepIsNotLost() throws Exception {
        LeaseRecord others = new LeaseRecord("other", "claim", 1, 0, LONG, Instant.MAX, false);
        memory.replace(memory.read(), others);
        LeaseRunner runner = runner(LONG);
        try (Gate gate = new Gate()) {
            store.afterRead = gate::pass;
            runner.start();
            gate.awaitReached();
            LeaseSnapshot seen = memory.read();
            memory.replace(seen, others.released(1));
            runner.wake();
        }
        await().until(() -> isHeld(runner));
        close(runner);
    }

    @Test
    void stepsAreTakenOneAtATime() throws Exception {
        AtomicInteger inside = new AtomicInteger();
        AtomicInteger reads = new AtomicInteger();
        AtomicInteger overlaps = new AtomicInteger();
        memory.replace(memory.read(), new LeaseRecord("other", "claim", 1, 0, LONG, Instant.MAX, false));
        LeaseRunner runner = runner(LONG);
        store.beforeRead = () -> {
            if (inside.incrementAndGet() > 1) {
                overlaps.incrementAndGet();
            }
            runner.start();
            reads.incrementAndGet();
        };
        store.afterRead = inside::decrementAndGet;
        await().pollInterval(Duration.ofMillis(1)).until(() -> {
            runner.wake();
            return reads.get() > 200;
        });
        store.beforeRead = inside::incrementAndGet;
        assertThat(overlaps).hasValue(0);
        close(runner);
    }

    @Test
    void theWatchLastsAsLongAsTheElection() {
        LeaseRunner runner = runner(LONG);
        runner.start();
        await().until(() -> isHeld(runner));
        await().until(() -> store.watched);
        close(runner);
        await().until(() -> !store.watched);
    }

    @Test
    void aWakeAfterTheCloseDoesNothing() {
        LeaseRunner runner = runner(LONG);
        runner.start();
        await().until(() -> isHeld(runner));
        close(runner);
        AtomicInteger reads = new AtomicInteger();
        store.beforeRead = reads::incrementAndGet;
        runner.wake();
        assertThat(runner.awaitFinish()).isTrue();
        assertThat(reads).hasValue(0);
        assertThat(runner.election().phase()).isEqualTo(Phase.CLOSED);
    }
}
