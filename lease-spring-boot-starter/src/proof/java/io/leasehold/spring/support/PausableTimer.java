package io.leasehold.spring.support;

import io.leasehold.spring.internal.runtime.LeaseRuntime;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.config.BeanPostProcessor;

/** Replaces the starter's timer with one that runs in real time, and that a test can pause. */
@NullMarked
final class PausableTimer implements BeanPostProcessor {
    private volatile CompletableFuture<Void> resumed = CompletableFuture.completedFuture(null);

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        return bean instanceof LeaseRuntime runtime
                ? new LeaseRuntime(runtime.clock(), runtime.workers(), this::schedule)
                : bean;
    }

    /** Tasks that become due during the action run after it. */
    void pauseDuring(Runnable action) {
        resumed = new CompletableFuture<>();
        try {
            action.run();
        } finally {
            resumed.complete(null);
        }
    }

    private Future<?> schedule(Runnable task, long delayNs) {
        return LeaseRuntime.SYSTEM.timer().schedule(() -> runWhenResumed(task), delayNs);
    }

    private void runWhenResumed(Runnable task) {
        CompletableFuture<Void> unused = resumed.thenRun(task);
    }
}
