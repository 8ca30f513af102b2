package io.leasehold.spring.migration;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.springframework.scheduling.concurrent.ConcurrentTaskScheduler;

/** Spring's scheduler on a given clock. A task that is due runs only in {@link #runDueTasks}. */
final class ManualScheduler extends ConcurrentTaskScheduler implements AutoCloseable {
    private final List<Task> tasks = new CopyOnWriteArrayList<>();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();
    private final ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1) {
        @Override
        public ScheduledFuture<?> schedule(Runnable work, long delay, TimeUnit unit) {
            ScheduledFuture<?> handle = super.schedule(() -> {}, 1, TimeUnit.DAYS);
            tasks.add(new Task(work, getClock().instant().plusNanos(unit.toNanos(delay)), handle));
            return handle;
        }
    };

    ManualScheduler(Clock clock) {
        super(null);
        setScheduledExecutor(executor);
        setClock(clock);
        setErrorHandler(failures::add);
    }

    boolean hasTasks() {
        return !tasks.isEmpty();
    }

    /** Waits for the tasks. Each has its own thread, because both libraries remember a thread's running call. */
    void runDueTasks() {
        for (Task task : List.copyOf(tasks)) {
            if (!task.due().isAfter(getClock().instant())
                    && tasks.remove(task)
                    && !task.handle().isCancelled()) {
                CompletableFuture.runAsync(task.work(), work -> new Thread(work).start())
                        .join();
            }
        }
        assertThat(failures).isEmpty();
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }

    private record Task(Runnable work, Instant due, ScheduledFuture<?> handle) {}
}
