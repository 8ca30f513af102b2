package io.leasehold.spring.autoconfigure;

import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseConfigurationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Refuses another number of partitions while checkpoints exist, so that a rolling update stops before the old instances do. */
record PartitionCountCheck(LeaseProperties properties, Leases leases) implements SetupCheck {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionCountCheck.class);

    @Override
    public void check(SetupProblems problems) {
        // After another problem, a store may be unusable.
        if (properties.candidate() && problems.all().isEmpty() && leases.stores() instanceof ConfiguredStores stores) {
            for (String name : properties.partitioned()) {
                LeaseSpec spec = LeaseSpec.named(properties, name);
                if (!spec.hasIndependentPartitions()) {
                    problems.collect(() ->
                            stores.checkState(name + Leases.FIRST_SUFFIX, first -> check(name, spec, stores, first)));
                }
            }
        }
    }

    private void check(String name, LeaseSpec spec, ConfiguredStores stores, StateStore first) {
        try {
            stores.checkpointsOf(leases.settings(name), first)
                    .otherCount(spec.partitions())
                    .ifPresent(stored -> refuse(spec, stored));
        } catch (StateStoreException e) {
            // The partitions repeat the check before any work begins.
            LOG.debug("Lease {}: can't compare the number of partitions yet", name, e);
        }
    }

    private static void refuse(LeaseSpec spec, int stored) {
        throw new LeaseConfigurationException(
                spec.ownKey("partitions") + " is " + spec.partitions()
                        + ", but the lease has checkpoints that were written"
                        + " for " + stored
                        + " partitions. If the number divides the work, as with mod, they would repeat"
                        + " or skip work.",
                "Set " + spec.ownKey("partitions") + "=" + stored
                        + " to keep the number, or convert the checkpoints as in"
                        + " lease-spring-boot-starter/docs/partitions.md#changing-the-number-of-partitions. Only if they"
                        + " fit any number, as with one partition for each feed, set "
                        + spec.ownKey("independent-partitions") + "=true.");
    }
}
