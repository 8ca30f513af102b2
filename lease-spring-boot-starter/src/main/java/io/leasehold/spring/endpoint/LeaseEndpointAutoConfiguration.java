package io.leasehold.spring.endpoint;

import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaseStores;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.spring.internal.runtime.LeaseInstances;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.stream.Streams;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;

/** Configures the actuator endpoints {@code lease} and {@code leasestate}, if they are exposed. */
@AutoConfiguration(after = LeaseAutoConfiguration.class)
@ConditionalOnClass({OperationInvokerAdvisor.class, ConditionalOnAvailableEndpoint.class})
@ConditionalOnBean(LeaseStores.class)
final class LeaseEndpointAutoConfiguration {

    LeaseEndpointAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    @ConditionalOnAvailableEndpoint
    LeaseEndpoint leaseEndpoint(
            ObjectProvider<LeaderLifecycle> lifecycles,
            ObjectProvider<LeaseInstances> instances,
            ObjectProvider<Partitions> partitioned,
            ObjectProvider<Streams> streams,
            ApplicationContext context) {
        lifecycles.forEach(lifecycle -> ManagedLease.ACCESSOR.get(lifecycle).watch());
        return new LeaseEndpoint(
                lifecycles.stream().toList(),
                instances.getIfAvailable(),
                partitioned.stream().toList(),
                streams.getIfAvailable(),
                LeaseRuntime.of(context),
                context.getEnvironment());
    }

    @Bean
    @ConditionalOnMissingBean
    @ConditionalOnAvailableEndpoint
    LeaseStateEndpoint leaseStateEndpoint(
            ObjectProvider<LeaderLifecycle> lifecycles, ObjectProvider<Partitions> partitioned) {
        return new LeaseStateEndpoint(
                lifecycles.stream().toList(), partitioned.stream().toList());
    }

    @Bean
    @ConditionalOnMissingBean(name = "leaseStateAdvisor")
    @ConditionalOnAvailableEndpoint(LeaseStateEndpoint.class)
    OperationInvokerAdvisor leaseStateAdvisor() {
        return (id, type, parameters, invoker) -> id.toString().equals(LeaseStateEndpoint.ID)
                ? Posted.passTo(invoker, LeaseStateEndpoint.SELECTORS)
                : invoker;
    }

    @Bean
    @ConditionalOnMissingBean(name = "leaseOperationAdvisor")
    @ConditionalOnAvailableEndpoint(LeaseEndpoint.class)
    OperationInvokerAdvisor leaseOperationAdvisor() {
        return (id, type, parameters, invoker) -> id.toString().equals(LeaseEndpoint.ID) && type == OperationType.WRITE
                ? Posted.passTo(invoker, LeaseEndpoint.RULES.selectors())
                : invoker;
    }
}
