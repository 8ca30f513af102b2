package io.leasehold.spring.internal.leaderonly;

import io.leasehold.Lease;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.ExclusiveCalls;
import io.leasehold.spring.internal.job.ScheduledRun;
import io.leasehold.spring.internal.transaction.CutOff;
import io.leasehold.spring.internal.transaction.ThreadTransaction;
import io.leasehold.spring.internal.work.Admission.Caller;
import io.leasehold.spring.internal.work.LeaderContext;
import io.leasehold.spring.internal.work.LeaseWork;
import io.leasehold.spring.internal.work.LongRuns;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.AopUtils;

/** Admits, skips or refuses the calls of {@link LeaderOnly} methods. Thread-safe. */
final class LeaseChecks implements MethodInterceptor, ExclusiveCalls {
    /** An attribute of an invocation, which passes through {@code @Async}. */
    private record Queued(Caller caller, Runnable dequeue) {}

    private static final String QUEUED = Queued.class.getName();

    private final LeaderOnlyRegistry registry;
    private final LeaseResolver leases;
    private final JobCalls jobs;
    private final Refusals refusals;
    private final SkippedCalls skipped;
    private final ChannelMessages channelMessages = new ChannelMessages();

    LeaseChecks(LeaderOnlyRegistry registry, LeaseResolver leases, JobCalls jobs) {
        this.registry = registry;
        this.leases = leases;
        this.jobs = jobs;
        this.refusals = registry.refusals();
        this.skipped = new SkippedCalls(registry);
    }

    /** Runs before {@code @Async}. The calling work, request or message may be answered before the call begins. */
    @Nullable
    Object queue(MethodInvocation invocation) throws Throwable {
        LeaderOnlyMethod annotated = methodOf(invocation);
        if (!(invocation instanceof ProxyMethodInvocation call)
                || !(LeaderContext.current().isAtWork() || skipped.mustThrow(invocation, annotated))) {
            return invocation.proceed();
        }
        LeaseWork lease = leases.resolve(annotated);
        if (skipped.yieldsToPause(invocation, annotated, lease)) {
            return SkippedCalls.resultOf(invocation);
        }
        boolean isRefused = !LeaderContext.current().isAtWork()
                && registry.limitOf(annotated).isLongRunning()
                && lease.admission().refusesLongRun(Caller.UNKNOWN, annotated.shortName());
        Runnable dequeue = isRefused ? null : lease.admission().queueCall();
        if (dequeue == null) {
            throw refusals.refuse(annotated);
        }
        call.setUserAttribute(QUEUED, new Queued(lease.admission().queuedCaller(), dequeue));
        try {
            return call.proceed();
        } catch (Throwable rejected) {
            dequeue.run();
            throw rejected;
        }
    }

