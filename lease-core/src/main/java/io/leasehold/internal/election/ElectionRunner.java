package io.leasehold.internal.election;

import io.leasehold.LeaseStatus;
import io.leasehold.LeaseStatus.Phase;
import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.telemetry.Failures;
import io.leasehold.internal.term.Term;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one {@link Election} on a {@link Scheduler}. A worker runs one step at a time, when it is due or requested. The timer
 * enforces the deadline even while that worker hangs. Every tick recomputes what is due, so a lost wake-up only causes a delay.
 * Thread-safe.
 */
public final class ElectionRunner {
    private static final Logger LOG = LoggerFactory.getLogger(ElectionRunner.class);

    private final Election election;
    private final Scheduler scheduler;
    private final LeaseClock clock;
    private final StoreWatch watch;
    private final HangDetector hangs;
    private final long retryNs;
    private final long renewIntervalNs;
    private final Runnable step = this::step;
    private final CountDownLatch finished = new CountDownLatch(1);
    private volatile long tickAtNs;
    private long stepAtNs;
    private boolean woken = true;
    private boolean stepping;
    private volatile boolean refused;

    public ElectionRunner(Election election, Scheduler scheduler) {
        Candidate candidate = election.candidate();
        this.election = election;
        this.scheduler = scheduler;
        this.clock = scheduler.clock();
        this.tickAtNs = clock.nanoTime();
        this.watch = new StoreWatch(candidate, scheduler.workers(), this::storeChanged);
        this.hangs = new HangDetector(
                "Lease " + candidate.leaseName(),
                candidate.describeStores(),
                candidate.settings().ttl().toNanos(),
                clock::nanoTime,
                scheduler.workers());
        this.retryNs = candidate.retryDelayNs();
        this.renewIntervalNs = candidate.renewIntervalNs();
        election.onStepNeeded(this::wake);
    }

    public Election election() {
        return election;
    }

    public LeaseStatus status() {
        return election.status(hangs.failure());
    }

    public void start() {
        scheduler.register(this);
    }

    /** Requests an immediate step. Never blocks or throws. */
    public void wake() {
        synchronized (this) {
            woken = true;
        }
        startStepIfDue();
        tickSoon();
    }

    /** A leader ignores notifications. Most come from its own renewals, and its next renewal detects any other change. */
    private void storeChanged() {
        if (election.term() == null) {
            wake();
        }
    }

    /** Waits for the close to complete, at most until one renew interval after the term's deadline. */
    public boolean awaitFinish() {
        for (; ; ) {
            Term term = election.term();
            long leftNs = term == null ? 0 : Math.max(0, term.untilDeadlineNs());
            try {
                if (finished.await(leftNs + renewIntervalNs, TimeUnit.NANOSECONDS)) {
                    return true;
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return false;
            }
            // A claim may have succeeded during the wait. Its term has to be released, too.
            if (leftNs == 0 && (term != null || election.term() == null)) {
                return false;
            }
        }
    }

    /** Whether the election has closed and no listener call is running or due. */
    boolean isOver() {
        return isFinished() && election.listenersAreIdle();
    }

    private boolean isFinished() {
        return finished.getCount() == 0;
    }

    private synchronized void tickSoon() {
        tickBy(clock.nanoTime());
    }

    long tickAtNs() {
        return tickAtNs;
    }

    /** Called by the timer only. Never throws, and never blocks. */
    void tick() {
        // Tick regularly: after a suspend, the wall clock has passed the deadline but the monotonic clock hasn't.
        long delayNs = renewIntervalNs;
        synchronized (this) {
            tickAtNs = clock.nanoTime() + delayNs;
        }
        try {
            delayNs = Math.min(delayNs, election.tick());
            delayNs = Math.min(delayNs, hangs.warnIfDue());
        } catch (Throwable e) {
            Failures.log(LOG, "Can't check the term's deadline; retrying", e);
            delayNs = Math.min(delayNs, retryNs);
        }
        startStepIfDue();
        scheduleTick(delayNs);
    }

    /** A running step schedules its own tick when it ends. */
    private synchronized void scheduleTick(long delayNs) {
        long nowNs = clock.nanoTime();
        long stepInNs = stepping || isFinished() ? delayNs : Math.max(0, stepAtNs - nowNs);
        tickBy(nowNs + Math.min(delayNs, stepInNs));
    }

    private void startStepIfDue() {
        synchronized (this) {
            if (stepping || isFinished() || (!woken && stepAtNs - clock.nanoTime() > 0)) {
                return;
            }
            stepping = true;
            woken = false;
        }
        try {
            scheduler.workers().execute(step);
            refused = false;
        } catch (Throwable e) {
            endStep(retryNs);
            if (!refused) {
                Failures.log(LOG, "Can't start a thread for the leader election; retrying", e);
            }
            refused = true;
        }
    }

    private void step() {
        long delayNs = retryNs;
        try {
            delayNs = stepOrFinish();
        } catch (Throwable e) {
            Failures.log(LOG, "A step of the leader election failed; retrying", e);
        } finally {
            endStep(delayNs);
        }
        startStepIfDue();
        // The tick starts the crash check of a leader that this step has found, and repeats failed listener calls.
        if (election.term() == null || !election.listenersAreIdle()) {
            tickSoon();
        }
    }

    private long stepOrFinish() {
        if (election.phase() != Phase.CLOSED) {
            watch.openIfDue();
            long delayNs = stepElection();
            if (election.phase() != Phase.CLOSED) {
                return delayNs;
            }
        }
        if (watch.close()) {
            finished.countDown();
        }
        return renewIntervalNs;
    }

    private long stepElection() {
        hangs.begin();
        try {
            return election.step();
        } finally {
            hangs.end();
        }
    }

    private synchronized void endStep(long delayNs) {
        stepping = false;
        stepAtNs = clock.nanoTime() + delayNs;
        tickBy(stepAtNs);
    }

    /** Schedules a tick no later than the given time. The caller holds the lock. */
    private void tickBy(long atNs) {
        if (tickAtNs - atNs > 0) {
            tickAtNs = atNs;
        }
        scheduler.wakeTimerBy(tickAtNs);
    }
}
