package io.leasehold.spring.internal.job;

import io.leasehold.internal.LeaseClock;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.work.LeaseWork;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns once if a job has been due for longer than {@code lease.stuck-after}, and its scheduler hasn't called it. The
 * wait counts from the poll that first sees it, because a run that is caught up can be due hours before it is
 * scheduled. Thread-safe.
 */
final class ThreadWait {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    private final LeaseWork lease;
    private final Supplier<List<String>> runningTasks;
    private int calls;
    private @Nullable Long sinceNs;
    private boolean warned;

    /** @param runningTasks the names of the tasks that occupy the job's scheduler */
    ThreadWait(LeaseWork lease, Supplier<List<String>> runningTasks) {
        this.lease = lease;
        this.runningTasks = runningTasks;
    }

    /** Runs a call that the scheduler makes for the job, which ends the wait. */
    void run(Runnable call) {
        count(1);
        try {
            call.run();
        } finally {
            count(-1);
        }
    }

    private synchronized void count(int change) {
        calls += change;
        sinceNs = null;
    }

    /** To be called periodically. */
    void poll(String job, boolean due) {
        if (becomesTooLong(due)) {
            List<String> running = runningTasks.get();
            LOG.warn(
                    "Lease {}: the job {} has waited more than {} for a thread of its scheduler, which is busy with {}."
                            + " Give a long job a thread of its own with @LeaderOnly(longRunning = true). Give any other"
                            + " long task its own scheduler with @Scheduled(scheduler = ...). This is logged once for each job",
                    lease.name(),
                    job,
                    LeaseClock.seconds(limitNs()),
                    running.isEmpty() ? "other tasks" : running);
        }
    }

    private synchronized boolean becomesTooLong(boolean due) {
        if (!due || calls > 0 || warned) {
            sinceNs = null;
            return false;
        }
        long nowNs = lease.runtime().nowNs();
        if (sinceNs == null) {
            sinceNs = nowNs;
        }
        warned = nowNs - sinceNs > limitNs();
        return warned;
    }

    private long limitNs() {
        return lease.admission().runningCalls().limit().toNanos();
    }
}
