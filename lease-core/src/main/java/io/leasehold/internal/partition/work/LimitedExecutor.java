package io.leasehold.internal.partition.work;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Runs a limited number of tasks at a time on the shared workers, and queues the others. Thread-safe. */
final class LimitedExecutor implements Executor {
    private final Executor workers;
    private final int limit;
    private final Queue<Runnable> queue = new ArrayDeque<>();
    private int running;

    LimitedExecutor(Executor workers, int limit) {
        this.workers = workers;
        this.limit = limit;
    }

    @Override
    public void execute(Runnable task) {
        synchronized (this) {
            if (running == limit) {
                queue.add(task);
                return;
            }
            running++;
        }
        try {
            workers.execute(() -> runFrom(task));
        } catch (RuntimeException | Error e) {
            stopped();
            throw e;
        }
    }

    private void runFrom(Runnable first) {
        Runnable task = first;
        try {
            while (task != null) {
                task.run();
                task = next();
            }
        } finally {
            if (task != null) {
                stopped();
            }
        }
    }

    private synchronized @Nullable Runnable next() {
        Runnable task = queue.poll();
        if (task == null) {
            stopped();
        }
        return task;
    }

    private synchronized void stopped() {
        running--;
    }
}
