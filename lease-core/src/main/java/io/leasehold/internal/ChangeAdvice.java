package io.leasehold.internal;

/** Cautions that follow a remedy which could split a lease in use, or repeat work. */
public final class ChangeAdvice {
    /** Follows the advice to set a name or a location. */
    public static final String KEEP_IF_IN_USE = " A lease in use must keep its name and location.";

    /** Follows a remedy that moves a lease or its state. */
    public static final String BEFORE_A_MOVE =
            " Before you move a lease in use or its state, follow lease-core/docs/recovery.md: a restart or a"
                    + " rolling update can repeat work.";

    /** Follows the advice to restore a damaged state. */
    public static final String BEFORE_A_DELETION =
            " To delete it instead, follow lease-core/docs/recovery.md: all work then runs again.";

    /** Follows the report of a term that has begun without its checkpoints. */
    public static final String AFTER_A_LOSS =
            " Work may be repeated or skipped. To go back to the checkpoints, follow lease-core/docs/recovery.md: copying"
                    + " them in now has no effect.";

    private ChangeAdvice() {}
}
