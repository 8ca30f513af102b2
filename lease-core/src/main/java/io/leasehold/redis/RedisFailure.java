package io.leasehold.redis;

import io.leasehold.store.UnsuitableStoreException;
import io.lettuce.core.RedisCommandTimeoutException;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** It is not known what the server did. The message says what was found and what to do. */
@SuppressWarnings("deprecation")
final class RedisFailure extends Exception {
    private static final long serialVersionUID = 1L;

    private final String found;
    private final @Nullable RedisRefusal refusal;

    RedisFailure(String found, @Nullable Throwable cause) {
        this(found, null, cause);
    }

    RedisFailure(String found, @Nullable RedisRefusal refusal, @Nullable Throwable cause) {
        super(refusal == null ? found : found + ". " + refusal.advice(), cause);
        this.found = found;
        this.refusal = refusal;
    }

    /** Says what was found where an answer did not come, or was an error. */
    static RedisFailure describe(Throwable failure, Duration timeout) {
        Throwable cause =
                failure instanceof ExecutionException && failure.getCause() != null ? failure.getCause() : failure;
        // Lettuce has the same limit, and may be the first to notice.
        if (cause instanceof TimeoutException || cause instanceof RedisCommandTimeoutException) {
            return new RedisFailure("no answer came within " + timeout, cause);
        }
        StringBuilder found = new StringBuilder();
        for (Throwable at = cause; at != null; at = at.getCause()) {
            String message = String.valueOf(at.getMessage());
            if (found.indexOf(message) < 0) {
                found.append(found.isEmpty() ? "" : ": ").append(message);
            }
        }
        String text = found.toString();
        return new RedisFailure(text, RedisRefusal.in(text).orElse(null), cause);
    }

    /** Tells failures apart that only a person can mend. */
    void requireSuitable(String what) {
        if (refusal != null && refusal.needsAPerson()) {
            throw new UnsuitableStoreException(what + " cannot be used: " + found + ".", refusal.advice(), this);
        }
    }
}
