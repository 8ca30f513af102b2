package io.leasehold.internal.transaction;

import io.leasehold.state.StateStoreException;

/** The database didn't say whether a transaction has committed. The caller may ask again until it closes the enlistment. */
public final class OutcomeUnanswered extends StateStoreException {
    private static final long serialVersionUID = 1L;

    public OutcomeUnanswered(StateStoreException failure) {
        super(String.valueOf(failure.getMessage()), failure.getCause());
    }
}
