package io.leasehold;

import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.StateVersion;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** What this process remembers of a lease from one start to the next. Safe for use by several threads. */
final class LeaseMemory {
    private @Nullable String leaseId;
    private long highestEpoch;
    private Duration longestTtl;
    private StateVersion newestState = StateVersion.NONE;
    private @Nullable String lastFailure;
    /** How many looks and writes have failed since one succeeded. */
    private int failures;

    private Duration notBefore = Duration.ZERO;

    /** When the process may claim the lease again, by its monotonic clock; null if it wasn't told to rest. */
    private @Nullable Long restsUntilNs;

    private boolean othersFirst;
    private boolean detectsCrashes = true;

    LeaseMemory(Duration ownTtl) {
        longestTtl = ownTtl;
    }

    /** The id of the lease that this process first saw, or that its state belongs to; null while none is known. */
    synchronized @Nullable String leaseId() {
        return leaseId;
    }

    /** The highest epoch this process has ever seen, in the lease or in the state. */
    synchronized long highestEpoch() {
        return highestEpoch;
    }

    /** The largest of the own ttl and every ttl seen. */
    synchronized Duration longestTtl() {
        return longestTtl;
    }

    /** The newest write of the state that any record has named, until one names none. */
    synchronized StateVersion newestState() {
        return newestState;
    }

    /** The message of the last failure of the lease store; null where there was none. */
    synchronized @Nullable String lastFailure() {
        return lastFailure;
    }

    /** Whether the last look at the lease succeeded. */
    synchronized boolean isReachable() {
        return failures == 0;
    }

    synchronized void lookFailed(Exception failure) {
        lastFailure = failure instanceof LeaseStoreException ? failure.getMessage() : failure.toString();
        notBefore = failure instanceof LeaseStoreException told ? told.retryAfter() : Duration.ZERO;
        failures++;
    }

    synchronized void lookSucceeded() {
        failures = 0;
    }

    /** How long to wait after a failure: twice as long after each further one up to the longest, and as the store asks. */
    synchronized long backOffNs(long firstNs, long longestNs) {
        long waitNs = firstNs;
        for (int i = 1; i < failures && waitNs < longestNs; i++) {
            waitNs *= 2;
        }
        return Math.max(Math.min(waitNs, longestNs), notBefore.toNanos());
    }

    synchronized void rest(LeaseClock clock, Duration time) {
        restsUntilNs = time.isZero() ? null : clock.nanoTime() + time.toNanos();
    }

    /** How long the process may not claim the lease yet. */
    synchronized Duration resting(LeaseClock clock) {
        return restsUntilNs == null ? Duration.ZERO : Duration.ofNanos(Math.max(0, restsUntilNs - clock.nanoTime()));
    }

    synchronized void letOthersGoFirst(boolean first) {
        othersFirst = first;
    }

    /** Whether the process claims the lease only if nobody else does for a renew interval. */
    synchronized boolean letsOthersGoFirst() {
        return othersFirst;
    }

    synchronized void disableCrashDetection() {
        detectsCrashes = false;
    }

    synchronized boolean detectsCrashes() {
        return detectsCrashes;
    }

    synchronized void sawEpoch(long epoch) {
        highestEpoch = Math.max(highestEpoch, epoch);
    }

    synchronized void saw(LeaseSnapshot snapshot) {
        sawEpoch(snapshot.epoch());
        if (snapshot.ttl().compareTo(longestTtl) > 0) {
            longestTtl = snapshot.ttl();
        }
        LeaseRecord record = snapshot.record();
        if (record != null
                && (record.state().equals(StateVersion.NONE) || record.state().compareTo(newestState) > 0)) {
            newestState = record.state();
        }
    }

    /** A leader that renews a lower epoch than that of the known state has begun anew after a loss: its state counts now. */
    synchronized void sawRenewal(LeaseRecord renewed) {
        if (renewed.epoch() < newestState.epoch()) {
            newestState = renewed.state();
        }
    }

    /** Epochs rise by one: one that is far ahead of all that is known was written by something else. */
    synchronized void requirePlausible(LeaseSnapshot found, String location) throws LeaseStoreException {
        if (found.isStrayAfter(highestEpoch)) {
            throw new LeaseStoreException("The lease at " + location + " names epoch " + found.epoch() + ", and "
                    + highestEpoch
                    + " is the highest that is known: no term can have that number yet. Delete the record, or set its epoch"
                    + " to that of the last leader in the log.");
        }
    }

    /** Accepts an id that is the one known, or the first one; anything else means another lease or an emptied one. */
    synchronized void recognize(@Nullable String found, String location) throws LeaseStoreException {
        if (leaseId == null) {
            leaseId = found;
        } else if (!leaseId.equals(found)) {
            // On a server the address is the id.
            String confirmation = found != null && found.contains(":")
                    ? "confirm that by writing " + found + " into the state as the lease's id."
                    : "confirm that by writing " + leaseId + " as the id into its marker.json.";
            throw new LeaseStoreException("The lease at " + location
                    + " is not the one that was used before: its id is " + (found == null ? "missing" : found)
                    + ", and "
                    + leaseId + " is remembered. It may be emptied, not mounted, or another lease's. If it is the right"
                    + " place, " + confirmation);
        }
    }
}
