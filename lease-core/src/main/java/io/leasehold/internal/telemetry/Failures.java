package io.leasehold.internal.telemetry;

import io.leasehold.internal.NetworkErrors;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseStoreException;
import org.slf4j.Logger;

/** Describes and logs failures. */
public final class Failures {
    private Failures() {}

    /** The message of a store's exception, or the class and message of any other. Includes a wrapped network error. */
    public static String describe(Throwable failure) {
        boolean fromStore = failure instanceof StateStoreException || failure instanceof LeaseStoreException;
        return NetworkErrors.addTo(fromStore ? String.valueOf(failure.getMessage()) : failure.toString(), failure);
    }

    /** A store in another language can throw a checked exception that it doesn't declare. */
    public static RuntimeException unchecked(Exception failure) {
        return failure instanceof RuntimeException same ? same : new StateStoreException(describe(failure), failure);
    }

    /** Logs an error and never throws, even if the heap is full. */
    public static void log(Logger log, String message, Throwable failure) {
        try {
            log.error(message, failure);
        } catch (Throwable unlogged) {
            // The caller retries, and a later failure is logged when memory is available.
        }
    }
}
