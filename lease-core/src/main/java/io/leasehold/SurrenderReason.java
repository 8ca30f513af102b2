package io.leasehold;

/** Why a term ended. */
public enum SurrenderReason {
    /** {@link LeaderLease#stepDown()} or {@link LeaderLease#rest} was called. */
    STEPPED_DOWN("stepped down"),
    /** {@link LeaderLease#close()} was called. */
    CLOSED("shut down"),
    /** Another holds a higher epoch, or has written into this one. */
    SUPERSEDED("another instance holds the lease"),
    /** No renew was confirmed by the drain point. */
    UNCONFIRMED("no renewal was confirmed in time"),
    /** The deadline passed before anything else could end the term: a freeze, a suspend, a clock set forward. */
    EXPIRED("its deadline passed"),
    /** The state store refused a commit because a higher epoch was opened there. */
    FENCED("a successor has opened the state"),
    /** Somebody who does not lead changed the state. The next term begins with the changed state. */
    STATE_CHANGED("the state was changed or set back"),
    /** It could not be found out whether a transaction with a commit of the state had been committed. */
    COMMIT_UNKNOWN("the outcome of a transaction is not known"),
    /** A listener threw when the lease was acquired. */
    LISTENER_FAILED("a listener could not begin its work"),
    /** The state could not be opened, so that the term never began, or the leader could not write its checkpoints. */
    STATE_UNAVAILABLE("the state could not be opened or written");

    private final String text;

    SurrenderReason(String text) {
        this.text = text;
    }

    /** The reason in a few words, for logs and the history of terms. */
    String text() {
        return text;
    }
}
