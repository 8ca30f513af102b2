package io.leasehold.internal.state;

import io.leasehold.state.StateStoreException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Repeats a call of the store on the thread of a transaction that has ended. */
final class Retry {
    private static final Logger LOG = LoggerFactory.getLogger(FencedState.class);
    private static final long INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private Retry() {}

    /**
     * Ends with the failure if the thread is interrupted.
     *
     * @param warning logged before the first retry
     */
    static boolean run(BooleanSupplier call, Predicate<StateStoreException> mayRetry, String warning) {
        for (boolean warned = false; ; warned = true) {
            try {
                return call.getAsBoolean();
            } catch (StateStoreException e) {
                if (!mayRetry.test(e) || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                if (!warned) {
                    LOG.warn("{}; retrying. {}", warning, e.getMessage());
                }
            }
            LockSupport.parkNanos(INTERVAL_NS);
        }
    }
}
