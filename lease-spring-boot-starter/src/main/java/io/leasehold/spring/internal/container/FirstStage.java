package io.leasehold.spring.internal.container;

import io.leasehold.SurrenderReason;
import io.leasehold.internal.term.Term;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.StopTimeouts;
import io.leasehold.spring.internal.runtime.Waits;
import io.leasehold.spring.internal.work.LeaderContext;
import io.leasehold.spring.internal.work.LongRuns;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The first stage of one term's orderly hand-over. It waits for the long jobs that are running, while the other work goes on,
 * and then drains the term. The stage uses part of the hand-over's timeout, and leaves the rest to the other work. Thread-safe.
 */
final class FirstStage {
    // Applications configure this logger by the name of the public type.
    private static final Logger LOG = LoggerFactory.getLogger("io.leasehold.spring.LeaderLifecycle");

    private final Term term;
    private final LongRuns longRuns;
    private final LeaseRuntime runtime;
    private final Duration phaseTimeout;
    private volatile boolean hasWaited;

    FirstStage(Term term, LongRuns longRuns, LeaseRuntime runtime, Duration phaseTimeout) {
        this.term = term;
        this.longRuns = longRuns;
        this.runtime = runtime;
        this.phaseTimeout = phaseTimeout;
    }

    /**
     * A further call can only shorten the stage. Runs that the other work begins later don't prolong it, because they may never
     * cease. Work that steps down by itself gets no such stage, because it may be unable to go on.
     */
    void begin(SurrenderReason reason) {
        List<LongRuns.Run> runs = longRuns.running();
        Duration left = withoutReserve(term.drainLimit()).minus(term.sinceHandOverBegan());
        if (reason == SurrenderReason.CLOSED) {
            left = Collections.min(List.of(left, withoutReserve(phaseTimeout)));
        }
        if (runs.isEmpty() || !left.isPositive() || LeaderContext.current().isAtWork()) {
            term.drain(reason);
            return;
        }
        hasWaited = true;
        CompletableFuture<Void> ended =
                CompletableFuture.allOf(runs.stream().map(LongRuns.Run::end).toArray(CompletableFuture<?>[]::new));
        CompletableFuture<Void> unused =
                runtime.either(ended, term.whenSurrendering(), left).thenRun(() -> term.drain(reason));
        LOG.info(
                "Lease {}, epoch {}: the hand-over waits up to {} s for the long jobs {}, while the other work goes on",
                term.leaseName(),
                term.epoch(),
                left.toSeconds(),
                runs.stream().map(LongRuns.Run::method).distinct().toList());
    }

    private Duration withoutReserve(Duration timeout) {
        return timeout.minus(Collections.min(List.of(term.settings().drainTimeout(), timeout.dividedBy(2))));
    }

    /**
     * Waits in real time until a close has drained the term, and ignores an interrupt.
     *
     * @return whether the stage has waited for a job
     */
    boolean await() {
        // A worker begins the close.
        Waits.pollWhile(() -> !hasWaited && !term.isSurrendering(), StopTimeouts.containerStop(term.settings()));
        if (hasWaited) {
            term.whenSurrendering()
                    .copy()
                    .completeOnTimeout(null, TimeUnit.NANOSECONDS.convert(phaseTimeout), TimeUnit.NANOSECONDS)
                    .join();
            term.drain(SurrenderReason.CLOSED);
        }
        return hasWaited;
    }
}
