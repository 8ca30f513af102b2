package io.leasehold.spring.internal.runtime;

import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.Workers;
import io.leasehold.internal.telemetry.Failures;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * The clock and the threads of the starter. A test replaces this bean to move time by hand. Thread-safe.
 *
 * @param workers runs tasks that may block
 */
public record LeaseRuntime(LeaseClock clock, Executor workers, Timer timer) {
    /** How often the starter checks what gives no signal, or whose signal may have been lost for lack of threads. */
    public static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    /** Shared by all contexts. Its threads end when they have nothing to do. */
    public static final LeaseRuntime SYSTEM = new LeaseRuntime(LeaseClock.SYSTEM, Workers.SHARED, systemTimer());

    private static final Logger LOG = LoggerFactory.getLogger(LeaseRuntime.class);

    /** Runs tasks that don't block. */
    public interface Timer {
        Future<?> schedule(Runnable task, long delayNs);
    }

    private static Timer systemTimer() {
        ScheduledThreadPoolExecutor thread = new ScheduledThreadPoolExecutor(1, Workers.daemons("lease-watch"));
        thread.setRemoveOnCancelPolicy(true);
        thread.setKeepAliveTime(3, TimeUnit.SECONDS);
        thread.allowCoreThreadTimeOut(true);
        return (task, delayNs) -> thread.schedule(task, delayNs, TimeUnit.NANOSECONDS);
    }

    /** The context's runtime. Its workers use the context's class loader, which the threads of a listener container inherit. */
    public static LeaseRuntime of(ApplicationContext context) {
        boolean hasBeans = !(context instanceof ConfigurableApplicationContext configurable) || configurable.isActive();
        LeaseRuntime found =
                hasBeans ? context.getBeanProvider(LeaseRuntime.class).getIfAvailable(() -> SYSTEM) : SYSTEM;
        ClassLoader loader = context.getClassLoader();
        return new LeaseRuntime(found.clock, task -> found.workers.execute(() -> runWith(loader, task)), found.timer);
    }

    /** Runs a task on a shared thread, which may have the class loader of another context. */
    public static void runWith(@Nullable ClassLoader loader, Runnable task) {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(loader == null ? before : loader);
        try {
            task.run();
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    public long nowNs() {
        return clock.nanoTime();
    }

    public Instant now() {
        return Instant.ofEpochMilli(clock.currentTimeMillis());
    }

    /** Runs a task on a worker. Returns false if no thread can be started, so the caller needs a poll to fall back on. */
    public boolean tryRun(Runnable task) {
        try {
            workers.execute(task);
            return true;
        } catch (RuntimeException | Error e) {
            Failures.log(LOG, "Can't start a thread for the leases' work; retrying", e);
            return false;
        }
    }

    /** Like {@link #tryRun}, after a delay. */
    public Future<?> runAfter(long delayNs, Runnable task) {
        return timer.schedule(() -> tryRun(task), delayNs);
    }

    /** Runs a task on a worker, now and then at each interval. Skips a run while the previous one lasts. */
    public void repeat(Runnable task, Duration interval, Future<?> until) {
        new Repetition(this, task, interval, until).run();
    }

    /** Completes with the first of two signals, or after the timeout. */
    public CompletableFuture<?> either(CompletableFuture<?> first, CompletableFuture<?> second, Duration timeout) {
        CompletableFuture<Void> timedOut = new CompletableFuture<>();
        Future<?> alarm = timer.schedule(() -> timedOut.complete(null), timeout.toNanos());
        return CompletableFuture.anyOf(first, second, timedOut).thenRun(() -> alarm.cancel(false));
    }

    /** All other threads of the starter are daemons, and a standby may have no thread of its own that keeps it running. */
    public static void keepProcessAlive(CompletableFuture<?> until) {
        Thread thread = new Thread(until::join, "lease-keep-alive");
        thread.setDaemon(false);
        thread.start();
    }

    private static final class Repetition implements Runnable {
        private final LeaseRuntime runtime;
        private final Runnable task;
        private final Future<?> until;
        private final BooleanSupplier scheduleNext;
        private final Runnable runOnce = this::runOnce;
        private volatile boolean running;

        Repetition(LeaseRuntime runtime, Runnable task, Duration interval, Future<?> until) {
            this.runtime = runtime;
            this.task = task;
            this.until = until;
            this.scheduleNext = () -> {
                Future<?> unused = runtime.timer.schedule(this, interval.toNanos());
                return false;
            };
        }

        @Override
        public synchronized void run() {
            if (until.isDone()) {
                return;
            }
            // Retried, because a moment without memory would otherwise end the repetition for good.
            Workers.repeat(scheduleNext);
            if (!running) {
                running = true;
                if (!runtime.tryRun(runOnce)) {
                    running = false;
                }
            }
        }

        private void runOnce() {
            try {
                task.run();
            } catch (RuntimeException e) {
                LOG.warn("A periodic check of the leases' work has failed; retrying", e);
            } finally {
                running = false;
            }
        }
    }
}
