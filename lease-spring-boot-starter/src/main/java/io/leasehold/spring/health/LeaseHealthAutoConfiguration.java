package io.leasehold.spring.health;

import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.autoconfigure.contributor.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.health.contributor.HealthContributor;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;

/** Adds leases and partitions to the application's health, unless {@code management.health.lease.enabled} is false. */
@AutoConfiguration(after = LeaseAutoConfiguration.class)
@ConditionalOnClass(HealthIndicator.class)
final class LeaseHealthAutoConfiguration {

    LeaseHealthAutoConfiguration() {}

    /** The health component {@code lease}. With several leases, it has a nested component for each. */
    @Bean
    @ConditionalOnBean(LeaderLifecycle.class)
    @ConditionalOnMissingBean(name = "leaseHealthIndicator")
    @ConditionalOnEnabledHealthIndicator("lease")
    HealthContributor leaseHealthIndicator(BeanFactory beans) {
        return Boot4Health.of(HealthOfLeases.leases(beans));
    }

    /** The health component {@code partitions}. With several partitioned leases, it has a nested component for each. */
    @Bean
    @ConditionalOnBean(Partitions.class)
    @ConditionalOnMissingBean(name = "partitionsHealthIndicator")
    @ConditionalOnEnabledHealthIndicator("lease")
    HealthContributor partitionsHealthIndicator(BeanFactory beans) {
        return Boot4Health.of(HealthOfLeases.partitions(beans));
    }
}
