package io.leasehold.spring.internal.job;

import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.TaskScheduler;

/**
 * Lets a long run keep the thread on which its scheduler has called it, and gives the scheduler another one meanwhile. So the
 * run keeps all that the scheduler does for a task, from its error handler to its wait in a shutdown. Thread-safe.
 *
 * @param scheduler schedules the job's calls
 * @param shared the pool whose threads the job shares with other tasks; null if it needs no further thread
 * @param sharedByRequests whether an operator's runs use that pool too
 */
record OwnThread(TaskScheduler scheduler, @Nullable ScheduledThreadPoolExecutor shared, boolean sharedByRequests) {
    /** For a job that needs no further thread, or can't get one. */
    OwnThread(TaskScheduler scheduler) {
        this(scheduler, null, false);
    }

    void run(Runnable call, boolean isRequested) {
        if (shared == null || (isRequested && !sharedByRequests)) {
            call.run();
            return;
        }
        try {
            grow(shared);
            call.run();
        } finally {
            shrink(shared);
        }
    }

    private static synchronized void grow(ScheduledThreadPoolExecutor pool) {
        // A pool of size 0 has one thread too.
        int size = Math.max(1, pool.getCorePoolSize()) + 1;
        pool.setMaximumPoolSize(Math.max(size, pool.getMaximumPoolSize()));
        pool.setCorePoolSize(size);
    }

    /**
     * Without a maximum, the spare thread would take further tasks until it is idle, although an application may rely on
     * its jobs running one at a time. The maximum can't stay, because the application may enlarge the pool.
     */
    private static synchronized void shrink(ScheduledThreadPoolExecutor pool) {
        int size = Math.max(1, pool.getCorePoolSize() - 1);
        pool.setCorePoolSize(size);
        pool.setMaximumPoolSize(size);
        liftMaximumOnceShrunk(pool);
    }

    private static synchronized void liftMaximumOnceShrunk(ScheduledThreadPoolExecutor pool) {
        if (pool.getPoolSize() <= pool.getCorePoolSize()) {
            pool.setMaximumPoolSize(Integer.MAX_VALUE);
            return;
        }
        try {
            Future<?> unused = pool.schedule(() -> liftMaximumOnceShrunk(pool), 10, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException shutDown) {
            pool.setMaximumPoolSize(Integer.MAX_VALUE);
        }
    }
}
