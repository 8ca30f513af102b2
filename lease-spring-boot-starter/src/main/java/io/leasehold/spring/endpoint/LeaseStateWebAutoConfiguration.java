package io.leasehold.spring.endpoint;

import java.util.List;
import java.util.function.Predicate;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.autoconfigure.web.ManagementContextConfiguration;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.util.function.SingletonSupplier;

/**
 * Removes the query from requests to {@link LeaseStateEndpoint}. The actuator merges query parameters into the posted JSON
 * before an operation sees it, so they would become entries of the state.
 */
@ManagementContextConfiguration(proxyBeanMethods = false)
@ConditionalOnAvailableEndpoint(LeaseStateEndpoint.class)
final class LeaseStateWebAutoConfiguration {

    LeaseStateWebAutoConfiguration() {}

    /** Lazy, because servlet filters are created before the beans that endpoints need. */
    private static Predicate<String> statePaths(ObjectProvider<PathMappedEndpoints> endpoints) {
        SingletonSupplier<PathMappedEndpoints> mapped =
                SingletonSupplier.of(() -> endpoints.getIfAvailable(() -> new PathMappedEndpoints("", List.of())));
        EndpointId id = EndpointId.of(LeaseStateEndpoint.ID);
        return path -> {
            String root = mapped.obtain().getPath(id);
            return root != null && path.startsWith(root + "/");
        };
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
    static class ServletConfiguration {
        @Bean
        @ConditionalOnMissingBean
        ServletQueryFilter leaseStateQueryFilter(ObjectProvider<PathMappedEndpoints> endpoints) {
            return new ServletQueryFilter(statePaths(endpoints));
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.REACTIVE)
    static class ReactiveConfiguration {
        @Bean
        @ConditionalOnMissingBean
        ReactiveQueryFilter leaseStateQueryFilter(ObjectProvider<PathMappedEndpoints> endpoints) {
            return new ReactiveQueryFilter(statePaths(endpoints));
        }
    }
}
