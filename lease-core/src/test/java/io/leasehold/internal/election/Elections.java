package io.leasehold.internal.election;

import io.leasehold.Internals;
import io.leasehold.internal.crash.CrashDetectors;
import io.leasehold.internal.telemetry.LeaseCounters;
import io.leasehold.internal.telemetry.Observers;
import io.leasehold.internal.telemetry.Telemetry;
import io.leasehold.state.Transactions;
import java.util.concurrent.Executor;
import org.slf4j.helpers.NOPLogger;

/** Creates elections without transactions and without log lines about who leads. */
public final class Elections {
    private Elections() {}

    public static Election create(
            Candidate candidate,
            LeaseCounters counters,
            ListenerNotifier listeners,
            Observers observers,
            Executor workers,
            CrashDetectors detectors) {
        Telemetry telemetry = new Telemetry(counters, observers, NOPLogger.NOP_LOGGER);
        return new Election(candidate, telemetry, listeners, detectors, Transactions.NONE, workers, Internals.LEASES);
    }
}
