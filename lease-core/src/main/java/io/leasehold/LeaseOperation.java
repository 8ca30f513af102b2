package io.leasehold;

import io.leasehold.LeaseObserver.Operation;
import java.util.List;

/**
 * The operation that an observation convention receives.
 *
 * @deprecated Use {@link Operation}.
 */
@Deprecated
public enum LeaseOperation {
    /** See {@link Operation#ACQUIRE}. */
    ACQUIRE,
    /** See {@link Operation#START}. */
    START,
    /** See {@link Operation#RENEW}. */
    RENEW,
    /** See {@link Operation#COMMIT}. */
    COMMIT,
    /** See {@link Operation#DRAIN}. */
    DRAIN;

    /** {@return the possible outcomes} */
    public List<LeaseOutcome> outcomes() {
        return Operation.valueOf(name()).outcomes().stream()
                .map(outcome -> LeaseOutcome.valueOf(outcome.name()))
                .toList();
    }
}
