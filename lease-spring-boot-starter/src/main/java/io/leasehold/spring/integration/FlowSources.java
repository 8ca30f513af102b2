package io.leasehold.spring.integration;

import static io.leasehold.spring.integration.InboundEndpoint.isFrom;

import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.internal.container.BrokerReceivers;
import io.leasehold.spring.internal.listener.Delivery;
import io.leasehold.spring.internal.listener.Receiver;
import io.leasehold.spring.internal.setup.PrivateFields;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.integration.endpoint.IntegrationConsumer;
import org.springframework.integration.endpoint.SourcePollingChannelAdapter;
import org.springframework.messaging.MessageChannel;

/** The inbound endpoints and bindings, and what becomes of a message that one of them has received. */
final class FlowSources implements Receiver.Finder {
    private static final List<String> BINDERS = List.of(
            InboundEndpoint.INTEGRATION + "amqp.inbound.",
            InboundEndpoint.INTEGRATION + "kafka.inbound.",
            InboundEndpoint.PUB_SUB);

    /** @param endpoint null for a binding, whose binder creates it later */
    record Source(
            String name,
            MessageChannel channel,
            @Nullable AbstractEndpoint endpoint,
            Delivery delivery,
            boolean follows) {}

    private final ApplicationContext context;
    private final HandlerTracer tracer;

    FlowSources(ApplicationContext context, HandlerTracer tracer) {
        this.context = context;
        this.tracer = tracer;
    }

    List<EndpointGroup> followedGroups() {
        return context.getBeanProvider(ListenerSource.class).stream()
                .flatMap(ListenerSource::containers)
                .filter(EndpointGroup.class::isInstance)
                .map(EndpointGroup.class::cast)
                .filter(EndpointGroup::isFollowed)
                .toList();
    }

    /** The names of the groups that follow a lease, and of their endpoints. */
    Set<String> following() {
        Set<String> following = new HashSet<>();
        for (EndpointGroup group : followedGroups()) {
            following.add(group.name());
            group.endpoints().forEach(endpoint -> following.add(endpoint.getBeanName()));
        }
        return following;
    }

    List<Source> all(FlowGraph graph) {
        Set<String> following = following();
        Map<String, AbstractEndpoint> endpoints = EndpointCatalog.endpointsOf(context);
        List<Source> all = new ArrayList<>();
        graph.sources().forEach((name, channel) -> {
            AbstractEndpoint endpoint = endpoints.get(name);
            Delivery delivery = endpoint == null ? tracer.bindings().deliveryOf(name) : deliveryOf(endpoint);
            all.add(new Source(name, channel, endpoint, delivery, following.contains(name)));
        });
        return all;
    }

    /** Omits the adapters of unknown libraries, which may well give each instance its own copy. */
    @Override
    public Stream<Receiver> receivers() {
        FlowGraph graph = tracer.graph();
        return all(graph).stream()
                .filter(source -> !source.follows() && !isUnknownAdapter(source))
                .map(source -> receiverOf(source, graph));
    }

    static boolean isUnknownAdapter(Source source) {
        return source.delivery() == Delivery.UNKNOWN && !(source.endpoint() instanceof SourcePollingChannelAdapter);
    }

    private Receiver receiverOf(Source source, FlowGraph graph) {
        AbstractEndpoint endpoint = source.endpoint();
        List<IntegrationConsumer> consumers = graph.consumersOf(graph.downstreamOf(source.channel()));
        List<Object> handlers = new ArrayList<>();
        consumers.forEach(consumer -> handlers.add(consumer.getHandler()));
        if (endpoint == null) {
            handlers.addAll(tracer.bindings().functionsOf(source.name()));
        }
        return new Receiver(
                source.name(),
                source.delivery(),
                endpoint == null ? tracer.bindings().startsByItself(source.name()) : endpoint.isAutoStartup(),
                endpoint == null ? BINDERS : framesOf(endpoint),
                handlers,
                flowsWith(consumers));
    }

