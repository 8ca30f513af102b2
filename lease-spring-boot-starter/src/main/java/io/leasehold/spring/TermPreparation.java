package io.leasehold.spring;

import io.leasehold.Lease;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delays {@link LeaderOnly} calls while the listeners of {@link LeadershipAcquired} run. Skipping them would lose work that is
 * done only once. The wait is limited, because a listener may itself wait for the calling thread. Safe for use by several
 * threads.
 */
final class TermPreparation {
    private static final Logger LOG = LoggerFactory.getLogger(TermPreparation.class);

    private static final ThreadLocal<@Nullable Lease> PREPARING = new ThreadLocal<>();

    private record Pending(Lease term, long begunNs, AtomicBoolean warned) {}

    private volatile @Nullable Pending pending;
    private volatile Duration timeout = Duration.ofSeconds(10);

    /** Sets how long calls wait, counted from the start of the term. */
    void setTimeout(Duration timeout) {
        this.timeout = timeout;
    }

    /** The term whose listeners this thread is calling; null for none. */
    static @Nullable Lease current() {
        return PREPARING.get();
    }

    void run(Lease term, Runnable listeners) {
        pending = new Pending(term, System.nanoTime(), new AtomicBoolean());
        PREPARING.set(term);
        try {
            listeners.run();
        } finally {
            PREPARING.remove();
            pending = null;
        }
    }

    /** Waits for the listeners, and returns whether this thread may work for the term. */
    boolean await() {
        Pending current = pending;
        if (current == null) {
            return true;
        }
        if (PREPARING.get() != null) {
            // The listeners of two leases must not wait for each other.
            return current.term.equals(PREPARING.get());
        }
        ListenerContainer.waitWhile(
                () -> current.equals(pending) && !current.term.isSurrendering(),
                timeout.minusNanos(System.nanoTime() - current.begunNs));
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
