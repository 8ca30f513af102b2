package io.leasehold.spring.health;

import io.leasehold.LeaderLease;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;

/**
 * Tells who leads, for a load balancer that is to reach the holder only: UP there until its surrender begins, OUT_OF_SERVICE
 * anywhere else. Costs no I/O. Safe for use by several threads.
 *
 * <p>Not guaranteed: that a request which was sent here on the strength of it arrives while the lease is still held. This class needs
 * Spring Boot 4.
 */
public final class LeaderHealthIndicator extends AbstractHealthIndicator {
    private final LeaderLease lease;

    /**
     * Creates the indicator.
     *
     * @param lease the lease
     * @deprecated Set {@code management.health.leader.enabled=true}.
     */
    @Deprecated
    public LeaderHealthIndicator(LeaderLease lease) {
        this.lease = lease;
    }

    @Override
    protected void doHealthCheck(Health.Builder builder) {
        Boot4Health.copy(HealthOfLeases.leader(lease), builder);
    }
}
