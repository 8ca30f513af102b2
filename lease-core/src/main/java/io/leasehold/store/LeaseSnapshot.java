package io.leasehold.store;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The result of one read of a lease: the highest epoch and its contents. Immutable.
 *
 * <p>It may already be out of date, so a claim is written on condition that the lease is unchanged.
 *
 * @param leaseId the lease's id: random on a file system, and its address on a server; null if it has none yet
 * @param epoch the highest epoch, 0 where there is none
 * @param contents the exact contents as text; empty where there is no epoch. Two snapshots with one epoch and equal
 *     contents show an unchanged lease, readable or not
 * @param record the contents parsed; null where there are none or they cannot be understood
 * @param ttl the ttl that the record names; where it cannot be understood the largest that older epochs name, or zero
 */
public record LeaseSnapshot(
        @Nullable String leaseId,
        long epoch,
        String contents,
        @Nullable LeaseRecord record,
        Duration ttl) {

    /** More terms than any lease has between two looks. */
    public static final long LARGEST_GAP = 1_000_000_000;

    /**
     * A lease that nobody has ever held.
     *
     * @param leaseId the lease's id, null where it has none
     * @return a snapshot with epoch 0
     */
    public static LeaseSnapshot empty(@Nullable String leaseId) {
        return new LeaseSnapshot(leaseId, 0, "", null, Duration.ZERO);
    }

    /**
     * Whether the epoch is so far ahead of one that is known that something else than an election wrote it: epochs rise by
     * one.
     *
     * @param known the highest epoch that is known
     * @return true for a number that no term can have yet
     */
    public boolean isStrayAfter(long known) {
        return epoch - known > LARGEST_GAP;
    }

    /**
     * Whether the last terms are there as a record names them, so that a store which keeps them apart need not write them.
     *
     * @param next the record to write
     * @return false where they have to be written
     */
    public boolean hasTermsOf(LeaseRecord next) {
        return record != null && record.terms().equals(next.terms());
    }

    /**
     * Whether both snapshots show the same epoch with the same contents.
     *
     * @param other the snapshot to compare with
     * @return true where nothing was written between the two
     */
    public boolean unchangedFrom(LeaseSnapshot other) {
        return epoch == other.epoch && contents.equals(other.contents);
    }
}
