package io.leasehold.spring.endpoint;

import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.autoconfigure.web.ManagementContextConfiguration;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;

/** Registers the filter that applies the {@link RequestRules} on the actuator's web server. */
@ManagementContextConfiguration(proxyBeanMethods = false)
@Conditional(LeaseWebAutoConfiguration.OnAnyEndpoint.class)
final class LeaseWebAutoConfiguration {

    LeaseWebAutoConfiguration() {}

    static final class OnAnyEndpoint extends AnyNestedCondition {
        OnAnyEndpoint() {
            super(ConfigurationPhase.PARSE_CONFIGURATION);
        }

        @ConditionalOnAvailableEndpoint(LeaseEndpoint.class)
        static final class OfLeases {}

        @ConditionalOnAvailableEndpoint(LeaseStateEndpoint.class)
        static final class OfStates {}
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    static class ServletConfiguration {
        @Bean
        @ConditionalOnMissingBean
        ServletRequestFilter leaseRequestFilter(
                ObjectProvider<PathMappedEndpoints> endpoints, ObjectProvider<LeaseStateEndpoint> state) {
            return new ServletRequestFilter(new EndpointRoutes(endpoints, state));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    static class ReactiveConfiguration {
        @Bean
        @ConditionalOnMissingBean
        ReactiveRequestFilter leaseRequestFilter(
                ObjectProvider<PathMappedEndpoints> endpoints, ObjectProvider<LeaseStateEndpoint> state) {
            return new ReactiveRequestFilter(new EndpointRoutes(endpoints, state));
        }
    }
}
