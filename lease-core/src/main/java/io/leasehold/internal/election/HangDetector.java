package io.leasehold.internal.election;

import io.leasehold.internal.LeaseClock;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects a step that a store has blocked for a ttl. A call to a file system has no timeout, so it may never fail. One thread at
 * a time runs the steps, and any thread may ask about them. No method calls a store.
 */
public final class HangDetector {
    private static final Logger LOG = LoggerFactory.getLogger(HangDetector.class);

    private final String subject;
    private final String description;
    private final long ttlNs;
    private final LongSupplier clock;
    private final Executor workers;
    private volatile @Nullable Step running;

    /**
     * @param subject begins each line in the log
     * @param store names the store, at the start of a sentence
     * @param clock monotonic, in nanoseconds
     */
    public HangDetector(String subject, String store, long ttlNs, LongSupplier clock, Executor workers) {
        this.subject = subject;
        this.description = describe(store, Duration.ofNanos(ttlNs));
        this.ttlNs = ttlNs;
        this.clock = clock;
        this.workers = workers;
    }

    static String describe(String store, Duration ttl) {
        return store + " hasn't answered for " + ttl + ". Check its mount or its server";
    }

    public void begin() {
        running = new Step(clock.getAsLong());
    }

    public void end() {
        Step step = running;
        running = null;
        if (step != null) {
            step.end();
        }
    }

    /** Describes the hang; null if there is none. */
    public @Nullable String failure() {
        Step step = running;
        return step != null && step.untilOverdueNs() <= 0 ? description : null;
    }

    /** Logs a hang once, without blocking. Returns the nanoseconds until it should be called again. */
    public long warnIfDue() {
        Step step = running;
        if (step == null) {
            return Election.NEVER;
        }
        long leftNs = step.untilOverdueNs();
        if (leftNs > 0) {
            return leftNs;
        }
        if (step.reported.compareAndSet(false, true)) {
            try {
                workers.execute(step::warn);
            } catch (RuntimeException | Error e) {
                step.reported.set(false);
                throw e;
            }
        }
        return Election.NEVER;
    }

    private final class Step {
        private final long begunNs;
        private final AtomicBoolean reported = new AtomicBoolean();
        private boolean warned;
        private boolean ended;

        Step(long begunNs) {
            this.begunNs = begunNs;
        }

        long untilOverdueNs() {
            return ttlNs - (clock.getAsLong() - begunNs);
        }

        synchronized void warn() {
            if (!ended) {
                warned = true;
                LOG.warn("{}: this instance can't lead while a call is blocked. {}", subject, description);
            }
        }

        synchronized void end() {
            ended = true;
            if (warned) {
                LOG.info(
                        "{}: the blocked call has returned after {}",
                        subject,
                        LeaseClock.seconds(clock.getAsLong() - begunNs));
            }
        }
    }
}
