package io.leasehold.spring.internal;

import io.leasehold.Lease;
import io.leasehold.internal.InFlight;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Decides whether a message or a {@code @LeaderOnly} call may begin under one lease, and counts the calls. Thread-safe. */
public final class Admission {
    private final String leaseName;
    private final boolean keepsState;
    private final LeaseJobs jobs = new LeaseJobs();
    private final InFlight calls = new InFlight();
    private final TermPreparation preparation = new TermPreparation();
    private final LongAdder skipped = new LongAdder();

    /** Stays set while the term drains, until all its work has finished. */
    private volatile @Nullable Lease term;

    private volatile Consumer<Lease> onWork = begun -> {};
    private volatile boolean applicationStarted;

    public Admission(String leaseName, boolean keepsState) {
        this.leaseName = leaseName;
        this.keepsState = keepsState;
    }

    public boolean keepsState() {
        return keepsState;
    }

    public LeaseJobs jobs() {
        return jobs;
    }

    public String leaseName() {
        return leaseName;
    }

    public TermPreparation preparation() {
        return preparation;
    }

    /** See {@link WorkNotifier#onWork}. */
    public void onWork(Consumer<Lease> listener) {
        onWork = listener;
    }

    public void markApplicationStarted() {
        applicationStarted = true;
    }

    /** Whether the context has finished its first start. The lease doesn't join the election before that. */
    public boolean hasApplicationStarted() {
        return applicationStarted;
    }

    public void open(Lease begun) {
        term = begun;
    }

    public void close() {
        term = null;
    }

    public boolean isOpen() {
        return term != null;
    }

    /** Begins a call, or counts it as skipped. If it returns true, {@link #endCall()} must follow. */
    public boolean beginCall() {
        boolean begun = beginCall(current -> !current.isSurrendering());
        if (!begun) {
            skipped.increment();
        }
        return begun;
    }

    /** Begins a call within a message or another call. It is admitted while the term drains, or the caller could commit without it. */
    public boolean beginRequiredCall() {
        return beginCall(Lease::isHeld);
    }

    private boolean beginCall(Predicate<Lease> admits) {
        // Counted before the check, so that a step-down that begins after the check waits for this call.
        calls.begin();
        boolean begun = false;
        try {
            Lease current = term;
            if (current != null && preparation.await() && admits.test(current)) {
                beginWork(current);
                begun = true;
            }
        } finally {
            if (!begun) {
                calls.end();
            }
        }
        return begun;
    }

    public void endCall() {
        LeaderContext.exit();
        calls.end();
    }

    /**
     * Begins a message if the lease is held. If it returns true, {@link LeaderContext#exit()} must follow.
     *
     * @param whileDraining whether a draining term admits the message
     */
    public boolean beginMessage(boolean whileDraining) {
        Lease current = term;
        if (current == null || (whileDraining ? !current.isHeld() : current.isSurrendering())) {
            return false;
        }
        beginWork(current);
        return true;
    }

    private void beginWork(Lease current) {
        onWork.accept(current);
        LeaderContext.enter(current);
    }

    public void awaitCalls() {
        calls.awaitNone();
    }

    public int runningCalls() {
        return calls.count();
    }

    public long skippedCalls() {
        return skipped.sum();
    }
}