    /** The first check. */
    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        LeaderOnlyMethod annotated = methodOf(invocation);
        LeaseWork lease = leases.resolve(annotated);
        Queued queued =
                invocation instanceof ProxyMethodInvocation call ? (Queued) call.getUserAttribute(QUEUED) : null;
        Caller caller = queued == null ? callerOf(invocation, annotated, lease) : queued.caller;
        // A call of other work is never skipped, or that work would be acknowledged without it.
        boolean nested = caller == Caller.WORK
                || queued != null
                || LeaderContext.current().isAtWork();
        LongRuns longRuns = lease.admission().longRuns();
        LongRuns.Run run = null;
        if (registry.limitOf(annotated).isLongRunning()) {
            run = longRuns.begin(
                    annotated.shortName(),
                    () -> nested || !lease.admission().refusesLongRun(caller, annotated.shortName()));
            if (run == null) {
                return decline(invocation, annotated, lease, nested);
            }
        }
        try {
            return begin(caller, queued, annotated, lease)
                    ? proceed(invocation, annotated, lease, queued != null, nested)
                    : decline(invocation, annotated, lease, nested);
        } finally {
            if (run != null) {
                longRuns.end(run);
            }
        }
    }

    private @Nullable Object decline(
            MethodInvocation invocation, LeaderOnlyMethod annotated, LeaseWork lease, boolean nested) {
        if (nested || skipped.mustThrow(invocation, annotated)) {
            throw refusals.refuse(annotated);
        }
        skipped.onStandby(invocation, annotated, lease);
        return SkippedCalls.resultOf(invocation);
    }

    /** Runs an admitted call, and ends it. */
    private @Nullable Object proceed(
            MethodInvocation invocation, LeaderOnlyMethod annotated, LeaseWork lease, boolean wasQueued, boolean nested)
            throws Throwable {
        try {
            if (!wasQueued && skipped.yieldsToPause(invocation, annotated, lease)) {
                return SkippedCalls.resultOf(invocation);
            }
            Lease term = Objects.requireNonNull(LeaderContext.current().admittedTerm());
            if (ThreadTransaction.isWriting()) {
                CutOff.noteCallersTransaction(invocation);
            }
            if (jobs.isExclusive(annotated)) {
                return jobs.runAlone(term, invocation, annotated, lease, nested);
            }
            return channelMessages.arriveAt(annotated)
                    ? channelMessages.handle(invocation, annotated, lease)
                    : jobs.run(term, invocation);
        } finally {
            lease.admission().endCall();
        }
    }

    private boolean begin(Caller caller, @Nullable Queued queued, LeaderOnlyMethod annotated, LeaseWork lease) {
        try {
            return lease.admission().beginCall(caller, annotated, registry.limitOf(annotated));
        } finally {
            if (queued != null) {
                queued.dequeue.run();
            }
        }
    }

    private Caller callerOf(MethodInvocation invocation, LeaderOnlyMethod annotated, LeaseWork lease) {
        if (LeaderContext.current().worksFor(lease.name()) || registry.handlesMessages(annotated)) {
            return Caller.WORK;
        }
        return ScheduledRun.of(invocation) == null ? Caller.UNKNOWN : Caller.SCHEDULER;
    }

    /** Throws instead of skipping: the advice around it would commit or cache the result of a skipped call. */
    @Nullable
    Object checkAgain(MethodInvocation invocation) throws Throwable {
        Lease term = LeaderContext.current().admittedTerm();
        ScheduledRun run = ScheduledRun.of(invocation);
        if (term != null && term.isHeld()) {
            if (run == null) {
                return invokeMethod(term, invocation);
            }
            return run.latest().hasSucceeded(term)
                    ? SkippedCalls.resultOf(invocation)
                    : run.latest().invokeMethod(term, invocation);
        }
        LeaderOnlyMethod annotated = methodOf(invocation);
        if (term == null && annotated.isListener()) {
            // A listener may be called directly: only its container follows the lease.
            return invocation.proceed();
        }
        // Without a term, an advice has moved the call to another thread.
        LeaseWork lease = leases.resolve(annotated);
        if (term != null || !lease.admission().beginCall(Caller.WORK, annotated, registry.limitOf(annotated))) {
            throw refusals.refuse(annotated);
        }
        if (run != null) {
            run.warnOfOtherThread();
        }
        try {
            return invocation.proceed();
        } finally {
            lease.admission().endCall();
        }
    }

    /** The next leader repeats work that fails while its term is ending, so no part of it may commit. */
    private static @Nullable Object invokeMethod(Lease term, MethodInvocation invocation) throws Throwable {
        try {
            return invocation.proceed();
        } catch (Throwable failure) {
            if (term.isSurrendering() && ThreadTransaction.isWriting()) {
                CutOff.rollBackUnlessJoined(term, invocation);
            }
            throw failure;
        }
    }

    @Override
    public @Nullable CompletableFuture<Void> endOfCall(Object target, Method method) {
        return jobs.endOfCall(target, LeaderOnlyMethod.called(AopUtils.getTargetClass(target), method));
    }

    private static LeaderOnlyMethod methodOf(MethodInvocation invocation) {
        Object target = invocation.getThis();
        Class<?> type = target == null ? invocation.getMethod().getDeclaringClass() : AopUtils.getTargetClass(target);
        return LeaderOnlyMethod.called(type, invocation.getMethod());
    }
}
