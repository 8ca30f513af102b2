package io.leasehold.spring.autoconfigure;

import io.leasehold.LeaseSettings;
import io.leasehold.internal.partition.StoredCheckpoints;
import io.leasehold.spring.LeaseStores;
import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.spring.internal.stream.StreamNames;
import io.leasehold.spring.internal.stream.Streams;
import io.leasehold.state.StateStore;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Compares the streams of each lease with the {@link StreamNames} in its state, before this instance can lead. */
record RenamedStreamCheck(LeaseProperties properties, LeaseStores stores, Streams streams) implements SetupCheck {
    private static final Logger LOG = LoggerFactory.getLogger(RenamedStreamCheck.class);

    @Override
    public void check(SetupProblems problems) {
        // After another problem, a store may be unusable, or a refused stream may look like a removed one.
        if (properties.candidate() && problems.all().isEmpty() && stores instanceof ConfiguredStores configured) {
            streams.recordedNames().forEach((lease, names) -> problems.collect(() -> check(lease, names, configured)));
        }
    }

    private void check(LeaseSettings lease, StreamNames names, ConfiguredStores configured) {
        if (properties.isPartitioned(lease.name())) {
            int count = LeaseSpec.named(properties, lease.name()).partitions();
            configured.checkState(
                    lease.name() + Leases.FIRST_SUFFIX,
                    first -> names.requireNoRename(
                            count, new StoredCheckpoints(first, member -> entriesOf(lease, member, configured))::of));
        } else {
            configured.checkState(lease.name(), state -> names.requireNoRename(1, only -> state.snapshot()));
        }
    }

    private static Map<String, String> entriesOf(LeaseSettings lease, int member, ConfiguredStores configured) {
        try {
            return configured
                    .findStateStore(lease.named(lease.name() + "-" + member))
                    .map(StateStore::snapshot)
                    .orElse(Map.of());
        } catch (RuntimeException e) {
            // The store may grant access only to the member leases in use.
            LOG.debug("{}: the search for member leases ends early", lease.name(), e);
            return Map.of();
        }
    }
}
