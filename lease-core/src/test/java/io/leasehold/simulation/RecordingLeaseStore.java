package io.leasehold.simulation;

import io.leasehold.LeaseStatus.Phase;
import io.leasehold.simulation.SimulationChecks.Rule;
import io.leasehold.simulation.SimulationFigures.Happening;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.PreparedWrite;
import io.leasehold.store.WriteOutcome;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A lease store whose claims and releases are looked at as they pass. */
final class RecordingLeaseStore implements LeaseStore {
    private final SimulatedProcess process;
    private final LeaseStore store;
    private boolean unsettledClaim;
    private LeaseSnapshot seen = LeaseSnapshot.empty(null);
    private long seenAtNs;
    private long reads;

    RecordingLeaseStore(SimulatedProcess process, LeaseStore store) {
        this.process = process;
        this.store = store;
    }

    /** Whether a claim was won that neither leads yet nor was given up. */
    boolean hasUnsettledClaim() {
        return unsettledClaim && process.newest().election().phase() == Phase.STANDBY;
    }

    @Override
    public LeaseSnapshot read() throws LeaseStoreException {
        unsettledClaim = false;
        long number = ++reads;
        LeaseSnapshot found = store.read();
        // The read of a closed election can return after those of the next one, and doesn't restart its wait.
        if (number == reads && !found.unchangedFrom(seen)) {
            seen = found;
            seenAtNs = process.clock().monotonicNs();
        }
        return found;
    }

    @Override
    public void initialize() throws LeaseStoreException {
        store.initialize();
    }

    @Override
    public Optional<PreparedWrite> prepare(LeaseSnapshot expected, LeaseRecord own) throws LeaseStoreException {
        return store.prepare(expected, own)
                .map(read -> new PreparedWrite(read.finding(), read.failure(), next -> write(read::write, next)));
    }

    @Override
    public WriteOutcome replace(LeaseSnapshot expected, LeaseRecord next) throws LeaseStoreException {
        if (next.sequence() == 0 && isOwnAndNotWaitedOut(expected.record(), next)) {
            process.simulation().figures().count(Happening.OWN_RECORD_CLAIMED_EARLY);
            if (process.isWorkGoingOn(expected.epoch())) {
                process.checks()
                        .violated(
                                Rule.RELEASED_AFTER_THE_WORK,
                                process + " cuts epoch " + expected.epoch() + " short while its work goes on");
            }
        }
        return write(record -> store.replace(expected, record), next);
    }

    private boolean isOwnAndNotWaitedOut(@Nullable LeaseRecord before, LeaseRecord claim) {
        return before != null
                && !before.released()
                && before.holder().equals(claim.holder())
                && process.clock().monotonicNs() - seenAtNs < before.ttl().toNanos();
    }

    private WriteOutcome write(PreparedWrite.Writer writer, LeaseRecord next) throws LeaseStoreException {
        if (next.released()) {
            process.simulation().figures().releases++;
            if (process.isWorkGoingOn(next.epoch())) {
                process.checks()
                        .violated(
                                Rule.RELEASED_AFTER_THE_WORK,
                                process + " releases epoch " + next.epoch() + " while its work goes on");
            }
        }
        long begunNs = process.simulation().time().nowNs();
        WriteOutcome outcome = writer.write(next);
        if (outcome == WriteOutcome.CONFIRMED) {
            process.simulation().liveness().confirmed(next, begunNs);
        }
        process.simulation()
                .trace(
                        "%s: %s of epoch %s, sequence %s: %s",
                        process,
                        next.sequence() == 0 ? "claim" : next.released() ? "release" : "renew",
                        next.epoch(),
                        next.sequence(),
                        outcome);
        unsettledClaim = next.sequence() == 0 && outcome == WriteOutcome.CONFIRMED;
        return outcome;
    }

    @Override
    public String location() {
        return store.location();
    }
}
