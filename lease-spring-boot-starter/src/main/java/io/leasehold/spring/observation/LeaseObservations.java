package io.leasehold.spring.observation;

import io.leasehold.LeaseObserver;
import io.leasehold.LeaseOperation;
import io.leasehold.LeaseOutcome;
import io.micrometer.common.KeyValue;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Creates an observation for each operation of a lease, such as {@code lease.renew}. One instance can observe any
 * number of leases. Thread-safe.
 *
 * <p>The observation is current on the thread that performs the operation. Observations from a listener's start or a
 * store's write therefore become its children. A drain has no such thread. A commit isn't a child of its caller's
 * observation, because one write can serve several callers.
 */
public final class LeaseObservations implements LeaseObserver {
    private final ObservationRegistry registry;

    @SuppressWarnings("deprecation")
    private final @Nullable LeaseObservationConvention convention;

    /** Creates an observer with the default names. The caller has to add it to a lease. */
    LeaseObservations(ObservationRegistry registry) {
        this(registry, null);
    }

    /**
     * Creates the observer.
     *
     * @param registry receives the observations
     * @param convention replaces the default names and key values, or null
     * @deprecated The starter observes all {@code LeaderLease} beans.
     */
    @Deprecated
    public LeaseObservations(ObservationRegistry registry, @Nullable LeaseObservationConvention convention) {
        this.registry = registry;
        this.convention = convention;
    }

    @Override
    @SuppressWarnings("deprecation")
    public Observed begin(Operation operation, String lease, String holder, long epoch) {
        LeaseObservationContext context =
                new LeaseObservationContext(LeaseOperation.valueOf(operation.name()), lease, holder, epoch);
        if (convention != null) {
            return new Begun(
                    context,
                    false,
                    Observation.createNotStarted(convention.getName(context.getOperation()), () -> context, registry)
                            .observationConvention(convention)
                            .start());
        }
        return new Begun(
                context,
                true,
                Observation.createNotStarted("lease." + text(operation), () -> context, registry)
                        .contextualName(text(operation) + " " + lease)
                        .lowCardinalityKeyValue("name", lease)
                        .lowCardinalityKeyValue("outcome", KeyValue.NONE_VALUE)
                        .highCardinalityKeyValue("epoch", Long.toString(epoch))
                        .highCardinalityKeyValue("holder", holder)
                        .start());
    }

    private static String text(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    @SuppressWarnings("deprecation")
    private record Begun(LeaseObservationContext context, boolean tagsOutcome, Observation observation)
            implements Observed {

        @Override
        public Scope enter() {
            return observation.openScope()::close;
        }

        @Override
        public void end(Outcome outcome, @Nullable Throwable failure) {
            context.setOutcome(LeaseOutcome.valueOf(outcome.name()));
            if (tagsOutcome) {
                observation.lowCardinalityKeyValue("outcome", text(outcome));
            }
            if (failure != null) {
                observation.error(failure);
            }
            observation.stop();
        }
    }
}
