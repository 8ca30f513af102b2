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

/** The health of the leases, with partitions or without, where Spring Boot's health module is there; {@code management.health.lease.enabled} turns it off. */
@AutoConfiguration(after = LeaseAutoConfiguration.class)
@ConditionalOnClass(HealthIndicator.class)
final class LeaseHealthAutoConfiguration {

    LeaseHealthAutoConfiguration() {}

    /** The component is {@code lease}; of several leases it has one part for each, by its name. */
    @Bean
    @ConditionalOnBean(LeaderLifecycle.class)
    @ConditionalOnMissingBean(name = "leaseHealthIndicator")
    @ConditionalOnEnabledHealthIndicator("lease")
    HealthContributor leaseHealthIndicator(BeanFactory beans) {
        return Boot4Health.of(HealthOfLeases.leases(beans));
    }

    /** The component is {@code partitions}; with several such leases it has one part for each, by its name. */
    @Bean
    @ConditionalOnBean(Partitions.class)
    @ConditionalOnMissingBean(name = "partitionsHealthIndicator")
    @ConditionalOnEnabledHealthIndicator("lease")
    HealthContributor partitionsHealthIndicator(BeanFactory beans) {
        return Boot4Health.of(HealthOfLeases.partitions(beans));
    }
}
