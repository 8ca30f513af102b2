package io.leasehold.partition;

/**
 * Describes why the work on a partition makes no progress on this instance. Immutable.
 *
 * @param partition the partition's number
 * @param kind what is wrong
 * @param description the cause and the remedy, as text for display
 */
public record PartitionProblem(int partition, Kind kind, String description) {

    /** What is wrong. Later releases may add kinds. */
    public enum Kind {
        /** The work failed to begin three times in a row. The partition goes to another instance if one accepts it. */
        BEGIN_FAILS,
        /** Commits kept failing, so the work has stopped. The partition goes to another instance if one accepts it. */
        COMMITS_FAIL,
        /** {@link Partitions.Handler#begin} hasn't returned in time. */
        BEGIN_HANGS,
        /** An action of {@link Partitions#forEach} hasn't returned in time. */
        ACTION_HANGS,
        /** {@link Partitions.Handler#end} has thrown, so the work may still be running and the partition can't move. */
        END_FAILS,
        /** The work hasn't stopped in time, so the partition can't move. */
        END_HANGS,
        /**
         * The partition's record is missing. The work waits until the record is restored or the checkpoints are
         * replaced.
         */
        CHECKPOINTS_LOST,
        /** The newest assignment is missing. The work waits for a ttl, because another instance may still be doing it. */
        ASSIGNMENT_LOST,
        /** The application has called {@link Partition#giveUp}. The partition goes to another instance if one accepts it. */
        WORK_FAILS,
        /**
         * An action of {@link Partitions#forEach} has thrown three times in a row. That moves no partition. The problem ends when
         * an action of that name succeeds on the partition, or hasn't run for 120 ttls.
         */
        ACTION_FAILS
    }
}
