package io.leasehold.internal.election;

import io.leasehold.LeaseObserver.Observed;
import io.leasehold.internal.LeaseClock.Moment;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import java.util.OptionalLong;

/**
 * The first record of a new epoch, which the store has accepted.
 *
 * @param predecessor the lease that the record replaced
 * @param begun the time before the write; the term's first deadline counts from it
 * @param predecessorSeenAtNs when this process last saw the predecessor change the lease; empty if it never did
 * @param observation ends when the term begins or the claim is given up
 */
record Claim(
        LeaseRecord record,
        LeaseSnapshot predecessor,
        Moment begun,
        OptionalLong predecessorSeenAtNs,
        Observed observation) {

    long epoch() {
        return record.epoch();
    }
}
