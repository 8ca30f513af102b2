package io.leasehold.spring.observation;

import io.leasehold.LeaseOperation;
import io.leasehold.LeaseOutcome;
import io.micrometer.observation.Observation;
import org.jspecify.annotations.Nullable;

/**
 * The context of every observation of a lease. Not thread-safe.
 *
 * @deprecated Read the key values {@code name}, {@code outcome}, {@code epoch} and {@code holder}.
 */
@Deprecated
public final class LeaseObservationContext extends Observation.Context {
    private final LeaseOperation operation;
    private final String lease;
    private final String holder;
    private final long epoch;
    private @Nullable LeaseOutcome outcome;

    LeaseObservationContext(LeaseOperation operation, String lease, String holder, long epoch) {
        this.operation = operation;
        this.lease = lease;
        this.holder = holder;
        this.epoch = epoch;
    }

    /** {@return the observed operation} */
    public LeaseOperation getOperation() {
        return operation;
    }

    /** {@return the lease's name} */
    public String getLease() {
        return lease;
    }

    /** {@return this instance's holder id, which is new for each start of a lease} */
    public String getHolder() {
        return holder;
    }

    /** {@return the epoch that the operation belongs to, or that it claims} */
    public long getEpoch() {
        return epoch;
    }

    /** {@return one of the operation's outcomes, or null while it is running} */
    public @Nullable LeaseOutcome getOutcome() {
        return outcome;
    }

    void setOutcome(LeaseOutcome ended) {
        this.outcome = ended;
    }
}
