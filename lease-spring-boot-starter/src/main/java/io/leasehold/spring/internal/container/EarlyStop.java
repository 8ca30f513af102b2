package io.leasehold.spring.internal.container;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.scheduling.concurrent.ExecutorConfigurationSupport;

/**
 * Closes the leases of a context that stops, pauses or restarts, and waits for their work before its executors stop. Thread-safe.
 *
 * <p>No event announces such a stop, and the leases' own phase comes too late. The work's queued calls would
 * never begin, and a lease would stay held while its scheduler is paused. A context that closes needs no such help.
 */
public final class EarlyStop implements SmartLifecycle {
    private final ConfigurableApplicationContext context;
    private final ObjectProvider<ContextLeases> leases;
    private volatile List<ManagedLease> closed = List.of();
    private volatile boolean running;

    public EarlyStop(ConfigurableApplicationContext context) {
        this.context = context;
        this.leases = context.getBeanProvider(ContextLeases.class);
    }

    /** After a process snapshot, Spring starts only the beans that it has stopped itself. */
    @Override
    public void start() {
        closed.stream().filter(lease -> !lease.isRunning()).forEach(ManagedLease::start);
        closed = List.of();
        running = true;
    }

    @Override
    public void stop() {
        closeLeases().join();
    }

    @Override
    public void stop(Runnable callback) {
        CompletableFuture<Void> unused = closeLeases().thenRun(callback);
    }

    private CompletableFuture<Void> closeLeases() {
        running = false;
        if (closed.isEmpty()) {
            closeIf(_ -> true);
        }
        return CompletableFuture.allOf(
                closed.stream().map(ManagedLease::closeAsync).toArray(CompletableFuture<?>[]::new));
    }

    /** Closes the leases ahead of this bean's phase if a long job is running, and waits for that job. */
    void awaitLongRuns() {
        closeIf(ContextLeases::hasLongRuns);
    }

    private void closeIf(Predicate<ContextLeases> condition) {
        ContextLeases found = context.isClosed() ? null : leases.getIfUnique();
        closed = found != null && condition.test(found) ? found.closeLeases() : List.of();
    }

    @Override
    public int getPhase() {
        return ExecutorConfigurationSupport.DEFAULT_PHASE + 1;
    }

    @Override
    public boolean isRunning() {
        return running;
    }
}
