package io.leasehold.spring.internal.work;

import io.leasehold.Lease;
import io.leasehold.internal.InFlight;
import io.leasehold.internal.RunningCalls;
import io.leasehold.internal.term.Terms;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.StopTimeouts;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a message or a {@code @LeaderOnly} call may begin under one lease, and counts the calls. Thread-safe.
 *
 * <p>Work that gets acknowledged never contains a skipped call. Work can pass a call to any thread, so a draining term admits
 * every call that running work may have made. After the term, such a call makes that work {@linkplain LeaderContext#requireComplete() incomplete}.
 * A container without a guard counts as running work until it has stopped, unless the term is about to expire.
 */
public final class Admission {

    /** Where a call comes from. */
    public enum Caller {
        /** The scheduler, which begins new work. */
        SCHEDULER,
        /** A thread that doesn't work for this lease itself. */
        UNKNOWN,
        /** This lease's work, or its container. */
        WORK,
        /** An executor. The call was queued by this lease's work. */
        WORK_QUEUE,
        /** An executor. The call was {@linkplain Admission#queueCall() queued} by a late call, another lease or a partition. */
        QUEUE
    }

    private static final Logger LOG = LoggerFactory.getLogger(LeaderOnly.class);

    private final String leaseName;
    private final BooleanSupplier handlesMessages;
    private final Supplier<List<String>> unguarded;
    private final InFlight calls = new InFlight();

    /** The calls that aren't {@linkplain LeaderContext#isLate() late}. */
    private final AtomicInteger timelyCalls = new AtomicInteger();

    /** The calls that aren't part of a message or of another call. */
    private final IdleMoments outermostCalls = new IdleMoments();

    private final LongRuns longRuns = new LongRuns();
    private final RunningCalls runningCalls;
    private final LeaseRuntime runtime;
    private final TermPreparation preparation;
    private final Pauses pauses;
    private final List<Consumer<Lease>> onWork = new CopyOnWriteArrayList<>();

    /** The work of the latest term. No term begins while work of an earlier one is running. */
    private volatile @Nullable TermWork work;

    /**
     * @param handlesMessages whether a container of the lease is handling a message
     * @param unguarded the containers that haven't stopped yet, and whose messages aren't counted; doesn't block
     */
    public Admission(
            String leaseName,
            BooleanSupplier handlesMessages,
            Supplier<List<String>> unguarded,
            TermPreparation preparation,
            LeaseRuntime runtime) {
        this.leaseName = leaseName;
        this.handlesMessages = handlesMessages;
        this.unguarded = unguarded;
        this.runtime = runtime;
        this.runningCalls = new RunningCalls(leaseName, runtime::nowNs);
        this.preparation = preparation;
        this.pauses = new Pauses(runtime);
    }

    public Pauses pauses() {
        return pauses;
    }

    public LongRuns longRuns() {
        return longRuns;
    }

    /** The admitted messages and calls, with their ages. */
    public RunningCalls runningCalls() {
        return runningCalls;
    }

    /** Adds a listener that gets the term before each message and each call, on the thread of that work. */
    public void onWork(Consumer<Lease> listener) {
        onWork.add(listener);
    }

    public void open(Lease begun) {
        pauses.beginTerm(begun);
        work = new TermWork(begun);
    }

    public void close() {
        TermWork latest = work;
        if (latest != null) {
            latest.close();
        }
    }

    public boolean isOpen() {
        return openWork() != null;
    }

    private @Nullable TermWork openWork() {
        TermWork latest = work;
        return latest != null && latest.isOpen() ? latest : null;
    }

    /** See {@link TermPreparation#end()}. */
    public @Nullable CompletableFuture<Void> endOfPreparation() {
        return preparation.end();
    }

    /** Whether the latest term drains or has ended. */
    public boolean isEnding() {
        TermWork latest = work;
        return latest != null && latest.term().isSurrendering();
    }

    /** Like {@link #isEnding()}, but also true while a hand-over waits for long jobs. */
    public boolean isHandingOver() {
        TermWork latest = work;
        return latest != null && Terms.of(latest.term()).isHandingOver();
    }

    /**
     * Whether a hand-over keeps a long job from beginning. Work can pass a call to any thread, so an unknown caller is
     * refused only if nothing but that job is running.
     *
     * @param caller not the leader's work
     */
    public boolean refusesLongRun(Caller caller, String method) {
        return isHandingOver()
                && (caller == Caller.SCHEDULER || !(isEnding() || isWorkRunningBeside(longRuns.countOf(method))));
    }

    /**
     * Begins a call. If it returns true, {@link #endCall()} must follow on the same thread.
     *
     * @param subject names the call if it hangs
     */
    public boolean beginCall(Caller caller, Object subject, CallLimit limit) {
        // The call is counted before the check, so that a step-down that begins after the check waits for it.
        countCall();
        boolean begun = false;
        try {
            TermWork current = openWork();
            begun = current != null && preparation.await() && begin(current, caller, subject, limit);
        } finally {
            if (!begun) {
                uncountCall();
            }
        }
        TermWork latest = work;
        if (!begun && latest != null && caller != Caller.SCHEDULER && isWorkRunning()) {
            latest.markIncomplete();
        }
        return begun;
    }

    private boolean begin(TermWork current, Caller caller, Object subject, CallLimit limit) {
        boolean late = false;
        if (current.term().isSurrendering()) {
            if (!current.term().isHeld()
                    || caller == Caller.SCHEDULER
                    || (caller == Caller.UNKNOWN && !isWorkRunning())) {
                return false;
            }
            late = (caller != Caller.WORK && caller != Caller.WORK_QUEUE)
                    || LeaderContext.current().isLate();
        }
        Duration own = limit.insteadOf(
                runningCalls.limit(), Terms.of(current.term()).settings().stepDownTimeout());
        beginWork(current, late, caller == Caller.WORK_QUEUE, subject, own);
        if (!late) {
            timelyCalls.incrementAndGet();
        }
        return true;
    }

    private boolean isWorkRunning() {
        return isWorkRunningBeside(0);
    }

    private boolean isWorkRunningBeside(int ignoredCalls) {
        return timelyCalls.get() > ignoredCalls || handlesMessages.getAsBoolean() || mayBeUnguardedWork();
    }

    /** The work of a partition or of another lease is no container's callback. */
    private boolean mayBeUnguardedWork() {
        TermWork latest = work;
        LeaderContext caller = LeaderContext.current();
        return latest != null
                && (!caller.isAtWork() || caller.worksFor(leaseName))
                && StopTimeouts.hasTime(latest.term())
                && !unguarded.get().isEmpty();
    }

    public void endCall() {
        if (!LeaderContext.current().isLate()) {
            timelyCalls.decrementAndGet();
        }
        LeaderContext.exit();
        uncountCall();
    }

    private void countCall() {
        calls.begin();
        if (!LeaderContext.current().worksFor(leaseName)) {
            outermostCalls.begin();
        }
    }

    private void uncountCall() {
        calls.end();
        if (!LeaderContext.current().worksFor(leaseName)) {
            outermostCalls.end();
        }
    }

    /** Whether a call is running or queued. Counts the running calls twice, because a queued call can begin meanwhile. */
    public boolean hasCalls() {
        return callCount() > 0 || hasQueuedCalls() || callCount() > 0;
    }

    public boolean hasQueuedCalls() {
        TermWork current = openWork();
        return current != null && current.queued() > 0;
    }

    /** Runs the action as soon as no job or other call is running outside a message. See {@link IdleMoments#runAtNext}. */
    public void whenNoCallRuns(Runnable action) {
        outermostCalls.runAtNext(action);
    }

    /**
     * Makes the release wait for an asynchronous call that hasn't begun yet.
     *
     * @return ends the wait, and may be called repeatedly; null if the lease isn't held, or if it drains and its work has finished
     */
    public @Nullable Runnable queueCall() {
        TermWork current = openWork();
        if (current == null || !current.term().isHeld() || (current.term().isSurrendering() && !isWorkRunning())) {
            return null;
        }
        return current.enqueue();
    }

    /** How a call begins that this thread queues now. A chain of queued calls becomes late after the drain timeout, and then ends. */
    public Caller queuedCaller() {
        LeaderContext caller = LeaderContext.current();
        TermWork latest = work;
        boolean endsChain =
                caller.wasQueued() && latest != null && Terms.of(latest.term()).drainTimeoutPassed();
        return caller.worksFor(leaseName) && !caller.isLate() && !endsChain ? Caller.WORK_QUEUE : Caller.QUEUE;
    }

    /** Begins a message if the lease is held. If it returns true, {@link LeaderContext#exit()} must follow. */
    public boolean beginMessage(String subject) {
        TermWork current = openWork();
        if (current == null || !current.term().isHeld()) {
            return false;
        }
        beginWork(current, false, false, subject, null);
        return true;
    }

    private void beginWork(TermWork current, boolean late, boolean queued, Object subject, @Nullable Duration limit) {
        onWork.forEach(listener -> listener.accept(current.term()));
        LeaderContext.enter(current, late, queued, runningCalls.begin(subject, limit));
    }

    /**
     * Waits for the running calls, and for the queued ones while they can still be admitted.
     *
     * @param queueTimeout how long to wait if no queued call begins, because an executor may have discarded them
     */
    public void awaitCalls(Duration queueTimeout) {
        TermWork current = openWork();
        boolean more = true;
        while (current != null && more) {
            more = awaitQueuedCall(current, queueTimeout);
        }
        // A queued call may have begun since the last wait.
        calls.awaitNone();
    }

    /** Waits for the running calls and for the next queued one. Returns whether one has begun, which may queue more. */
    private boolean awaitQueuedCall(TermWork current, Duration timeout) {
        CompletableFuture<Void> begun = current.nextDequeue();
        calls.awaitNone();
        if (current.queued() == 0 || !current.term().isHeld()) {
            return begun.isDone();
        }
        runtime.either(begun, Terms.of(current.term()).whenEnded(), timeout).join();
        if (!begun.isDone()) {
            LOG.warn(
                    "{}: {} @Async calls of @LeaderOnly methods haven't begun, and the term ends without them",
                    current.term(),
                    current.queued());
        }
        return begun.isDone();
    }

    /** The number of calls that are running or being admitted. Messages and queued calls don't count. */
    public int callCount() {
        return calls.count();
    }
}
