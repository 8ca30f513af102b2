package io.leasehold;

/** Why a term ended. */
public enum SurrenderReason {
    /** {@link LeaderLease#stepDown()} or {@link LeaderLease#rest} was called. */
    STEPPED_DOWN,
    /** {@link LeaderLease#close()} was called. */
    CLOSED,
    /** Another holds a higher epoch, or has written into this one. */
    SUPERSEDED,
    /** No renew was confirmed by the drain point. */
    UNCONFIRMED,
    /** The deadline passed before anything else could end the term: a freeze, a suspend, a clock set forward. */
    EXPIRED,
    /** The state store refused a commit because a higher epoch was opened there. */
    FENCED,
    /** Somebody who does not lead changed the state. The next term begins with the changed state. */
    STATE_CHANGED,
    /** It could not be found out whether a transaction with a commit of the state had been committed. */
    COMMIT_UNKNOWN,
    /** A listener threw when the lease was acquired. */
    LISTENER_FAILED,
    /** The state could not be opened, so that the term never began, or the leader could not write its checkpoints. */
    STATE_UNAVAILABLE
}
