package io.leasehold.internal.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Gate;
import io.leasehold.HookedLeaseStore;
import io.leasehold.Lease;
import io.leasehold.LeaseSettings;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.crash.CrashDetectors;
import io.leasehold.internal.telemetry.LeaseCounters;
import io.leasehold.internal.telemetry.Observers;
import io.leasehold.memory.MemoryStores;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ElectionRunnerTest {
    private static final Duration LONG = Duration.ofHours(1);
    private static final Duration OFTEN = Duration.ofMillis(100);

    private final LeaseCounters counters = new LeaseCounters();
    private final LeaseStore memory = MemoryStores.lease();
    private final HookedLeaseStore store = new HookedLeaseStore(memory);

    private ElectionRunner runner(Duration ttl) {
        return runner(ttl, ttl.dividedBy(6));
    }

    private ElectionRunner runner(Duration ttl, Duration renewInterval) {
        LeaseSettings settings = LeaseSettings.builder("orders")
                .ttl(ttl)
                .renewInterval(renewInterval)
                .build();
        Election election = Elections.create(
                new Candidate(settings, "host-1", store, null, LeaseClock.SYSTEM, new LeaseMemory(ttl)),
                counters,
                new ListenerNotifier(),
                new Observers(),
                Scheduler.SHARED.workers(),
                new CrashDetectors(List.of()));
        return new ElectionRunner(election, Scheduler.SHARED);
    }

    private static boolean isHeld(ElectionRunner runner) {
        Lease lease = runner.election().lease();
        return lease != null && lease.isHeld();
    }

    private static void close(ElectionRunner runner) {
        runner.election().close();
        await().until(runner::awaitFinish);
    }

    @Test
    void anElectionHasFinishedOnlyWhenItsWatchIsClosed() {
        List<Boolean> finishedBefore = new ArrayList<>();
        AtomicReference<ElectionRunner> started = new AtomicReference<>();
        store.onWatchClose =
                () -> finishedBefore.add(Objects.requireNonNull(started.get()).awaitFinish());
        ElectionRunner runner = runner(LONG, OFTEN);
        started.set(runner);
        runner.start();
        await().until(() -> isHeld(runner));
        runner.election().close();
        await().until(runner::awaitFinish);
        assertThat(finishedBefore).containsExactly(false);
    }

    @Test
    @Tag("slow")
    void aWatchThatFailsIsTriedAgain() {
        AtomicInteger attempts = new AtomicInteger();
        store.beforeWatch = () -> {
            if (attempts.incrementAndGet() <= 2) {
                throw new IllegalStateException("the store cannot be reached");
            }
        };
        ElectionRunner runner = runner(Duration.ofSeconds(1));
        runner.start();
        await().until(() -> attempts.get() == 3);
        await().until(() -> isHeld(runner));
        close(runner);
        assertThat(attempts).hasValue(3);
    }

    @Test
    void aWatchThatHangsDelaysNoStepAndIsClosedWhenItComes() throws Exception {
        ElectionRunner runner = runner(LONG, OFTEN);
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
    void aReleaseWhileTheWatchIsStartingIsNoticed() throws Exception {
        LeaseRecord others = new LeaseRecord("other", "claim", 1, 0, LONG, Instant.MAX, false);
        memory.replace(memory.read(), others);
        AtomicInteger reads = new AtomicInteger();
        store.afterRead = reads::incrementAndGet;
        ElectionRunner runner = runner(LONG);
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
        ElectionRunner runner = runner(LONG, OFTEN);
        runner.start();
        await().until(() -> isHeld(runner));
        assertThat(reads).hasValueGreaterThanOrEqualTo(3);
        close(runner);
    }

    @Test
    void anErrorOutOfARenewDoesNotEndTheElection() {
        ElectionRunner runner = runner(LONG, OFTEN);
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
        ElectionRunner runner = runner(Duration.ofSeconds(1));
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
        ElectionRunner runner = runner(LONG);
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
        ElectionRunner runner = runner(LONG);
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
        ElectionRunner runner = runner(LONG);
        runner.start();
        await().until(() -> isHeld(runner));
        await().until(() -> store.watched);
        close(runner);
        await().until(() -> !store.watched);
    }

    @Test
    void aWakeAfterTheCloseDoesNothing() {
        ElectionRunner runner = runner(LONG);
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
