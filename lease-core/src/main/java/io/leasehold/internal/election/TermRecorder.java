package io.leasehold.internal.election;

import io.leasehold.LeaseObserver.Observed;
import io.leasehold.LeaseObserver.Operation;
import io.leasehold.LeaseObserver.Outcome;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.telemetry.Telemetry;
import io.leasehold.internal.term.Term;
import io.leasehold.internal.term.TermHistory;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts, observes and logs the end of one term. Logging and observers run on a worker, because they may block, and the timer
 * or any caller of {@code isHeld()} may be the first to notice the end. Thread-safe.
 */
final class TermRecorder {
    private static final Logger LOG = LoggerFactory.getLogger(TermRecorder.class);

    private final Term term;
    private final LeaseMemory memory;
    private final Telemetry telemetry;
    private final Executor workers;
    private final RenewalRecorder renewals;
    private final AtomicBoolean recorded = new AtomicBoolean();

    /** Completes when the surrender has been logged. */
    private final CompletableFuture<Observed> drain = new CompletableFuture<>();

    TermRecorder(Term term, Candidate candidate, Telemetry telemetry, Executor workers) {
        this.term = term;
        this.memory = candidate.memory();
        this.telemetry = telemetry;
        this.workers = workers;
        this.renewals = new RenewalRecorder(term, candidate.stateStore(), telemetry);
    }

    RenewalRecorder renewals() {
        return renewals;
    }

    /** Records once that the term is ending. Does nothing before then. */
    void recordSurrender() {
        SurrenderReason reason = term.reason();
        if (reason == null) {
            return;
        }
        boolean first = recorded.compareAndSet(false, true);
        if (!term.isDraining() || (first && reason == SurrenderReason.UNCONFIRMED)) {
            renewals.timedOut();
        }
        if (!first) {
            return;
        }
        try {
            workers.execute(() -> {
                log(reason);
                drain.complete(telemetry.observers().begin(Operation.DRAIN, term));
            });
        } catch (RuntimeException | Error e) {
            recorded.set(false);
            throw e;
        }
        telemetry.counters().surrendered(reason);
    }

    void ended(Outcome outcome, @Nullable Throwable failure) {
        recordSurrender();
        CompletableFuture<Void> unused = drain.thenAccept(observed -> observed.end(outcome, failure));
    }

    /** Logs the next role of this process, after the line about the surrender. */
    void logNextRole(String role) {
        CompletableFuture<Void> unused = drain.thenRun(
                () -> telemetry.log().info("Lease {}: {} after epoch {}", term.leaseName(), role, term.epoch()));
    }

    private void log(SurrenderReason reason) {
        if (reason != SurrenderReason.EXPIRED && reason != SurrenderReason.UNCONFIRMED) {
            telemetry
                    .log()
                    .info("Lease {}: epoch {} ends: {}", term.leaseName(), term.epoch(), TermHistory.describe(reason));
            return;
        }
        String cause = memory.isReachable()
                ? "this process was frozen, its clock was set forward, or the lease store hung"
                : "the lease store failed: " + memory.lastFailure();
        LOG.warn(
                "Lease {}: epoch {} ends: {}, after {} without a confirmed renewal; {}",
                term.leaseName(),
                term.epoch(),
                TermHistory.describe(reason),
                LeaseClock.seconds(term.unconfirmedNs()),
                cause);
    }
}
