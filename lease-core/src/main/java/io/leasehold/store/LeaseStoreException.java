package io.leasehold.store;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The lease could not be read, or the outcome of a write is not known. It never means that the lease is free.
 *
 * <p>The message names the file or address, what was found, and what to do where something can be done.
 */
public class LeaseStoreException extends Exception {
    private static final long serialVersionUID = 1L;

    /** How long the server asks to be left alone. */
    private final Duration retryAfter;

    /**
     * A failure that nothing else caused.
     *
     * @param message what was tried, where, and what was found
     */
    public LeaseStoreException(String message) {
        this(message, null, Duration.ZERO);
    }

    /**
     * A failure with a cause.
     *
     * @param message what was tried, where, and what was found
     * @param cause what failed below
     */
    public LeaseStoreException(String message, @Nullable Throwable cause) {
        this(message, cause, Duration.ZERO);
    }

    /**
     * A refusal by a server that is overloaded or about to restart, and says when to try again.
     *
     * @param message what was tried, where, and what was found
     * @param cause what failed below
     * @param retryAfter how long the server asks to be left alone; zero where it names no time
     */
    public LeaseStoreException(String message, @Nullable Throwable cause, Duration retryAfter) {
        super(message, cause);
        this.retryAfter = retryAfter;
    }

    /** {@return the delay that the server has asked for after this failure, or zero} */
    public Duration retryAfter() {
        return retryAfter;
    }
}
