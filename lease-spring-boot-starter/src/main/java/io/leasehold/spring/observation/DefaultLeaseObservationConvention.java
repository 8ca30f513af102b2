package io.leasehold.spring.observation;

import io.leasehold.LeaseOperation;
import io.leasehold.LeaseOutcome;
import io.micrometer.common.KeyValue;
import io.micrometer.common.KeyValues;
import java.util.Locale;

/**
 * The default names and key values, as a base class for conventions.
 *
 * @deprecated Use an {@code ObservationFilter} to tag observations, and a {@code MeterFilter} to rename timers.
 */
@Deprecated
public class DefaultLeaseObservationConvention implements LeaseObservationConvention {

    /** Creates the default convention. */
    public DefaultLeaseObservationConvention() {}

    @Override
    public String getName(LeaseOperation operation) {
        return "lease." + text(operation);
    }

    /** Returns the operation and the lease's name, such as {@code renew orders}. */
    @Override
    public String getContextualName(LeaseObservationContext context) {
        return text(context.getOperation()) + " " + context.getLease();
    }

    @Override
    public KeyValues getLowCardinalityKeyValues(LeaseObservationContext context) {
        LeaseOutcome outcome = context.getOutcome();
        return KeyValues.of(
                KeyValue.of("name", context.getLease()),
                KeyValue.of("outcome", outcome == null ? KeyValue.NONE_VALUE : text(outcome)));
    }

    @Override
    public KeyValues getHighCardinalityKeyValues(LeaseObservationContext context) {
        return KeyValues.of(
                KeyValue.of("epoch", Long.toString(context.getEpoch())), KeyValue.of("holder", context.getHolder()));
    }

    private static String text(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }
}
