package io.leasehold.spring.autoconfigure;

import io.leasehold.LeaseSettings;
import io.leasehold.spring.LeaseStores;
import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.spring.internal.stream.StreamNames;
import io.leasehold.spring.internal.stream.Streams;

/** Compares the streams of each lease with the {@link StreamNames} in its state, before this instance can lead. */
record RenamedStreamCheck(LeaseProperties properties, LeaseStores stores, Streams streams) implements SetupCheck {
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
                    first -> names.requireNoRename(count, configured.checkpointsOf(lease, first)::of));
        } else {
            configured.checkState(lease.name(), state -> names.requireNoRename(1, only -> state.snapshot()));
        }
    }
}
