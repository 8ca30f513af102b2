package io.leasehold;

import io.leasehold.LeaseStatus.Phase;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Drives one election: a worker takes one step at a time, when it is due or when it is woken, and the timer applies the
 * deadline whatever that worker is doing. Nothing rests on a single call that could be lost: every tick of the timer finds out
 * anew what is due. Safe for use by several threads.
 */
final class LeaseRunner {
    private final LeaseElection election;
    private final ListenerCalls listeners;
    private final LeaseThreads threads;
    private final LeaseClock clock;
    private final StoreWatch watch;
    private final long retryNs;
    private final long renewIntervalNs;
    private final Runnable step = this::step;
    private final CountDownLatch finished = new CountDownLatch(1);
    private volatile long tickAtNs;
    private long stepAtNs;
    private boolean woken = true;
    private boolean stepping;

    LeaseRunner(LeaseContext context, LeaseThreads threads) {
        this.election = new LeaseElection(context, this::wake);
        this.listeners = context.listeners();
        this.threads = threads;
        this.clock = threads.clock();
        this.tickAtNs = clock.nanoTime();
        this.watch = new StoreWatch(context, threads.turns(), this::storeChanged);
        this.retryNs = context.retryNs();
        this.renewIntervalNs = context.renewIntervalNs();
    }

    LeaseElection election() {
        return election;
    }

    /** Takes the first step as soon as possible. */
    void start() {
        threads.drive(this);
    }

    /** Asks for a step as soon as possible. Returns at once, and never throws. */
    void wake() {
        synchronized (this) {
            woken = true;
        }
        beginDueStep();
        tickSoon();
    }

    /** A leader learns nothing from a notice: most are of its own renewals, and it looks with the next one. */
    private void storeChanged() {
        if (election.lease() == null) {
            wake();
        }
    }

    /** Waits until the election has closed, as long as it may still hold the lease and one renew interval more. */
    boolean awaitFinish() {
        for (; ; ) {
            Lease lease = election.lease();
            long leftNs = lease == null ? 0 : Math.max(0, lease.untilDeadlineNs());
            try {
                if (finished.await(leftNs + renewIntervalNs, TimeUnit.NANOSECONDS)) {
                    return true;
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            }
            // A claim that was under way may have been won meanwhile, and is to be released.
            if (leftNs == 0 && (lease != null || election.lease() == null)) {
                return false;
            }
        }
    }

    /** Whether the timer is not needed any more: the election has closed, and no listener has a call to come. */
    boolean isOver() {
        return isFinished() && listeners.areIdle();
    }

    private boolean isFinished() {
        return finished.getCount() == 0;
    }

    private synchronized void tickSoon() {
        tickBy(clock.nanoTime());
    }

    long renewIntervalNs() {
        return renewIntervalNs;
    }

    /** When the timer has to call {@link #tick()}. */
    long tickAtNs() {
        return tickAtNs;
    }

    /** Called by the timer only. Never throws, and never blocks. */
    void tick() {
        // The wall clock can pass the deadline while the timer's clock stands still, so it is looked at every so often.
        long inNs = renewIntervalNs;
        synchronized (this) {
            tickAtNs = clock.nanoTime() + inNs;
        }
        try {
            inNs = Math.min(inNs, election.enforce());
        } catch (Throwable e) {
            LeaseThreads.report("The deadline could not be applied; it is tried again", e);
            inNs = Math.min(inNs, retryNs);
        }
        beginDueStep();
        planTick(inNs);
    }

    /** A step that ends meanwhile plans an earlier one by itself. */
    private synchronized void planTick(long inNs) {
        long nowNs = clock.nanoTime();
        long stepInNs = stepping || isFinished() ? inNs : Math.max(0, stepAtNs - nowNs);
        tickBy(nowNs + Math.min(inNs, stepInNs));
    }

    private void beginDueStep() {
        synchronized (this) {
            if (stepping || isFinished() || (!woken && stepAtNs - clock.nanoTime() > 0)) {
                return;
            }
            stepping = true;
            woken = false;
        }
        try {
            threads.turns().execute(step);
        } catch (Throwable e) {
            endStep(retryNs);
            LeaseThreads.report("A step could not be begun; trying again", e);
        }
    }

    private void step() {
        long nextInNs = retryNs;
        try {
            nextInNs = stepOrFinish();
        } catch (Throwable e) {
            LeaseThreads.report("A step failed; the next one is taken all the same", e);
        } finally {
            endStep(nextInNs);
        }
        beginDueStep();
        // On a standby, the timer starts the crash checks of the leader that this step has found.
        if (election.lease() == null || !listeners.areIdle()) {
            tickSoon();
        }
    }

    private long stepOrFinish() {
        if (election.phase() != Phase.CLOSED) {
            watch.keep();
            long nextInNs = election.step();
            if (election.phase() != Phase.CLOSED) {
                if (nextInNs > 0) {
                    threads.warmUp();
                }
                return nextInNs;
            }
        }
        if (watch.close()) {
            finished.countDown();
        }
        return renewIntervalNs;
    }

    private synchronized void endStep(long nextInNs) {
        stepping = false;
        stepAtNs = clock.nanoTime() + nextInNs;
        tickBy(stepAtNs);
    }

    /** Lets the timer come by then at the latest. Called with the lock. */
    private void tickBy(long atNs) {
        if (tickAtNs - atNs > 0) {
            tickAtNs = atNs;
        }
        threads.wakeTimerBy(tickAtNs);
    }
}
