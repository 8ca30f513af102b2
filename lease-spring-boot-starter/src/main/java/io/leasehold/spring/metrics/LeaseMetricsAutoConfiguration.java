package io.leasehold.spring.metrics;

import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaseStores;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.internal.stream.Streams;
import io.micrometer.core.instrument.binder.MeterBinder;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;

/** Configures the meters of all leases if Micrometer is present. Spring Boot binds them to the registries. */
@AutoConfiguration(after = LeaseAutoConfiguration.class)
@ConditionalOnClass(MeterBinder.class)
@ConditionalOnBean(LeaseStores.class)
final class LeaseMetricsAutoConfiguration {

    LeaseMetricsAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean(name = "leaseMetrics")
    LeaseMetrics leaseMetrics(ObjectProvider<LeaderLifecycle> leases, ObjectProvider<Partitions> partitioned) {
        return new LeaseMetrics(leases::stream, partitioned::stream);
    }

    @Bean
    @ConditionalOnMissingBean(name = "leaseWorkMetrics")
    WorkMetrics leaseWorkMetrics(ObjectProvider<LeaderLifecycle> leases, ObjectProvider<Streams> streams) {
        return new WorkMetrics(leases::stream, streams::stream, LeaseMetrics.IN_A_SECOND);
    }
}
