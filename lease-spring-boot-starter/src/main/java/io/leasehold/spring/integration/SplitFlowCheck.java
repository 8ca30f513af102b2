package io.leasehold.spring.integration;

import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.store.LeaseConfigurationException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.springframework.integration.endpoint.EventDrivenConsumer;
import org.springframework.integration.endpoint.IntegrationConsumer;

/** Refuses a consumer that stops apart from its poller. Containers stop in parallel, so the poller's last item finds no consumer. */
record SplitFlowCheck(HandlerTracer tracer, FlowSources sources) implements SetupCheck {

    @Override
    public void check(SetupProblems problems) {
        List<EndpointGroup> followed = sources.followedGroups();
        Set<String> pollers = followed.stream()
                .flatMap(EndpointGroup::pollers)
                .filter(poller -> !poller.keepsFailedItems())
                .map(InboundEndpoint::name)
                .collect(Collectors.toSet());
        if (pollers.isEmpty()) {
            return;
        }
        FlowGraph graph = tracer.graph();
        graph.sources().forEach((poller, first) -> {
            if (pollers.contains(poller)) {
                List<IntegrationConsumer> consumers = graph.consumersOf(graph.upToQueues(first));
                followed.stream()
                        .filter(group -> stopsApart(group, poller, consumers))
                        .forEach(group -> problems.add(refusal(group, poller)));
            }
        });
    }

    private static boolean stopsApart(EndpointGroup group, String poller, List<IntegrationConsumer> consumers) {
        return group.pollers().noneMatch(own -> own.name().equals(poller))
                && group.endpoints().stream()
                        .anyMatch(endpoint ->
                                endpoint instanceof EventDrivenConsumer consumer && consumers.contains(consumer));
    }

    private static LeaseConfigurationException refusal(EndpointGroup group, String poller) {
        return new LeaseConfigurationException(
                "The listener '" + group.name() + "' consumes the messages of the poller '" + poller
                        + "', but stops apart from it, so a hand-over can lose the poller's last items.",
                "Give the poller and its consumers the same role. Or let only the pollers follow the lease: take the role"
                        + " from the consumers, and name each poller instead of its flow in lease.listeners.");
    }
}
