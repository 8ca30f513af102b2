package io.leasehold.internal;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The threads of this process for work that may block, such as a call to a store or to a listener. All leases share them. */
public final class Workers {
    private static final Logger LOG = LoggerFactory.getLogger(Workers.class);
    private static final long IDLE_S = 3;

    /**
     * As many threads as there is work at once; each ends when it has had nothing to do for a few seconds. Refuses work only
     * where no thread can be started, and then has not taken it.
     */
    public static final ExecutorService SHARED = new ThreadPoolExecutor(
            0, Integer.MAX_VALUE, IDLE_S, TimeUnit.SECONDS, new SynchronousQueue<>(), daemons("lease-worker"));

    private static final long REST_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private Workers() {}

    /**
     * Repeats a round on this thread until it returns false. What a round throws does not end the thread. The first failure
     * of a streak is logged. The next round has to make up for a failed one.
     *
     * @param round what is repeated; waits by itself
     */
    public static void repeat(BooleanSupplier round) {
        boolean goesOn = true;
        boolean logged = false;
        while (goesOn) {
            try {
                goesOn = round.getAsBoolean();
                logged = false;
            } catch (Throwable e) {
                logged = logged || tryLog(e);
                LockSupport.parkNanos(round, REST_NS);
            }
        }
    }

    /** With no memory left, even a log line fails. */
    private static boolean tryLog(Throwable failure) {
        try {
            LOG.error("A background task of Leasehold failed; retrying", failure);
            return true;
        } catch (Throwable unlogged) {
            return false;
        }
    }

    /**
     * Makes threads that do not keep the process alive, and that inherit nothing from the thread that happens to need the
     * first one.
     *
     * @param name what their names begin with
     * @return a factory
     */
    public static ThreadFactory daemons(String name) {
        AtomicInteger number = new AtomicInteger();
        return task -> {
            Thread thread = new Thread(null, task, name + "-" + number.incrementAndGet(), 0, false);
            thread.setContextClassLoader(Thread.currentThread().getContextClassLoader());
            thread.setDaemon(true);
            return thread;
        };
    }
}
