package io.leasehold.spring.autoconfigure.internal;

import io.leasehold.internal.BoundedCall;
import io.leasehold.internal.FailureLogThrottle;
import io.leasehold.internal.telemetry.Failures;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStoreException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the stores of one server. A misconfigured store fails the start. An inconclusive check, such as one that times
 * out, is retried in the background. If a retry finds a misconfiguration, it logs an error. Other failures are logged
 * once for each cause. Thread-safe.
 */
public final class StartupChecks {
    /** Throws a {@link LeaseConfigurationException} to fail the start. */
    public interface Check {
        void run() throws LeaseStoreException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(StartupChecks.class);
    private static final String NOT_YET = "The lease store can't be used yet; retrying. {}";

    private final Duration timeout;
    private final Executor retries;
    private final FailureLogThrottle failures = new FailureLogThrottle();
    private volatile boolean closed;
    private volatile boolean paused;

    /**
     * @param timeout how long {@link #run} may delay the start
     * @param retries runs each task after a delay
     */
    StartupChecks(Duration timeout, Executor retries) {
        this.timeout = timeout;
        this.retries = retries;
    }

    void run(List<Check> checks) {
        Set<Check> passed = ConcurrentHashMap.newKeySet();
        try {
            BoundedCall.run(() -> runAll(checks, passed), timeout, call -> call.cancel(true));
        } catch (ExecutionException e) {
            if (e.getCause() instanceof LeaseConfigurationException misconfigured) {
                throw misconfigured;
            }
            logNoResult(Objects.requireNonNullElse(e.getCause(), e));
        } catch (TimeoutException e) {
            LOG.warn(NOT_YET, "Its check had no result within " + timeout.toMillis() + " ms");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        scheduleRetry(checks.stream().filter(check -> !passed.contains(check)).toList());
    }

    private static boolean runAll(List<Check> checks, Set<Check> passed) throws LeaseStoreException {
        for (Check check : checks) {
            check.run();
            passed.add(check);
        }
        return true;
    }

    private void scheduleRetry(List<Check> pending) {
        if (!pending.isEmpty()) {
            retries.execute(() -> scheduleRetry(pending.stream()
                    .filter(check -> !closed && (paused || !retry(check)))
                    .toList()));
        }
    }

    /** Returns whether the check was conclusive. */
    private boolean retry(Check check) {
        try {
            check.run();
        } catch (LeaseConfigurationException e) {
            LOG.error(
                    "The lease store failed its delayed startup check, so its guarantees may not hold. {}",
                    e.getMessage());
        } catch (LeaseStoreException | RuntimeException e) {
            logNoResult(e);
            return false;
        }
        return true;
    }

    private void logNoResult(Throwable cause) {
        String description = Failures.describe(cause);
        if (!closed && failures.shouldLog(description)) {
            LOG.warn(NOT_YET, description, cause);
        } else {
            LOG.debug(NOT_YET, description, cause);
        }
    }

    /** Postpones the retries while the context is stopped, so that they open no connection. */
    void setPaused(boolean paused) {
        this.paused = paused;
    }

    /** Ends the retries. */
    void close() {
        closed = true;
    }
}
