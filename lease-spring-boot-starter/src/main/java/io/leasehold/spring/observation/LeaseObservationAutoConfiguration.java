package io.leasehold.spring.observation;

import io.leasehold.LeaderLease;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.micrometer.observation.ObservationRegistry;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;

/**
 * Reports the operations of all leases to the application's {@link ObservationRegistry}. If the application has a meter
 * registry, Spring Boot also records them as timers.
 */
@AutoConfiguration(
        after = LeaseAutoConfiguration.class,
        afterName = {
            "org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration",
            "org.springframework.boot.actuate.autoconfigure.observation.ObservationAutoConfiguration"
        })
@ConditionalOnClass(ObservationRegistry.class)
@ConditionalOnBean(LeaderLease.class)
final class LeaseObservationAutoConfiguration {

    LeaseObservationAutoConfiguration() {}

    /** The bean is eager, because no other bean depends on it. It adds itself to the leases. */
    @Bean
    @Lazy(false)
    @ConditionalOnMissingBean
    @ConditionalOnBean(ObservationRegistry.class)
    @SuppressWarnings("deprecation")
    LeaseObservations leaseObservations(
            ObjectProvider<LeaderLease> leases,
            ObservationRegistry registry,
            ObjectProvider<LeaseObservationConvention> convention) {
        LeaseObservations observations = new LeaseObservations(registry, convention.getIfAvailable());
        leases.stream().forEach(lease -> lease.addObserver(observations));
        return observations;
    }
}
