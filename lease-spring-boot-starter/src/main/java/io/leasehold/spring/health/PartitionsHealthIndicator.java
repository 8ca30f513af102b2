package io.leasehold.spring.health;

import io.leasehold.partition.Partitions;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;

/** The health of some partitions: UNKNOWN while this instance can't see the others. Costs no I/O. */
final class PartitionsHealthIndicator extends AbstractHealthIndicator {
    private final Partitions partitions;

    PartitionsHealthIndicator(Partitions partitions) {
        this.partitions = partitions;
    }

    @Override
    protected void doHealthCheck(Health.Builder builder) {
        Partitions.Status status = partitions.status();
        builder.up()
                .withDetail("partitions", status.total())
                .withDetail("held", status.held())
                .withDetail("share", status.share())
                .withDetail("free", status.free())
                .withDetail("unconfirmedRenewals", partitions.unverifiedRenews())
                .withDetail("unconfirmedStreak", partitions.unverifiedStreak());
        if (status.failure() != null) {
            builder.unknown().withDetail("reason", status.failure());
        }
    }
}
