package io.leasehold.spring.internal.job;

import io.leasehold.Lease;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.transaction.CutOff;
import io.leasehold.spring.internal.transaction.EarlyRollback;
import io.leasehold.spring.internal.transaction.ThreadTransaction;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.ProxyMethodInvocation;

/**
 * One scheduled time of a job. It is an attribute of the method's invocation, so it passes through {@code @Async} and
 * {@code @Retryable}. Its attempts may come from several threads, and never overlap.
 */
public final class ScheduledRun {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);
    private static final String ATTRIBUTE = ScheduledRun.class.getName();
    private static final String CANCELLED = ATTRIBUTE + ".cancelled";
    private static final ThreadLocal<@Nullable Instant> TIME = new ThreadLocal<>();

    private final JobHistory history;
    private final Instant time;
    private final BiPredicate<ScheduledRun, Lease> mayRunIn;

    /** Whether the task of the called bean is cancelled, as it is when the bean is destroyed or its context closes. */
    private volatile BooleanSupplier cancelled = () -> false;

    /** The same for the latest attempt, which {@code @Retryable} can make on the bean of an earlier call. */
    private volatile BooleanSupplier attemptCancelled = () -> false;

    private volatile @Nullable Lease begunIn;

    /** The record in the transaction of the latest attempt. */
    private volatile @Nullable JobRecord joined;

    /** Whether the method has returned in that transaction. */
    private volatile boolean returned;

    private volatile boolean succeeded;
    private volatile boolean failedByStore;

    private final AtomicBoolean attempting = new AtomicBoolean();
    private volatile @Nullable Runnable onIncomplete;
    private volatile Consumer<CompletableFuture<Void>> onOverlap = otherRun -> {};
    private volatile Consumer<CompletableFuture<Void>> onPause = end -> {};
    private volatile @Nullable JobControl control;
    private volatile JobRecord.@Nullable Request requested;
    private volatile boolean waits;

    /** Of the latest attempt. Null unless the job retries. */
    private volatile @Nullable StoreFailures storeFailures;

    /** Whether the latest attempt has left the run incomplete, and no retry was claimed since. */
    private final AtomicBoolean retryable = new AtomicBoolean();

    /** @param mayRunIn asked before each attempt */
    ScheduledRun(JobHistory history, Instant time, BiPredicate<ScheduledRun, Lease> mayRunIn) {
        this.history = history;
        this.time = time;
        this.mayRunIn = mayRunIn;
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

    Instant time() {
        return time;
    }

    /** The listener is called after an attempt if the record shows that the run hasn't completed. */
    void onIncomplete(Runnable listener) {
        onIncomplete = listener;
    }

    /**
     * Whether the latest attempt has failed because of the store, or on a bean that is destroyed by now. A bean's
     * {@code @PreDestroy} can break the attempt before Spring cancels the task. True only once for each attempt.
     */
    boolean claimRetry() {
        return (failedByStore || (hasLostItsBean() && !history.hasCompleted(time))) && retryable.getAndSet(false);
    }

    void controlBy(JobControl own) {
        control = own;
        cancelled = own.timer().future()::isCancelled;
    }

    void markRequested(JobRecord.Request request) {
        requested = request;
    }

    /** Null unless an operator has asked for this run. */
    JobRecord.@Nullable Request requested() {
        return requested;
    }

    /** Whether an operator has asked to repeat a failed run that had committed. */
    boolean repeats() {
        JobRecord.Request request = requested;
        return request != null && request.repeats();
    }

    boolean hasLostItsBean() {
        return attemptCancelled.getAsBoolean();
    }

    boolean hasBegun() {
        return begunIn != null;
    }

    void onPause(Consumer<CompletableFuture<Void>> listener) {
        onPause = listener;
    }

    /** Called instead of an attempt if the job is paused. */
    void yieldToPause(CompletableFuture<Void> end) {
        onPause.accept(end);
    }

    /** Sets what {@link #yieldTo} does. */
    void onOverlap(Consumer<CompletableFuture<Void>> listener) {
        onOverlap = listener;
    }

    /** Makes even the first attempt wait if the method is already running. */
    void waitForOtherRun() {
        waits = true;
    }

    /** Whether to wait if the method is already running. Skipping a retry would drop it, unless the job catches up. */
    public boolean waitsForOtherRun() {
        return waits || (begunIn != null && onIncomplete == null);
    }

    /** Called instead of an attempt if the method is already running. */
    public void yieldTo(CompletableFuture<Void> otherRun) {
        if (!attempting.get()) {
            onOverlap.accept(otherRun);
        }
    }

    void attachTo(ProxyMethodInvocation invocation) {
        invocation.setUserAttribute(ATTRIBUTE, this);
        invocation.setUserAttribute(CANCELLED, cancelled);
    }

    /** Whether the call has to be skipped. The retry of a failed attempt isn't, even if that attempt has committed. */
    public boolean isObsolete(Lease term) {
        return !mayRunIn.test(this, term)
                || hasSucceeded(term)
                || (!term.equals(begunIn) && !repeats() && history.isDone(term, time));
    }

    /** Whether an earlier attempt has succeeded. It may still have thrown an exception during or after its commit. */
    public boolean hasSucceeded(Lease term) {
        succeeded |= returned && history.hasCommitted(term, joined);
        if (succeeded) {
            LOG.warn(
                    "{}: the run of the job {} for {} has completed despite an exception, and isn't retried",
                    term,
                    history.name(),
                    time);
        }
        return succeeded;
    }

    /**
     * Runs one admitted attempt, outside the job's transaction. The job's retry can coincide with one of {@code @Retryable}.
     *
     * @param seesMethod whether the invocation leads to {@link #invokeMethod}
     */
    public @Nullable Object attempt(Lease term, MethodInvocation invocation, boolean seesMethod) throws Throwable {
        if (!attempting.compareAndSet(false, true)) {
            return null;
        }
        Runnable listener = onIncomplete;
        JobControl own = control;
        try {
            storeFailures = listener == null ? null : new StoreFailures(term, seesMethod);
            return succeeded || (own != null && !own.enter(this)) ? null : proceed(term, invocation);
        } finally {
            if (own != null) {
                own.leave(this);
            }
            attempting.set(false);
            if (listener != null && retryable.get()) {
                listener.run();
            }
        }
    }

    private @Nullable Object proceed(Lease term, MethodInvocation invocation) throws Throwable {
        begunIn = term;
        joined = null;
        returned = false;
        retryable.set(false);
        attemptCancelled = invocation instanceof ProxyMethodInvocation call
                        && call.getUserAttribute(CANCELLED) instanceof BooleanSupplier own
                ? own
                : cancelled;
        history.begin(time);
        TIME.set(time);
        boolean threw = true;
        Throwable thrown = null;
        try {
            Object result = invocation.proceed();
            threw = !returned && wasInterrupted(term);
            return result;
        } catch (Throwable failure) {
            thrown = failure;
            throw failure;
        } finally {
            TIME.remove();
            // An exception of the commit doesn't count here, because the record shows whether it has committed.
            boolean methodFailed = joined == null ? threw : !returned;
            succeeded = history.end(term, new JobRecord.Run(time, requested, thrown), methodFailed, joined)
                    && history.isStored();
            StoreFailures failures = storeFailures;
            failedByStore = thrown != null && failures != null && failures.include(thrown, history.isUnwritten());
            // If the outcome of a transaction is unknown, the term ends, and the next one reads the record.
            retryable.set(!term.isSurrendering() && !history.hasCompleted(time));
        }
    }

    /** Whether the job has stopped early because of a shutdown, and has restored the interrupt flag instead of throwing. */
    private boolean wasInterrupted(Lease term) {
        return Thread.currentThread().isInterrupted() && isCutOff(term);
    }

    private boolean isCutOff(Lease term) {
        return term.isSurrendering() || hasLostItsBean();
    }

    /** The run would be recorded before its work is done. */
    public void warnOfOtherThread() {
        history.warnOnce(
                "it is recorded before its work is done, because advice inside @LeaderOnly moves it to another thread."
                        + " Leave the order of @EnableAsync at its default");
    }

    void warnOfLostCall() {
        history.warnOnce(
                "its runs aren't recorded, because a second proxy around its bean skips the call or moves it to"
                        + " another thread. Add that advice to the bean's own proxy");
    }

    /** Runs the method itself, inside all other advice, and adds the record to its transaction. */
    public @Nullable Object invokeMethod(Lease term, MethodInvocation invocation) throws Throwable {
        StoreFailures failures = storeFailures;
        if (failures != null) {
            failures.methodBegins();
        }
        if (!ThreadTransaction.isWriting()) {
            return invocation.proceed();
        }
        joined = null;
        returned = false;
        EarlyRollback.detectInMethod();
        Object result;
        try {
            result = invocation.proceed();
        } catch (Throwable failure) {
            try {
                endFailedTransaction(term, failure);
            } catch (RuntimeException e) {
                failure.addSuppressed(e);
            }
            throw failure;
        }
        if (wasInterrupted(term)) {
            CutOff.rollBack(term);
        } else {
            joinTransaction(term, null);
            returned = true;
        }
        return result;
    }

    /** By default, a checked exception doesn't roll the transaction back. */
    private void endFailedTransaction(Lease term, Throwable failure) {
        if (isCutOff(term)) {
            CutOff.rollBack(term);
        } else {
            joinTransaction(term, failure);
        }
    }

    private void joinTransaction(Lease term, @Nullable Throwable thrown) {
        joined = history.joinTransaction(term, new JobRecord.Run(time, requested, thrown));
        StoreFailures failures = storeFailures;
        if (failures != null) {
            failures.watchTransaction();
        }
    }
}
