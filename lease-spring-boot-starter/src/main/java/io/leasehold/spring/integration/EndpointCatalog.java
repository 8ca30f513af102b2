package io.leasehold.spring.integration;

import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.internal.listener.ListenerNames;
import io.leasehold.spring.internal.setup.SetupProblems;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.SingletonBeanRegistry;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.endpoint.AbstractEndpoint;

/**
 * Offers the endpoint beans as containers: each role, each inbound endpoint, and each flow that has an inbound
 * endpoint.
 */
final class EndpointCatalog implements ListenerSource {
    /** The suffix of the poller's bean name for a {@code Supplier}'s output binding in Spring Cloud Stream. */
    private static final String OUTPUT_BINDING = "_spca";

    private final ApplicationContext context;
    private final Map<String, EndpointGroup> groups = new LinkedHashMap<>();

    EndpointCatalog(ApplicationContext context) {
        this.context = context;
    }

    /** The endpoints by bean name. */
    static Map<String, AbstractEndpoint> endpointsOf(ApplicationContext context) {
        return context.getBeansOfType(AbstractEndpoint.class, false, false);
    }

    /**
     * Returns only the flows that exist already. The flows of Spring Cloud Stream fail if they are created before their
     * bindings.
     */
    static Map<String, IntegrationFlow> flowsOf(ApplicationContext context) {
        SingletonBeanRegistry singletons = (SingletonBeanRegistry) context.getAutowireCapableBeanFactory();
        Map<String, IntegrationFlow> flows = new LinkedHashMap<>();
        for (String name : context.getBeanNamesForType(IntegrationFlow.class, false, false)) {
            if (singletons.containsSingleton(name) && context.getBean(name) instanceof IntegrationFlow flow) {
                flows.put(name, flow);
            }
        }
        return flows;
    }

    @Override
    public Stream<EndpointGroup> containers() {
        Map<String, AbstractEndpoint> endpoints = endpointsOf(context);
        Map<String, List<AbstractEndpoint>> members = new LinkedHashMap<>();
        endpoints.forEach((name, endpoint) -> {
            if (endpoint.getRole() != null) {
                members.computeIfAbsent(ListenerNames.ROLE + endpoint.getRole(), role -> new ArrayList<>())
                        .add(endpoint);
            }
            if (InboundEndpoint.isInbound(endpoint)) {
                members.put(name, List.of(endpoint));
            }
        });
        flowsOf(context).forEach((name, flow) -> {
            List<AbstractEndpoint> ofFlow = FlowGraph.endpointsOf(flow, endpoints);
            if (ofFlow.stream().anyMatch(InboundEndpoint::isInbound)) {
                members.put(name, ofFlow);
            }
        });
        return update(members, endpoints.keySet()).stream();
    }

    private synchronized List<EndpointGroup> update(
            Map<String, List<AbstractEndpoint>> members, Set<String> endpoints) {
        members.forEach((name, ofGroup) ->
                groups.computeIfAbsent(name, added -> create(name, ofGroup.get(0), endpoints.contains(name))));
        // A flow can be removed at runtime, and the next term must not start its endpoints.
        groups.forEach((name, group) -> group.setEndpoints(members.getOrDefault(name, List.of())));
        groups.values().removeIf(group -> group.endpoints().isEmpty() && !group.isFollowed());
        return List.copyOf(groups.values());
    }

    private EndpointGroup create(String name, AbstractEndpoint first, boolean isEndpoint) {
        if (name.startsWith(ListenerNames.ROLE)) {
            return new IntegrationEndpoints(name.substring(ListenerNames.ROLE.length()), first, context);
        }
        boolean matchesWildcard = isEndpoint
                && first.getRole() == null
                && first.isAutoStartup()
                && (!InboundEndpoint.isLocal(first)
                        || (SetupProblems.of(context).isClosed()
                                && SocketClients.onlyReads(first, (ConfigurableListableBeanFactory)
                                        context.getAutowireCapableBeanFactory())))
                && !name.endsWith(OUTPUT_BINDING);
        return new EndpointGroup(name, first, matchesWildcard, context);
    }
}
