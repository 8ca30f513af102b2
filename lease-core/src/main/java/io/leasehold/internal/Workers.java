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

/**
 * The threads of this process for work that may block, such as a call to a store or to a listener. All leases share
 * them.
 */
public final class Workers {
    private static final Logger LOG = LoggerFactory.getLogger(Workers.class);
    private static final long IDLE_S = 3;

    /**
     * An unbounded pool whose threads end after a few idle seconds. A submission fails only if no thread can be
     * started, and its task then never runs.
     */
    public static final ExecutorService SHARED = new ThreadPoolExecutor(
            0, Integer.MAX_VALUE, IDLE_S, TimeUnit.SECONDS, new SynchronousQueue<>(), daemons("lease-worker"));

    private static final long RETRY_PAUSE_NS = TimeUnit.MILLISECONDS.toNanos(10);

    private Workers() {}

    /**
     * Runs a round on this thread until it returns false. An exception doesn't end the loop, and only the first of a
     * streak is logged. The next round has to make up for a failed one.
     *
     * @param round one iteration, which must block while it has no work
     */
    public static void repeat(BooleanSupplier round) {
        boolean running = true;
        boolean logged = false;
        while (running) {
            try {
                running = round.getAsBoolean();
                logged = false;
            } catch (Throwable e) {
                logged = logged || tryLog(e);
                LockSupport.parkNanos(round, RETRY_PAUSE_NS);
            }
        }
    }

    /** Returns false if logging fails too. On a full heap, even the first use of a string literal throws. */
    private static boolean tryLog(Throwable failure) {
        try {
            LOG.error("A background task of Leasehold failed; retrying", failure);
            return true;
        } catch (Throwable unlogged) {
            return false;
        }
    }

    /**
     * Creates a factory of daemon threads. A new thread takes the context class loader of the thread that creates it,
     * but none of its inheritable thread-local values.
     *
     * @param name the prefix of the threads' names
     * @return the factory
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
