package io.leasehold;

import static org.awaitility.Awaitility.await;

import io.leasehold.internal.Workers;
import io.leasehold.internal.election.Scheduler;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** Runs leases on real threads with a clock that only the test moves, so that a slow machine ends no term. */
public final class ManualTime {
    private final ManualClock clock = new ManualClock();
    private final Scheduler threads = new Scheduler(clock, Workers.daemons("manual-timer"), Workers.SHARED);

    /** Creates a lease on this clock. */
    public LeaderLease lease(LeaseSettings settings, LeaseStore store, @Nullable StateStore states) {
        return drive(new LeaderLease(settings, store, states));
    }

    /** Puts a lease that has not started on this clock. */
    public LeaderLease drive(LeaderLease lease) {
        lease.runOn(threads);
        return lease;
    }

    /** Moves the clock. The leases react asynchronously. */
    public void advance(Duration time) {
        clock.advance(time);
        threads.wakeAll();
    }

    /** Moves the clock in steps until the condition holds. It does not wait for the leases, so any term may expire. */
    public void advanceUntil(Duration step, Callable<Boolean> condition) {
        await().until(() -> {
            boolean met = condition.call();
            if (!met) {
                advance(step);
            }
            return met;
        });
    }
}
