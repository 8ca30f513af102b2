package io.leasehold.spring.internal.work;

import io.leasehold.Lease;
import io.leasehold.internal.term.Terms;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays {@link LeaderOnly} calls while the listeners of {@link LeadershipAcquired} run. Skipping them would lose work that is
 * done only once. The wait is limited, because a listener may itself wait for the calling thread. Thread-safe.
 */
public final class TermPreparation {
    private static final Logger LOG = LoggerFactory.getLogger(TermPreparation.class);

    private record Pending(Lease term, long begunNs, CompletableFuture<Void> listeners, AtomicBoolean warned) {}

    private final LeaseRuntime runtime;

    private volatile @Nullable Pending pending;
    private volatile Duration timeout = Duration.ofSeconds(10);

    public TermPreparation(LeaseRuntime runtime) {
        this.runtime = runtime;
    }

    /** Sets how long calls wait, counted from the start of the term. */
    public void setTimeout(Duration timeout) {
        this.timeout = timeout;
    }

    public void run(Lease term, Runnable listeners) {
        Pending current = new Pending(term, runtime.nowNs(), new CompletableFuture<>(), new AtomicBoolean());
        pending = current;
        try {
            LeaderContext.runPreparation(term, listeners);
        } finally {
            pending = null;
            current.listeners.complete(null);
        }
    }

    /** Completes when the running listeners have returned; null if none is running. */
    @Nullable
    CompletableFuture<Void> end() {
        Pending current = pending;
        return current == null ? null : current.listeners;
    }

    /** Waits for the listeners, and returns whether this thread may work for the term. */
    boolean await() {
        Pending current = pending;
        if (current == null) {
            return true;
        }
        Lease own = LeaderContext.current().preparedTerm();
        if (own != null) {
            // The listeners of two leases must not wait for each other.
            return current.term.equals(own);
        }
        runtime.either(
                        current.listeners,
                        Terms.of(current.term).whenSurrendering(),
                        timeout.minusNanos(runtime.nowNs() - current.begunNs))
                .join();
        boolean prepared = !current.equals(pending);
        if (!prepared && !current.term.isSurrendering() && !current.warned.getAndSet(true)) {
            LOG.warn(
                    "Lease {}: the listeners of LeadershipAcquired haven't returned after {} s, and @LeaderOnly calls on"
                            + " other threads are skipped until they do. Move long work to another thread, and don't wait for it",
                    current.term.name(),
                    timeout.toSeconds());
        }
        return prepared;
    }
}
