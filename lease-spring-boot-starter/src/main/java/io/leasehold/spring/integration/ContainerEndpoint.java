package io.leasehold.spring.integration;

import io.leasehold.spring.internal.listener.ContainerConnections;
import io.leasehold.spring.internal.listener.EndpointStop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

/**
 * An endpoint that wraps a listener container, and doesn't expose it. A binding's container is recognized by its
 * destination. Any other container is found if it is injected into the endpoint, or belongs to the same flow.
 */
class ContainerEndpoint extends InboundEndpoint {
    private final SingletonSupplier<List<ContainerConnections>> technologies;
    private final SingletonSupplier<List<Object>> relatedBeans;
    private volatile @Nullable Origin origin;

    ContainerEndpoint(AbstractEndpoint endpoint, ApplicationContext context) {
        super(endpoint);
        this.technologies =
                SingletonSupplier.of(() -> context.getBeanProvider(ContainerConnections.class, false).stream()
                        .toList());
        this.relatedBeans = SingletonSupplier.of(() -> relatedBeans(endpoint, context));
    }

    private static List<Object> relatedBeans(AbstractEndpoint endpoint, ApplicationContext context) {
        List<Object> related = new ArrayList<>();
        String name = Objects.requireNonNullElse(endpoint.getBeanName(), "");
        if (context.getAutowireCapableBeanFactory() instanceof ConfigurableBeanFactory beans) {
            Stream.of(beans.getDependenciesForBean(name))
                    .flatMap(dependency -> Stream.ofNullable(beans.getSingleton(dependency)))
                    .forEach(related::add);
        }
        EndpointCatalog.flowsOf(context).values().stream()
                .map(IntegrationFlow::getIntegrationComponents)
                .filter(components -> components.containsKey(endpoint) || components.containsValue(name))
                .map(Map::keySet)
                .forEach(related::addAll);
        return related;
    }

    @Override
    void bound(Origin origin) {
        this.origin = origin;
    }

    /**
     * If several containers match, all have to be disconnected. A running message counts as a connection, because its
     * consumer reconnects only afterwards.
     */
    @Override
    final boolean isDisconnected(Duration ttl) {
        List<Boolean> disconnected = technologies.obtain().stream()
                .flatMap(technology -> candidates(technology)
                        .filter(technology::isRunningContainer)
                        .map(technology::isDisconnected))
                .toList();
        return !disconnected.isEmpty() && !disconnected.contains(false) && !handlesMessages();
    }

    /** Returns null unless exactly one running container matches. */
    final @Nullable EndpointStop containerStop(ApplicationContext context) {
        List<EndpointStop> stops = technologies.obtain().stream()
                .flatMap(technology -> candidates(technology)
                        .filter(technology::isRunningContainer)
                        .distinct()
                        .flatMap(container -> Stream.ofNullable(technology.stopOf(container, context))))
                .toList();
        return stops.size() == 1 ? stops.get(0) : null;
    }

    private Stream<?> candidates(ContainerConnections technology) {
        Origin binding = origin;
        return binding == null
                ? relatedBeans.obtain().stream()
                : technology.reading(destinationsOf(binding), binding.group());
    }

    /** A binding that multiplexes has a list of destinations. A pattern can contain commas too. */
    private static Set<String> destinationsOf(Origin binding) {
        List<String> names = new ArrayList<>(List.of(StringUtils.tokenizeToStringArray(binding.destination(), ",")));
        names.add(binding.destination());
        return Set.copyOf(names);
    }
}