    private static List<String> framesOf(AbstractEndpoint endpoint) {
        if (endpoint instanceof SourcePollingChannelAdapter) {
            return List.of(SourcePollingChannelAdapter.class.getName());
        }
        // A server's requests are recognized without its endpoint.
        return InboundEndpoint.isLocal(endpoint)
                ? List.of()
                : List.of(endpoint.getClass().getPackageName() + ".");
    }

    /** The names of the flows that have any of the consumers. */
    List<String> flowsWith(Collection<IntegrationConsumer> consumers) {
        Map<String, AbstractEndpoint> endpoints = EndpointCatalog.endpointsOf(context);
        return EndpointCatalog.flowsOf(context).entrySet().stream()
                .filter(flow -> !Collections.disjoint(FlowGraph.endpointsOf(flow.getValue(), endpoints), consumers))
                .map(Map.Entry::getKey)
                .toList();
    }

    private Delivery deliveryOf(AbstractEndpoint endpoint) {
        if (endpoint instanceof SourcePollingChannelAdapter poller) {
            return ofPolled(InboundEndpoint.sourceOf(poller));
        }
        Object container = containerOf(endpoint);
        if (container != null) {
            return context.getBeanProvider(BrokerReceivers.class).stream()
                    .map(broker -> broker.deliveryOf(container))
                    .filter(delivery -> delivery != Delivery.UNKNOWN)
                    .findFirst()
                    .orElse(Delivery.UNKNOWN);
        }
        if (InboundEndpoint.hasClass(endpoint, InboundEndpoint.PUB_SUB)) {
            return byName(PrivateFields.read(endpoint, "subscriptionName"));
        }
        if (isFrom(endpoint, "redis")) {
            return PrivateFields.read(endpoint, "topics") != null ? Delivery.OWN_COPY : Delivery.UNKNOWN;
        }
        return InboundEndpoint.isLocal(endpoint) ? Delivery.OWN_COPY : Delivery.UNKNOWN;
    }

    /** The listener container of an adapter for RabbitMQ, Kafka or JMS. */
    static @Nullable Object containerOf(AbstractEndpoint endpoint) {
        return PrivateFields.read(endpoint, isFrom(endpoint, "jms") ? "listenerContainer" : "messageListenerContainer");
    }

    /** A source that only reads leaves its items to the leader. */
    private Delivery ofPolled(Object source) {
        if (InboundEndpoint.hasClass(source, InboundEndpoint.PUB_SUB)) {
            return byName(PrivateFields.read(source, "subscriptionName"));
        }
        if (isFrom(source, "amqp")) {
            return byName(PrivateFields.read(source, "queue"));
        }
        if (isFrom(source, "kafka")) {
            Object group = PrivateFields.read(source, "consumerProperties.groupId");
            return PrivateFields.read(source, "consumerProperties.topicPartitions") != null
                    ? Delivery.OWN_COPY
                    : byName(group != null ? group : PrivateFields.read(source, "consumerFactory.configs[group.id]"));
        }
        if (isFrom(source, "jdbc", "file", "mail", "jpa", "mongodb", "feed", "jmx", "resource")) {
            boolean takes = isFrom(source, "mail")
                    || (isFrom(source, "file") && hasSharedFilter(source))
                    || PrivateFields.read(source, "updateSql") != null
                    || Boolean.TRUE.equals(PrivateFields.read(source, "jpaExecutor.deleteAfterPoll"))
                    || PrivateFields.read(source, "updateExpression") != null;
            return takes ? Delivery.SHARED : Delivery.OWN_COPY;
        }
        return Delivery.UNKNOWN;
    }

    static boolean hasSharedFilter(Object source) {
        return Stream.of("scanner.filter", "synchronizer.filter", "filter")
                .anyMatch(path -> FileFilters.at(source, path).areShared());
    }

    private Delivery byName(@Nullable Object destination) {
        return destination instanceof String name ? Delivery.of(name, context.getEnvironment()) : Delivery.UNKNOWN;
    }
}
