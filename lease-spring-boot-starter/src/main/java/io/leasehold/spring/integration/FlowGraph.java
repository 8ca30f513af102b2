package io.leasehold.spring.integration;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.integration.endpoint.IntegrationConsumer;
import org.springframework.integration.handler.CompositeMessageHandler;
import org.springframework.integration.handler.DiscardingMessageHandler;
import org.springframework.integration.router.RecipientListRouter;
import org.springframework.integration.support.management.MappingMessageRouterManagement;
import org.springframework.messaging.MessageChannel;
import org.springframework.messaging.MessageHandler;
import org.springframework.messaging.PollableChannel;
import org.springframework.messaging.core.DestinationResolutionException;

/** A snapshot of the links between channels. It omits routes that are chosen at runtime or by application code. */
final class FlowGraph {
    private static final Logger LOG = LoggerFactory.getLogger(FlowGraph.class);

    private final ApplicationContext context;
    private final Map<MessageChannel, Set<MessageChannel>> next = new HashMap<>();
    private final Map<String, MessageChannel> sources = new LinkedHashMap<>();
    private final List<IntegrationConsumer> consumers = new ArrayList<>();

    FlowGraph(ApplicationContext context, Bindings bindings) {
        this.context = context;
        sources.putAll(bindings.channels());
        EndpointCatalog.endpointsOf(context).forEach((name, endpoint) -> {
            try {
                add(name, endpoint);
            } catch (DestinationResolutionException e) {
                LOG.debug("A channel of the endpoint {} doesn't exist yet", name, e);
            }
        });
    }

    /** The endpoints that a flow has registered. */
    static List<AbstractEndpoint> endpointsOf(IntegrationFlow flow, Map<String, AbstractEndpoint> all) {
        Map<Object, ?> components = flow.getIntegrationComponents();
        return all.entrySet().stream()
                .filter(bean -> components.containsKey(bean.getValue()) || components.containsValue(bean.getKey()))
                .map(Map.Entry::getValue)
                .toList();
    }

    /** The names of the inbound endpoints and bindings whose messages can reach a channel. */
    List<String> sourcesOf(MessageChannel channel) {
        return sources.entrySet().stream()
                .filter(source -> downstreamOf(source.getValue()).contains(channel))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** The first channel of each inbound endpoint and binding, by its name. */
    Map<String, MessageChannel> sources() {
        return sources;
    }

    List<IntegrationConsumer> consumersOf(Set<MessageChannel> channels) {
        return consumers.stream()
                .filter(consumer -> channels.contains(consumer.getInputChannel()))
                .toList();
    }

    /** The channel, and all channels that its messages can reach. */
    Set<MessageChannel> downstreamOf(MessageChannel first) {
        return reach(first, channel -> true);
    }

    /** Like {@link #downstreamOf}, but it ends at each queue, which takes a message even if its consumer is stopped. */
    Set<MessageChannel> upToQueues(MessageChannel first) {
        return reach(first, channel -> !(channel instanceof PollableChannel));
    }

    private Set<MessageChannel> reach(MessageChannel first, Predicate<MessageChannel> passes) {
        Set<MessageChannel> reached = new LinkedHashSet<>();
        visit(first, passes, reached);
        return reached;
    }

    private void visit(MessageChannel channel, Predicate<MessageChannel> passes, Set<MessageChannel> reached) {
        if (reached.add(channel) && passes.test(channel)) {
            next.getOrDefault(channel, Set.of()).forEach(following -> visit(following, passes, reached));
        }
    }

    private void add(String name, AbstractEndpoint endpoint) {
        MessageChannel channel = InboundEndpoint.channelOf(endpoint);
        if (channel != null) {
            sources.put(name, channel);
        } else if (endpoint instanceof IntegrationConsumer consumer) {
            consumers.add(consumer);
            addHandler(consumer.getInputChannel(), consumer.getHandler());
            link(consumer.getInputChannel(), consumer.getOutputChannel());
        }
    }

    private void addHandler(MessageChannel input, MessageHandler handler) {
        if (handler instanceof CompositeMessageHandler chain) {
            chain.getHandlers().forEach(each -> addHandler(input, each));
        }
        if (handler instanceof DiscardingMessageHandler filter) {
            link(input, filter.getDiscardChannel());
        }
        if (handler instanceof MappingMessageRouterManagement router) {
            router.getChannelMappings().values().stream()
                    .filter(name -> context.containsBean(name) && context.isTypeMatch(name, MessageChannel.class))
                    .forEach(name -> link(input, context.getBean(name, MessageChannel.class)));
        }
        if (handler instanceof RecipientListRouter router) {
            router.getRecipients().forEach(recipient -> link(input, recipient.getChannel()));
        }
    }

    private void link(MessageChannel from, @Nullable MessageChannel to) {
        if (to != null) {
            next.computeIfAbsent(from, added -> new LinkedHashSet<>()).add(to);
        }
    }
}
