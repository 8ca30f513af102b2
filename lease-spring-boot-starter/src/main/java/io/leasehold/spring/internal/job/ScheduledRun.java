package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.spring.internal.ThreadTransaction;
import java.time.Instant;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;

/**
 * One call of a job by the scheduler. It is an attribute of the method's invocation, so it passes through {@code @Async} and
 * {@code @Retryable}. Used by one thread at a time.
 */
public final class ScheduledRun {
    private static final String ATTRIBUTE = ScheduledRun.class.getName();
    private static final ThreadLocal<@Nullable Instant> TIME = new ThreadLocal<>();

    private final JobHistory history;
    private final Instant time;
    private final @Nullable Lease scheduledIn;
    private volatile @Nullable Lease begunIn;
    private volatile @Nullable JobRecord joined;

    /** @param scheduledIn the only term that may run it; null for any */
    ScheduledRun(JobHistory history, Instant time, @Nullable Lease scheduledIn) {
        this.history = history;
        this.time = time;
        this.scheduledIn = scheduledIn;
    }

    /** Null if the application itself has called the method. */
    public static @Nullable ScheduledRun of(MethodInvocation invocation) {
        return invocation instanceof ProxyMethodInvocation call
                ? (ScheduledRun) call.getUserAttribute(ATTRIBUTE)
                : null;
    }

    public static @Nullable Instant currentTime() {
        return TIME.get();
    }

    void attachTo(MethodInvocation invocation) {
        ((ProxyMethodInvocation) invocation).setUserAttribute(ATTRIBUTE, this);
    }

    /** Whether the call has to be skipped. A retry within the term isn't, even if the attempt before it has committed. */
    public boolean isObsolete(Lease term) {
        return (scheduledIn != null && !scheduledIn.equals(term))
                || (!term.equals(begunIn) && history.isDone(term, time));
    }

    /** Runs one admitted attempt, outside the job's transaction. */
    public @Nullable Object attempt(Lease term, MethodInvocation invocation) throws Throwable {
        begunIn = term;
        joined = null;
        history.begin(time);
        TIME.set(time);
        boolean threw = true;
        try {
            Object result = invocation.proceed();
            threw = false;
            return result;
        } finally {
            TIME.remove();
            history.end(term, time, threw, joined);
        }
    }

    /** Runs the method itself, inside all other advice, and adds the record to its transaction. */
    public @Nullable Object invokeMethod(Lease term, MethodInvocation invocation) throws Throwable {
        if (!ThreadTransaction.isWriting()) {
            return invocation.proceed();
        }
        Object result;
        try {
            result = invocation.proceed();
        } catch (Throwable failure) {
            // By default, a checked exception doesn't roll the transaction back.
            try {
                joined = history.joinTransaction(term, time, true);
            } catch (RuntimeException e) {
                failure.addSuppressed(e);
            }
            throw failure;
        }
        joined = history.joinTransaction(term, time, false);
        return result;
    }
}
