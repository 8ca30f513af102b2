package io.leasehold.spring.internal.job;

import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.springframework.scheduling.TaskScheduler;

/**
 * Schedules one call of a job, as a periodic task that ends with its first call. The OpenTelemetry agent makes no span for
 * a task with only a start time, and would put a task with a trigger into the trace of the run that has planned it.
 */
final class SingleCall {
    /** Code around the scheduler can drop a call, as ShedLock's proxy does while the job is locked. */
    private static final Duration AFTER_DROPPED_CALL = Duration.ofMinutes(1);

    private SingleCall() {}

    static @Nullable Future<?> schedule(TaskScheduler scheduler, JobTask task, Runnable call, Instant time) {
        AtomicBoolean called = new AtomicBoolean();
        CompletableFuture<@Nullable Future<?>> periodic = new CompletableFuture<>();
        Runnable once = () -> {
            try {
                if (!called.getAndSet(true)) {
                    call.run();
                }
            } finally {
                CompletableFuture<Void> unused = periodic.thenAccept(SingleCall::cancel);
            }
        };
        periodic.complete(
                scheduler.scheduleAtFixedRate(task.forScheduler(once, called::get), time, AFTER_DROPPED_CALL));
        return periodic.join();
    }

    static void cancel(@Nullable Future<?> periodic) {
        if (periodic != null) {
            periodic.cancel(false);
        }
    }
}
