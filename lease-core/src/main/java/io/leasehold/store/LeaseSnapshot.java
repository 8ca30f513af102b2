package io.leasehold.store;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The result of one read of a lease: the highest epoch and its contents. Immutable.
 *
 * <p>A snapshot may already be out of date, so a claim is written on condition that the lease is unchanged.
 *
 * @param leaseId the lease's id, or null if it has none yet. The id is random on a file system, and is the lease's
 *     address on a server
 * @param epoch the highest epoch, or 0 if there is none
 * @param contents the exact contents as text, or empty if there is no lease. Equal epochs and contents mean that the
 *     lease is unchanged, even if the contents can't be parsed
 * @param record the parsed contents, or null if they are missing or can't be parsed
 * @param ttl the record's ttl. Without a record, the longest ttl that the store still knows, or zero
 */
public record LeaseSnapshot(
        @Nullable String leaseId,
        long epoch,
        String contents,
        @Nullable LeaseRecord record,
        Duration ttl) {

    /** The largest plausible rise of the epoch between two reads. */
    public static final long LARGEST_GAP = 1_000_000_000;

    /**
     * Creates the snapshot of a lease that has never been claimed.
     *
     * @param leaseId the lease's id, or null if it has none
     * @return a snapshot with epoch 0
     */
    public static LeaseSnapshot empty(@Nullable String leaseId) {
        return new LeaseSnapshot(leaseId, 0, "", null, Duration.ZERO);
    }

    /**
     * Checks whether the epoch is too high to come from an election, which raises it by one for each term.
     *
     * @param known the highest epoch that the caller knows
     * @return true if the epoch exceeds {@code known} by more than {@link #LARGEST_GAP}
     */
    public boolean isStrayAfter(long known) {
        return epoch - known > LARGEST_GAP;
    }

    /**
     * Checks whether the stored history of terms equals that of a record. A store that keeps the history separately can
     * then skip writing it.
     *
     * @param next the record to write
     * @return false if the history has to be written
     */
    public boolean hasTermsOf(LeaseRecord next) {
        return record != null && record.terms().equals(next.terms());
    }

    /**
     * Checks whether both snapshots have the same epoch with the same contents.
     *
     * @param other the snapshot to compare with
     * @return true if the lease didn't change between the two reads
     */
    public boolean unchangedFrom(LeaseSnapshot other) {
        return epoch == other.epoch && contents.equals(other.contents);
    }
}
