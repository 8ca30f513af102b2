package io.leasehold.internal;

/** Text for messages that advise another name or location. A rolling update with such a change has two leaders. */
public final class ChangeAdvice {
    /** Precedes a remedy that is safe only for a new lease. */
    public static final String UNLESS_IN_USE =
            "If the lease is already in use, return to the name and the location that it had. For a new lease, ";

    /** Follows a remedy that moves a lease or its state. */
    public static final String HOW_TO_MOVE =
            " Never rename or move a lease or its state in a rolling update. To move the state, first pause the work and"
                    + " export the state on the old leader. Then stop all instances. If the lease stays in its place, empty its"
                    + " field 'state'. Start with lease.start-paused=true, import the state, resume, and remove that property."
                    + " Interval jobs can then run again at once. Partitions and rollbacks need the steps in recovery.md.";

    /** Follows the advice to delete a damaged state. */
    public static final String AFTER_DELETION =
            " In that case, also empty the lease's field 'state', and expect all work to run again.";

    private ChangeAdvice() {}
}
