package io.leasehold.spring.test;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.internal.term.Term;
import io.leasehold.internal.term.Terms;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.ScheduledTime;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.spring.internal.job.TestRuns;
import io.leasehold.spring.internal.work.LeaseJobs;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.springframework.core.task.SimpleAsyncTaskExecutor;

/**
 * An in-memory lease that a test can grant to the application and revoke. Initially, a simulated other instance holds
 * the lease. Thread-safe.
 *
 * <p>A breakpoint doesn't end a term. A term expires only after {@link #freeze()}, and in real time, so such a test
 * needs a short ttl. {@link LeaseTest} sets one. Methods that wait time out after 30 seconds, not counting time at a
 * breakpoint.
 */
public final class TestLease {
    /**
     * The call of a job.
     *
     * @param <E> the checked exception of the job, if it has one
     */
    @FunctionalInterface
    public interface Job<E extends Exception> {
        /**
         * Calls the job's method on its bean.
         *
         * @throws E if the job throws it
         */
        void run() throws E;
    }

    private static final String OTHER = "another";
    private static final Duration OTHER_TTL = Duration.ofDays(365);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final long POLL_INTERVAL_MS = 5;

    private final Supplier<LeaderLifecycle> application;
    private final LeaseStore leases = MemoryStores.lease();
    private final StateStore states = MemoryStores.state();
    private final TestLeaseStore store = new TestLeaseStore(leases, "memory of a test");

    /** The lifecycle is resolved lazily, because it depends on the stores of this object. */
    TestLease(Supplier<LeaderLifecycle> application) {
        this.application = application;
        claimForOther();
    }

    /**
     * Makes the application the leader, and waits until its listeners have started.
     *
     * @return the lease, which the application now holds
     * @throws IllegalStateException if the wait times out
     */
    public LeaderLease grant() {
        store.setFrozen(false);
        LeaseSnapshot found = readLease();
        LeaseRecord record = Objects.requireNonNull(found.record());
        if (record.holder().equals(OTHER)) {
            write(found, record.released(record.sequence() + 1));
        }
        LeaderLifecycle lifecycle = application.get();
        await("lead", () -> lifecycle.lease().isHeld() && lifecycle.listeners().stage() == Stage.STARTED);
        return lifecycle.lease();
    }

    /**
     * Gives the lease to another instance, and waits until the application's listeners have stopped. This simulates a
     * process that was paused for longer than the ttl. To test a graceful hand-over, call
     * {@link LeaderLease#stepDown()} instead.
     *
     * @throws IllegalStateException if the wait times out
     */
    public void revoke() {
        store.setFrozen(false);
        claimForOther();
        LeaderLifecycle lifecycle = application.get();
        await("stop", () -> !lifecycle.lease().isHeld() && lifecycle.listeners().stage() == Stage.HELD_BACK);
    }

    /**
     * Keeps the scheduler from running this lease's {@code @LeaderOnly} jobs, for the rest of the test. Their scheduled
     * runs are skipped, even with {@code catchUp}. Call this method before {@link #grant()}, because it doesn't stop a
     * run that has begun. Other {@code @Scheduled} methods still run.
     *
     * <p>One-time jobs are held back too.
     */
    public void holdSchedules() {
        jobs().setHeldBack(true);
    }

    /**
     * Runs a job on this thread as its scheduler would, with all its advice. {@link ScheduledTime#current()} is the
     * given time. A standby skips the run. Unlike the scheduler's call, this one waits if the job is already running,
     * isn't recorded, and throws the job's exception. It doesn't wait for an {@code @Async} job.
     *
     * @param time any time, even one that the schedule doesn't have or that has already run
     * @param job calls a method with {@code @LeaderOnly} and {@code @Scheduled} on its bean, as in {@code report::send}
     * @param <E> the checked exception of the job, if it has one
     * @throws E if the job throws it
     * @throws IllegalArgumentException if {@code job} has called no such method
     */
    public <E extends Exception> void runJob(Instant time, Job<E> job) throws E {
        boolean called;
        TestRuns.begin(Objects.requireNonNull(time));
        try {
            job.run();
        } finally {
            called = TestRuns.end();
        }
        if (!called) {
            throw new IllegalArgumentException("No job was called. Call a method with @LeaderOnly and"
                    + " @Scheduled on the injected bean, as in runJob(time, report::send)");
        }
    }

