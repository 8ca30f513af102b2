package io.leasehold.spring.internal.job;

import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Implemented by the advice that lets a job run once at a time. Thread-safe. */
public interface ExclusiveCalls {
    /**
     * Returns the end of the running call that a scheduled call would be skipped for. Null if there is none, or if that is only
     * decided later, on another thread.
     *
     * @param target the bean without its proxy
     */
    @Nullable
    CompletableFuture<Void> endOfCall(Object target, Method method);
}
