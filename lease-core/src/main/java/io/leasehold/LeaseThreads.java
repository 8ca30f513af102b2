package io.leasehold;

import io.leasehold.internal.Workers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The threads that all leases of this process share: one timer, which never blocks, and workers, which are held only by work
 * that does. The timer ends when no lease needs it any more.
 *
 * <p>The timer is a plain thread, because it has to outlive everything that can go wrong: a scheduled executor allocates
 * memory while it waits, and stops for good when there is none.
 */
final class LeaseThreads {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseThreads.class);
    private static final long LONGEST_REST_NS = TimeUnit.MINUTES.toNanos(1);

    /** Many leases have something due in each millisecond, and share a look. Only what waits for a time waits for this. */
    private static final long SHORTEST_REST_NS = TimeUnit.MILLISECONDS.toNanos(10);

    /** The first steps also wait for classes and a connection. */
    private static final long SLOW_STEP_NS = TimeUnit.SECONDS.toNanos(2);

    /** Work often takes a while to begin, and that of many leases can do so at once. */
    private static final long SLOW_BEGIN_NS = TimeUnit.MILLISECONDS.toNanos(100);

    /** The threads of this process. Declared last, because the constructor uses the constants above. */
    static final LeaseThreads SHARED =
            new LeaseThreads(LeaseClock.SYSTEM, Workers.daemons("lease-timer"), Workers.SHARED);

    private final LeaseClock clock;
    private final ThreadFactory timers;
    private final Executor workers;
    private final Turns turns;
    private final Turns begins;
    private volatile List<LeaseRunner> runners = List.of();
    private volatile @Nullable Thread timer;

    /** Whether the timer has looked at everybody, and rests; whoever comes before that wakes it in any case. */
    private volatile boolean resting;

    private volatile long restsUntilNs;

    LeaseThreads(LeaseClock clock, ThreadFactory timers, Executor workers) {
        this.clock = clock;
        this.timers = timers;
        this.workers = workers;
        this.turns = turns(SLOW_STEP_NS);
        this.begins = turns(SLOW_BEGIN_NS);
    }

    private Turns turns(long slowNs) {
        return new Turns(slowNs, workers, clock::nanoTime, () -> wakeTimerBy(clock.nanoTime() + Turns.LOOK_NS));
    }

    /** The clock of the timer, and of every lease that it drives. */
    LeaseClock clock() {
        return clock;
    }

    /** Makes every runner check what is due. Call it after moving a manual clock. */
    void wakeAll() {
        runners.forEach(LeaseRunner::wake);
    }

    /** Runs work that may block. Throws where no thread is left, and then has not taken the task. */
    Executor workers() {
        return workers;
    }

    /** Runs a lease's work that may have to wait for its turn, and that nobody waits for. */
    Executor turns() {
        return turns;
    }

    /** Runs what begins a term, or looks at another process. It may have to wait for its turn, and no step waits for it. */
    Executor begins() {
        return begins;
    }

    /** Lets the timer drive one more runner, until {@link LeaseRunner#isOver()}. */
    synchronized void drive(LeaseRunner runner) {
        turns.expectWithin(runner.renewIntervalNs());
        List<LeaseRunner> more = new ArrayList<>(runners);
        more.add(runner);
        if (timer == null) {
            Thread thread = timers.newThread(() -> Workers.repeat(this::tickAll));
            thread.start();
            timer = thread;
        }
        runners = List.copyOf(more);
        wakeTimer();
    }

    /** Makes the timer look at once who has asked for it. */
    void wakeTimer() {
        if (Thread.currentThread() != timer) {
            LockSupport.unpark(timer);
        }
    }

    /** Makes the timer look by then at the latest. */
    void wakeTimerBy(long atNs) {
        if (!resting || restsUntilNs - atNs > SHORTEST_REST_NS) {
            wakeTimer();
        }
    }

    /** Ticks whatever is due, and rests until something is; returns whether the timer is still needed. */
    private boolean tickAll() {
        resting = false;
        // An interrupt would end every pause at once.
        boolean unused = Thread.interrupted();
        long inNs = LONGEST_REST_NS;
        boolean over = false;
        List<LeaseRunner> all = runners;
        // An iterator would need memory.
        long nowNs = clock.nanoTime();
        for (int i = 0; i < all.size(); i++) {
            LeaseRunner runner = all.get(i);
            if (runner.tickAtNs() - nowNs <= 0) {
                runner.tick();
                over |= runner.isOver();
            }
            inNs = Math.min(inNs, runner.tickAtNs() - nowNs);
        }
        if (over) {
            return leaveThoseThatAreOver();
        }
        inNs = Math.min(inNs, Math.min(turns.keep(nowNs), begins.keep(nowNs)));
        if (inNs > 0) {
            long restNs = Math.max(inNs, SHORTEST_REST_NS);
            restsUntilNs = clock.nanoTime() + restNs;
            resting = true;
            LockSupport.parkNanos(this, restNs);
        }
        return true;
    }

    private synchronized boolean leaveThoseThatAreOver() {
        runners = runners.stream().filter(runner -> !runner.isOver()).toList();
        if (runners.isEmpty()) {
            timer = null;
        }
        return timer != null;
    }

    /** Logs a failure that must not end the thread it came up on, not even where there is no memory to log it. */
    static void report(String what, Throwable failure) {
        try {
            LOG.error(what, failure);
        } catch (Throwable unreported) {
            // What failed is tried again, and logged when there is memory.
        }
    }
}
