package io.leasehold.internal.election;

import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.Workers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The threads that all leases of a process share: one timer, which never blocks, and an unbounded pool of workers. No task
 * waits in a queue, so a store that hangs can't delay another lease. The timer exits when the last lease has closed.
 *
 * <p>The timer is a plain thread because it has to survive a full heap. A {@code ScheduledExecutorService} allocates while it
 * waits, and stops for good if that fails.
 */
public final class Scheduler {
    private static final long MAX_PARK_NS = TimeUnit.MINUTES.toNanos(1);

    /** Batches the ticks of many leases. It delays only timed work, not a wake-up. */
    private static final long MIN_PARK_NS = TimeUnit.MILLISECONDS.toNanos(10);

    public static final Scheduler SHARED =
            new Scheduler(LeaseClock.SYSTEM, Workers.daemons("lease-timer"), Workers.SHARED);

    private final LeaseClock clock;
    private final ThreadFactory timers;
    private final Executor workers;
    private volatile List<ElectionRunner> runners = List.of();
    private volatile @Nullable Thread timer;
    private volatile boolean parked;
    private volatile long parkedUntilNs;

    public Scheduler(LeaseClock clock, ThreadFactory timers, Executor workers) {
        this.clock = clock;
        this.timers = timers;
        this.workers = workers;
    }

    public LeaseClock clock() {
        return clock;
    }

    /** Runs tasks that may block. If it can't start a thread, it throws and doesn't accept the task. */
    public Executor workers() {
        return workers;
    }

    /** Makes every runner check what is due. Call it after moving a manual clock. */
    public void wakeAll() {
        runners.forEach(ElectionRunner::wake);
    }

    /** Ticks the runner until {@link ElectionRunner#isOver()}. */
    synchronized void register(ElectionRunner runner) {
        List<ElectionRunner> more = new ArrayList<>(runners);
        more.add(runner);
        if (timer == null) {
            Thread thread = timers.newThread(() -> Workers.repeat(this::tickAll));
            thread.start();
            timer = thread;
        }
        runners = List.copyOf(more);
        wakeTimer();
    }

    /** A timer that isn't parked may already have passed the caller's runner, so it is always woken. */
    void wakeTimerBy(long atNs) {
        if (!parked || parkedUntilNs - atNs > MIN_PARK_NS) {
            wakeTimer();
        }
    }

    private void wakeTimer() {
        if (Thread.currentThread() != timer) {
            LockSupport.unpark(timer);
        }
    }

    /** Ticks the runners that are due, and parks until the next one is. Returns whether the timer is still needed. */
    private boolean tickAll() {
        parked = false;
        // A set interrupt flag would end every park at once.
        boolean unused = Thread.interrupted();
        long delayNs = MAX_PARK_NS;
        boolean anyOver = false;
        List<ElectionRunner> all = runners;
        long nowNs = clock.nanoTime();
        // An iterator would allocate.
        for (int i = 0; i < all.size(); i++) {
            ElectionRunner runner = all.get(i);
            if (runner.tickAtNs() - nowNs <= 0) {
                runner.tick();
                anyOver |= runner.isOver();
            }
            delayNs = Math.min(delayNs, runner.tickAtNs() - nowNs);
        }
        if (anyOver) {
            return removeFinishedRunners();
        }
        if (delayNs > 0) {
            long parkNs = Math.max(delayNs, MIN_PARK_NS);
            parkedUntilNs = clock.nanoTime() + parkNs;
            parked = true;
            LockSupport.parkNanos(this, parkNs);
        }
        return true;
    }

    private synchronized boolean removeFinishedRunners() {
        runners = runners.stream().filter(runner -> !runner.isOver()).toList();
        if (runners.isEmpty()) {
            timer = null;
        }
        return timer != null;
    }
}