    private LeaseJobs jobs() {
        return ManagedLease.ACCESSOR.get(application.get()).work().jobs();
    }

    /** Makes the application a standby, removes its checkpoints, and lets its schedules run. */
    void reset() {
        revoke();
        jobs().setHeldBack(false);
        LeaderLease lease = application.get().lease();
        if (!lease.status().resting().isZero()) {
            lease.rest(Duration.ZERO);
        }
        LeaseSnapshot found = readLease();
        states.open(found.epoch(), OTHER, Objects.requireNonNull(found.leaseId()))
                .write(Map.of());
    }

    /**
     * Simulates an outage of the lease store, and returns at once. Every read and write of the lease fails until the
     * test calls {@link #thaw()}, {@link #grant()}, {@link #revoke()} or {@link #fence()}.
     *
     * <p>A leader keeps working until only the drain timeout is left of its term. It then stops its listeners, and its
     * term ends by the deadline. A standby remains a standby.
     */
    public void freeze() {
        application.get().lease().current().map(Terms::of).ifPresent(Term::skipFreeze);
        store.setFrozen(true);
    }

    /** Ends the outage that {@link #freeze()} simulates. */
    public void thaw() {
        store.setFrozen(false);
    }

    /**
     * Simulates a successor that opens the state. The application's term ends before this method returns. Checkpoints
     * and the transactions of the leader's work then fail with {@link NotHolderException}. This method doesn't wait for
     * the work to stop, so the work itself may call it. The successor keeps the lease until {@link #grant()}.
     */
    public void fence() {
        Optional<Lease> term = application.get().lease().current();
        LeaseSnapshot found = readLease();
        long epoch = Math.max(found.epoch(), states.head().epoch()) + 1;
        states.open(epoch, OTHER, Objects.requireNonNull(found.leaseId()));
        term.filter(Lease::keepsState).ifPresent(TestLease::tryCommit);
        store.setFrozen(false);
        claimForOther();
        term.ifPresent(fenced -> await("end its term", () -> !fenced.isHeld()));
    }

    private static void tryCommit(Lease fenced) {
        outsideTransaction(() -> {
            try {
                fenced.state().commit("fenced", "true");
            } catch (StateFenceException | NotHolderException expected) {
                // The refused commit ends the term. Otherwise only the next renewal would.
            }
        });
    }

    /** Runs a task on another thread and waits for it, so that its commits don't join the transaction of the test. */
    static void outsideTransaction(Runnable task) {
        CompletableFuture.runAsync(task, new SimpleAsyncTaskExecutor("lease-test-"))
                .join();
    }

    /** {@return the lease store, which is in memory} */
    public LeaseStore leaseStore() {
        return store;
    }

    /** {@return the state store, which is in memory} {@link StateStore#snapshot()} shows what was committed. */
    public StateStore stateStore() {
        return states;
    }

    private void claimForOther() {
        WriteOutcome outcome;
        do {
            LeaseSnapshot found = readLease();
            long epoch = Math.max(found.epoch(), states.head().epoch()) + 1;
            LeaseRecord claim = new LeaseRecord(
                    OTHER, "claim-" + epoch, epoch, 0, OTHER_TTL, Instant.now().plus(OTHER_TTL), false);
            outcome = write(found, claim);
            if (outcome == WriteOutcome.CONFIRMED) {
                write(readLease(), claim.renewed(1, OTHER_TTL, claim.expiresAt()));
            }
        } while (outcome != WriteOutcome.CONFIRMED);
    }

    private LeaseSnapshot readLease() {
        try {
            return leases.read();
        } catch (LeaseStoreException e) {
            throw new IllegalStateException(e);
        }
    }

    private WriteOutcome write(LeaseSnapshot expected, LeaseRecord next) {
        try {
            return leases.replace(expected, next);
        } catch (LeaseStoreException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Counts the polls instead of the time, which also passes at a breakpoint. */
    private void await(String what, BooleanSupplier condition) {
        for (long polls = 0; !condition.getAsBoolean(); polls++) {
            if (polls * POLL_INTERVAL_MS > TIMEOUT.toMillis()) {
                LeaderLifecycle lifecycle = application.get();
                throw new IllegalStateException("The application did not " + what + ": "
                        + lifecycle.lease().status() + ", " + lifecycle.listeners());
            }
            try {
                Thread.sleep(POLL_INTERVAL_MS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("Interrupted before the application could " + what, e);
            }
        }
    }
}
