package io.leasehold;

/** Why a term ended. */
public enum SurrenderReason {
    /** {@link LeaderLease#stepDown()} or {@link LeaderLease#rest} was called. */
    STEPPED_DOWN,
    /** {@link LeaderLease#close()} was called. */
    CLOSED,
    /** Another instance holds a higher epoch, or has overwritten this term's record. */
    SUPERSEDED,
    /** No renewal was confirmed by the drain point, which is one drain timeout before the deadline. */
    UNCONFIRMED,
    /**
     * The deadline passed before anything else could end the term. For example, the process froze, the machine was
     * suspended, or the clock was set forward.
     */
    EXPIRED,
    /** The state store refused a commit because a higher epoch was opened there. */
    FENCED,
    /** The state was replaced, was edited externally, or has lost writes. The next term begins with the changed state. */
    STATE_CHANGED,
    /** It is unknown whether a transaction that wrote the state has committed. */
    COMMIT_UNKNOWN,
    /** A listener threw when the lease was acquired, or a listener container or a stream kept failing. */
    LISTENER_FAILED,
    /** The state could not be opened, so that the term never began, or the leader could not write its checkpoints. */
    STATE_UNAVAILABLE
}
