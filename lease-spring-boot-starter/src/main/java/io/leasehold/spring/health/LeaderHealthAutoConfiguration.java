package io.leasehold.spring.health;

import io.leasehold.LeaderLease;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.actuate.endpoint.HealthEndpointGroups;
import org.springframework.boot.health.actuate.endpoint.HealthEndpointGroupsPostProcessor;
import org.springframework.boot.health.contributor.HealthContributor;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;

/**
 * The health group {@code leader}, for a load balancer: UP on the holder alone, and no part of the application's own health.
 * Only where {@code management.health.leader.enabled} asks for it.
 */
@AutoConfiguration(
        after = LeaseAutoConfiguration.class,
        beforeName = "org.springframework.boot.health.autoconfigure.actuate.endpoint.HealthEndpointAutoConfiguration")
@ConditionalOnClass({HealthIndicator.class, HealthEndpointGroupsPostProcessor.class, SecurityContext.class})
@ConditionalOnBooleanProperty("management.health.leader.enabled")
@ConditionalOnBean(LeaderLease.class)
@SuppressWarnings("deprecation")
final class LeaderHealthAutoConfiguration {

    LeaderHealthAutoConfiguration() {}

    /** Of several leases it has one part for each, by its name, and is UP as a whole where all are held. */
    @Bean(LeaderHealthGroups.CONTRIBUTOR + "HealthIndicator")
    @ConditionalOnMissingBean(name = LeaderHealthGroups.CONTRIBUTOR + "HealthIndicator")
    HealthContributor leaderHealthIndicator(BeanFactory beans) {
        return Boot4Health.combine(HealthOfLeases.leaders(beans, LeaderHealthIndicator::new));
    }

    @Bean
    @ConditionalOnMissingBean(name = "leaderHealthGroups")
    HealthEndpointGroupsPostProcessor leaderHealthGroups() {
        return groups -> LeaderHealthGroups.addTo(groups, HealthEndpointGroups.class);
    }
}
