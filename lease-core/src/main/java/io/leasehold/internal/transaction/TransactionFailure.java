package io.leasehold.internal.transaction;

import io.leasehold.state.StateStoreException;

/** A transaction couldn't include the state, for a reason that is no fault of the store or of this instance. */
public final class TransactionFailure extends StateStoreException {
    private static final long serialVersionUID = 1L;

    private final boolean conflict;

    private TransactionFailure(StateStoreException failure, boolean conflict) {
        super(String.valueOf(failure.getMessage()), failure.getCause());
        this.conflict = conflict;
    }

    /** The transaction has lost against a concurrent one. */
    public static StateStoreException conflict(StateStoreException failure) {
        return new TransactionFailure(failure, true);
    }

    /** The database had already aborted the transaction, usually because a statement of the application had failed. */
    public static StateStoreException aborted(StateStoreException failure) {
        return new TransactionFailure(failure, false);
    }

    /** The failed statement was undone, and the transaction goes on. */
    public static StateStoreException undone(StateStoreException failure) {
        return new TransactionFailure(failure, false);
    }

    public boolean isConflict() {
        return conflict;
    }
}
