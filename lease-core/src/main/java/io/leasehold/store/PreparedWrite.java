package io.leasehold.store;

import org.jspecify.annotations.Nullable;

/**
 * The result of the read before a renewal or release, and the write that may follow it. It locks nothing: the lease can
 * change between the two. Used by one thread, for at most one write.
 *
 * @param finding what the read found
 * @param failure why the finding is {@link Finding#UNREADABLE}; otherwise null
 * @param writer the store's part of {@link #write}
 * @see LeaseStore#prepare
 */
public record PreparedWrite(Finding finding, @Nullable LeaseStoreException failure, Writer writer) {

    /** The result of a leader's read of the lease. */
    public enum Finding {
        /** The read found the leader's own record, and no higher epoch. */
        OWN,
        /** The read found no record of the leader's epoch, and no higher epoch. */
        NONE,
        /** The read found another claim of the leader's epoch, or a higher epoch. */
        OTHER,
        /** The read failed, or the record is damaged. */
        UNREADABLE
    }

    /** Writes the leader's renewal or release. It doesn't repeat the read of {@link LeaseStore#prepare}. */
    @FunctionalInterface
    public interface Writer {
        /**
         * Writes the record, then checks for a higher epoch.
         *
         * @param next the renewal or release
         * @return the result of the check
         * @throws LeaseStoreException when it is not known whether the record was written
         */
        WriteOutcome write(LeaseRecord next) throws LeaseStoreException;
    }

    /**
     * Writes the record, unless the read found another holder.
     *
     * @param next the renewal or release
     * @return the outcome; never {@link WriteOutcome#CONFIRMED} if the lease was unreadable
     * @throws LeaseStoreException when it is not known whether the record was written
     */
    public WriteOutcome write(LeaseRecord next) throws LeaseStoreException {
        if (finding == Finding.OTHER) {
            return WriteOutcome.SUPERSEDED;
        }
        WriteOutcome outcome = writer.write(next);
        return outcome == WriteOutcome.CONFIRMED && finding == Finding.UNREADABLE ? WriteOutcome.UNVERIFIED : outcome;
    }
}
