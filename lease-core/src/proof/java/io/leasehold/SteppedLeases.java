package io.leasehold;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.internal.Workers;
import io.leasehold.internal.election.Scheduler;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.io.Closeable;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Runs leases on real stores with a manual clock. Unlike {@link ManualTime}, the clock moves only while the leases are idle, so a
 * slow server expires no term. There is no timer: each move of the clock wakes every lease. The leases are closed before the
 * test's {@code @AfterEach} methods run.
 */
public final class SteppedLeases implements AfterTestExecutionCallback {
    /** The ttl of {@link #settings}. */
    public static final Duration TTL = Duration.ofHours(1);

    /** The renew interval of {@link #settings}, and the longest step of the clock. */
    public static final Duration RENEW = TTL.dividedBy(3);

    private final ManualClock clock = new ManualClock();
    private final Map<LeaderLease, Instance> instances = new ConcurrentHashMap<>();

    /** Settings without a drain timeout. */
    public static LeaseSettings.Builder settings(String name) {
        return LeaseSettings.builder(name).ttl(TTL).renewInterval(RENEW).drainTimeout(Duration.ZERO);
    }

    /** Creates a lease on this clock. Start it with {@link #start(LeaderLease)}. */
    public LeaderLease lease(LeaseSettings settings, LeaseStore store, @Nullable StateStore states) {
        Instance instance = new Instance();
        LeaseStore counted = new HookedLeaseStore(store) {
            @Override
            public Closeable watch(Runnable onChange) {
                return super.watch(() -> instance.execute(onChange));
            }
        };
        LeaderLease lease = new LeaderLease(settings, counted, states);
        lease.runOn(instance.threads);
        instances.put(lease, instance);
        return lease;
    }

    /** Starts a lease, and waits until it leads or stands by. */
    public LeaderLease start(LeaseStore store, @Nullable StateStore states, LeaseListener... listeners) {
        LeaderLease lease = lease(settings("orders").build(), store, states);
        List.of(listeners).forEach(lease::addListener);
        return start(lease);
    }

    /** Starts a lease that {@link #lease} has created, and waits until it leads or stands by. */
    public LeaderLease start(LeaderLease lease) {
        lease.start();
        Objects.requireNonNull(instances.get(lease)).threads.wakeAll();
        settle();
        return lease;
    }

    /** Lets the clock move while this lease is busy. Call it before making the lease's store hang. */
    public void stopWaitingFor(LeaderLease lease) {
        Objects.requireNonNull(instances.get(lease)).awaited = false;
    }

    /** Reverts {@link #stopWaitingFor}. */
    public void waitFor(LeaderLease lease) {
        Objects.requireNonNull(instances.get(lease)).awaited = true;
        settle();
    }

    /** Moves the clock, and waits for the leases after each step. */
    public void pass(Duration time) {
        settle();
        for (Duration left = time; left.compareTo(Duration.ZERO) > 0; left = left.minus(RENEW)) {
            advance(Collections.min(List.of(left, RENEW)));
            settle();
        }
    }

    /** Moves the clock until the condition holds. */
    public void passUntil(Callable<Boolean> condition) {
        settle();
        await().until(() -> {
            boolean met = condition.call();
            if (!met) {
                pass(RENEW);
            }
            return met;
        });
    }

    /** Moves the clock by whole renew intervals, and asserts the condition after each. */
    public void assertDuring(Duration time, Callable<Boolean> condition) throws Exception {
        for (long step = 1; step <= time.dividedBy(RENEW); step++) {
            pass(RENEW);
            assertThat(condition.call()).as("after %d renew intervals", step).isTrue();
        }
    }

    /** Waits until the leases are idle. */
    public void settle() {
        await().dontCatchUncaughtExceptions()
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(3))
                .until(() -> instances.values().stream().noneMatch(one -> one.awaited && one.tasks.get() > 0));
    }

    private void advance(Duration time) {
        clock.advance(time);
        instances.values().forEach(instance -> instance.threads.wakeAll());
    }

    @Override
    public void afterTestExecution(ExtensionContext context) throws Exception {
        closeAll();
    }

    /** Closes the leases. The clock keeps moving, because a release that fails waits for its retry. */
    public void closeAll() throws Exception {
        for (LeaderLease lease : instances.keySet()) {
            if (lease.status().phase() != LeaseStatus.Phase.CLOSED) {
                Future<?> closed = Workers.SHARED.submit(lease::close);
                passUntil(closed::isDone);
                closed.get();
            }
        }
    }

    /** The threads of one lease, and the number of tasks that they run. */
    private final class Instance {
        private final AtomicInteger tasks = new AtomicInteger();
        private final Scheduler threads = new Scheduler(clock, timer -> new Thread(() -> {}), this::execute);
        private volatile boolean awaited = true;

        void execute(Runnable task) {
            tasks.incrementAndGet();
            Workers.SHARED.execute(() -> {
                try {
                    task.run();
                } finally {
                    tasks.decrementAndGet();
                }
            });
        }
    }
}
