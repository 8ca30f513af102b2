package io.leasehold.spring.observation;

import io.leasehold.LeaseOperation;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationConvention;

/**
 * A bean of this type names and tags the observations of all leases. Implementations must be thread-safe.
 *
 * @deprecated Use an {@code ObservationFilter} to tag observations, and a {@code MeterFilter} to rename timers.
 */
@Deprecated
public interface LeaseObservationConvention extends ObservationConvention<LeaseObservationContext> {

    /**
     * The name of an operation's observation, and of its timer.
     *
     * @param operation the operation
     * @return a name in lower case with dots
     */
    String getName(LeaseOperation operation);

    @Override
    default boolean supportsContext(Observation.Context context) {
        return context instanceof LeaseObservationContext;
    }
}
