package io.leasehold.spring.internal.leaderonly;

import io.leasehold.Lease;
import io.leasehold.spring.internal.job.ExclusiveCalls;
import io.leasehold.spring.internal.job.RunEnd;
import io.leasehold.spring.internal.job.ScheduledRun;
import io.leasehold.spring.internal.transaction.ThreadTransaction;
import io.leasehold.spring.internal.work.LeaseWork;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;

/** Runs the admitted calls of jobs, one at a time for each job. Thread-safe. */
final class JobCalls {
    private final LeaderOnlyRegistry registry;
    private final JobPermits permits;
    private final Predicate<MethodInvocation> checksAgain;
    private final DeferredRuns deferred = new DeferredRuns();
    private final Map<LeaderOnlyMethod, Boolean> exclusive = new ConcurrentHashMap<>();

    /** @param checksAgain whether a second check follows the call's other advice */
    JobCalls(LeaderOnlyRegistry registry, JobPermits permits, Predicate<MethodInvocation> checksAgain) {
        this.registry = registry;
        this.permits = permits;
        this.checksAgain = checksAgain;
    }

    boolean isExclusive(LeaderOnlyMethod method) {
        return exclusive.computeIfAbsent(method, LeaderOnlyMethod::isExclusive);
    }

    /** See {@link ExclusiveCalls}. */
    @Nullable
    CompletableFuture<Void> endOfCall(Object target, LeaderOnlyMethod method) {
        CompletableFuture<Void> end = permits.endOfCall(target, method);
        return end == null || method.isAsync() ? null : end;
    }

    /** @param nested whether the call is part of the leader's work */
    @Nullable
    Object runAlone(
            Lease term, MethodInvocation invocation, LeaderOnlyMethod annotated, LeaseWork lease, boolean nested)
            throws Throwable {
        ScheduledRun run = ScheduledRun.of(invocation);
        JobPermits.Permit permit = permits.newPermit(term, invocation.getThis(), annotated, nested, new RunEnd(run));
        boolean acquired = false;
        try {
            boolean yields = run != null && !run.waitsForOtherRun();
            if (yields) {
                acquired = permit.tryAcquire(Objects.requireNonNull(run)::yieldTo);
            } else if (run == null && ThreadTransaction.holdsConnection()) {
                acquired = permit.acquireWithConnection(lease.runtime());
                if (!acquired && defer(invocation, annotated, lease)) {
                    return SkippedCalls.resultOf(invocation);
                }
            } else {
                acquired = permit.acquire(lease.runtime());
            }
            if (acquired) {
                return run(term, invocation);
            }
            if (!yields && (nested || !term.isHeld())) {
                throw registry.refusals().refuse(annotated);
            }
            lease.counts().countSkippedCall();
            return SkippedCalls.resultOf(invocation);
        } finally {
            if (acquired) {
                // If the caller has a transaction, the run's rows and its checkpoint haven't committed yet.
                ThreadTransaction.afterWriting(permit::release);
            } else {
                permit.release();
            }
        }
    }

    private boolean defer(MethodInvocation invocation, LeaderOnlyMethod annotated, LeaseWork lease) {
        annotated.requireSkippable();
        return invocation instanceof ProxyMethodInvocation call
                && deferred.request(call, annotated, lease, registry.limitOf(annotated));
    }

    /** Needs no permit. Any call but the scheduler's simply proceeds. */
    @Nullable
    Object run(Lease term, MethodInvocation invocation) throws Throwable {
        ScheduledRun run = ScheduledRun.of(invocation);
        if (run == null) {
            return invocation.proceed();
        }
        return run.isObsolete(term)
                ? SkippedCalls.resultOf(invocation)
                : run.attempt(term, invocation, checksAgain.test(invocation));
    }
}
