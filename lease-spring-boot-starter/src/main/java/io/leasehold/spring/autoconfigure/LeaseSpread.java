package io.leasehold.spring.autoconfigure;

import io.leasehold.LeaderLease;
import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import java.util.List;

/**
 * Spreads leases over the instances. Each lease has a partition, and the partition's owner gets the first chance to
 * claim the lease. The partitions are only a hint. If they fail, a takeover is slower, but there is never a second
 * leader.
 *
 * <p>If an instance can't lead one of the leases in its share, another instance takes that lease and keeps it. After a
 * lease is added or removed, the shares may be uneven until the next restart.
 *
 * @param leases the leases, in the same order on all instances
 */
record LeaseSpread(List<LeaderLease> leases) implements Partitions.Handler {
    LeaseSpread {
        leases.forEach(lease -> lease.letOthersGoFirst(true));
    }

    @Override
    public void begin(Partition partition) {
        leases.get(partition.number()).letOthersGoFirst(false);
    }

    /** Steps down only if the store is reachable. Otherwise the release would fail, and no instance would lead. */
    @Override
    public void end(Partition partition) {
        LeaderLease lease = leases.get(partition.number());
        lease.letOthersGoFirst(true);
        if (lease.status().reachable()) {
            lease.stepDown();
        }
    }
}
