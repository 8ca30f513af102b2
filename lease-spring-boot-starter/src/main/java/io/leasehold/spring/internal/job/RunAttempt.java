package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.transaction.CutOff;
import io.leasehold.spring.internal.transaction.ThreadTransaction;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt at a {@link ScheduledRun}: it calls the method with its inner advice, adds the record to its transaction, and
 * judges a failure. One thread runs it, and others may ask for its outcome.
 */
public final class RunAttempt {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);
    private static final ThreadLocal<@Nullable RunAttempt> CURRENT = new ThreadLocal<>();

    private final JobRecorder recorder;
    private final ScheduledRun run;

    /** The evidence for a retry, or null unless {@link RunPolicy#retriesStoreFailures()}. */
    private final @Nullable StoreFailures storeFailures;

    /** Whether the attempt has left the run incomplete, and no retry was claimed since. */
    private final AtomicBoolean retryable = new AtomicBoolean();

    /** The record in the attempt's transaction. */
    private volatile @Nullable JobRecord joined;

    /** Whether the method has returned in that transaction. */
    private volatile boolean returned;

    /** What the method's latest call or the begin of its transaction has thrown. Other advice may swallow it. */
    private volatile @Nullable Throwable methodFailure;

    private volatile boolean awaitsMethod;

    /** The transactions that have begun in the attempt, and haven't ended. Only the attempt's thread uses them. */
    private final List<Object> open = new ArrayList<>();

    /** Those that were open when the method's latest call began. */
    private List<Object> aroundMethod = List.of();

    private boolean rolledBack;

    private volatile boolean succeeded;
    private volatile boolean failedByStore;

    /** Whether an executor has rejected the call that was to follow this attempt. */
    private volatile boolean rejected;

    RunAttempt(JobRecorder recorder, ScheduledRun run, @Nullable StoreFailures storeFailures) {
        this.recorder = recorder;
        this.run = run;
        this.storeFailures = storeFailures;
    }

    public static @Nullable Instant currentTime() {
        RunAttempt current = CURRENT.get();
        return current == null ? null : current.run.time();
    }

    /** To be called when a transaction of this thread that may write has begun, or has failed to. */
    public static void noteBegin(Object transaction, @Nullable Throwable failure) {
        RunAttempt current = CURRENT.get();
        if (current != null && failure == null) {
            current.open.add(transaction);
        } else if (current != null && current.awaitsMethod) {
            current.methodFailure = failure;
        }
    }

    /** To be called when a transaction of this thread has ended. One without the record, such as a broker's, decides too. */
    public static void noteEnd(Object transaction, boolean committed) {
        RunAttempt current = CURRENT.get();
        if (current != null && current.open.remove(transaction) && current.aroundMethod.contains(transaction)) {
            current.rolledBack |= !committed;
        }
    }

    /** Notes the start, calls the remaining advice, such as {@code @Transactional}, and records the outcome. */
    @Nullable
    Object call(Lease term, MethodInvocation invocation, boolean seesMethod) throws Throwable {
        recorder.begin(term, run.time());
        CURRENT.set(this);
        awaitsMethod = seesMethod;
        boolean threw = true;
        Throwable thrown = null;
        try {
            Object result = invocation.proceed();
            thrown = methodFailure;
            threw = thrown != null || rolledBack || (!returned && wasInterrupted(term));
            return result;
        } catch (Throwable failure) {
            thrown = failure;
            throw failure;
        } finally {
            CURRENT.remove();
            // An exception of the commit doesn't count here, because the record shows whether the run committed.
            boolean methodFailed = joined == null ? threw : !returned;
            succeeded = recorder.end(term, outcome(thrown), methodFailed, joined) && recorder.isStored();
            failedByStore = thrown != null
                    && storeFailures != null
                    && storeFailures.include(thrown, recorder.writer().isUnwritten());
            // If the outcome of a transaction is unknown, the term ends, and the next one reads the record.
            retryable.set(!term.isSurrendering() && !recorder.hasCompleted(run.time()));
        }
    }

    /** Runs the method itself, inside all other advice, and adds the record to its transaction. */
    public @Nullable Object invokeMethod(Lease term, MethodInvocation invocation) throws Throwable {
        awaitsMethod = false;
        aroundMethod = List.copyOf(open);
        rolledBack = false;
        methodFailure = null;
        try {
            return invokeAndJoin(term, invocation);
        } catch (Throwable failure) {
            methodFailure = failure;
            throw failure;
        }
    }

    private @Nullable Object invokeAndJoin(Lease term, MethodInvocation invocation) throws Throwable {
        if (storeFailures != null) {
            storeFailures.methodBegins();
        }
        if (!ThreadTransaction.isWriting()) {
            return invocation.proceed();
        }
        joined = null;
        returned = false;
        Object result;
        try {
            result = invocation.proceed();
        } catch (Throwable failure) {
            try {
                // By default, a checked exception doesn't roll the transaction back.
                endTransaction(term, isCutOff(term), failure);
            } catch (RuntimeException e) {
                failure.addSuppressed(e);
            }
            throw failure;
        }
        boolean interrupted = wasInterrupted(term);
        endTransaction(term, interrupted, null);
        returned = !interrupted;
        return result;
    }

    private void endTransaction(Lease term, boolean cutOff, @Nullable Throwable thrown) {
        if (cutOff) {
            CutOff.rollBack(term);
            return;
        }
        joined = recorder.joinTransaction(term, outcome(thrown));
        if (storeFailures != null) {
            storeFailures.watchTransaction(thrown == null);
        }
    }

    private JobRecord.Run outcome(@Nullable Throwable thrown) {
        return new JobRecord.Run(run.time(), run.requested(), run.delaysNextTime(), thrown);
    }

    /** Whether the job has stopped early because of a shutdown, and has restored the interrupt flag instead of throwing. */
    private boolean wasInterrupted(Lease term) {
        return Thread.currentThread().isInterrupted() && isCutOff(term);
    }

    private boolean isCutOff(Lease term) {
        return term.isSurrendering() || run.isCancelled();
    }

    /** To be called before a retry. An attempt can succeed although it throws an exception during or after its commit. */
    public boolean hasSucceeded(Lease term) {
        succeeded |= returned && recorder.hasCommitted(term, joined);
        if (succeeded) {
            LOG.warn(
                    "{}: the run of the job {} for {} has completed despite an exception, and isn't retried",
                    term,
                    recorder.name(),
                    run.time());
        }
        return succeeded;
    }

    boolean isKnownToHaveSucceeded() {
        return succeeded;
    }

    /** Runs Spring's task for the next attempt. If its executor rejects it, that attempt never begins, so this one notes it. */
    void followWith(Runnable task) {
        rejected = false;
        try {
            task.run();
        } catch (RejectedExecutionException e) {
            rejected = true;
            retryable.set(true);
            throw e;
        }
    }

    boolean isRejected() {
        return rejected;
    }

    boolean isRetryable() {
        return retryable.get();
    }

    /** Whether the attempt has failed because of the store, or its successor was rejected. True only once. */
    boolean claimRetry() {
        return (failedByStore || (rejected && !recorder.hasCompleted(run.time()))) && retryable.getAndSet(false);
    }

    String reasonForRetry() {
        return rejected ? "was rejected by its executor" : "failed because of its database or the store";
    }
}
