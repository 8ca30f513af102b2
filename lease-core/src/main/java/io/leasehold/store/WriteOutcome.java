package io.leasehold.store;

/** The outcome of a write that didn't throw an exception. */
public enum WriteOutcome {
    /** The record is stored, and no higher epoch existed at the time of the write. */
    CONFIRMED,
    /** The lease has a higher epoch, or other contents than expected. The write has no effect on who leads. */
    SUPERSEDED,
    /** The record was written, but a read before or after the write didn't confirm it. It must not extend a term. */
    UNVERIFIED
}
