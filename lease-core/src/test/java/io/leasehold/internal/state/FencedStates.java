package io.leasehold.internal.state;

import io.leasehold.internal.telemetry.LeaseCounters;
import io.leasehold.internal.telemetry.Observers;
import io.leasehold.internal.telemetry.Telemetry;
import io.leasehold.internal.term.Term;
import io.leasehold.state.StateSession;
import io.leasehold.state.Transactions;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import org.slf4j.helpers.NOPLogger;

/** Creates the state of a term for tests that have no election. */
final class FencedStates {
    private FencedStates() {}

    static FencedState of(
            Term term, StateSession session, LeaseCounters counters, Executor workers, LongConsumer onHigherEpoch) {
        Telemetry telemetry = new Telemetry(counters, new Observers(), NOPLogger.NOP_LOGGER);
        return new FencedState(term, session, Transactions.NONE, telemetry, workers, onHigherEpoch, () -> {});
    }
}
