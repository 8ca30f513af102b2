package io.leasehold.spring.integration;

import io.leasehold.spring.internal.listener.HandlerSources.Handler;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.integration.channel.ReactiveStreamsSubscribableChannel;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.integration.endpoint.EventDrivenConsumer;
import org.springframework.messaging.MessageChannel;
import org.springframework.scheduling.annotation.Scheduled;

/** Warns at startup about flows in which the guard can't keep a message from being lost. */
final class FlowWarnings implements ApplicationListener<ContextRefreshedEvent> {
    private static final Logger LOG = LoggerFactory.getLogger(FlowWarnings.class);

    private final ConfigurableApplicationContext context;

    FlowWarnings(ConfigurableApplicationContext context) {
        this.context = context;
    }

    @Override
    public void onApplicationEvent(ContextRefreshedEvent event) {
        if (event.getApplicationContext().equals(context)) {
            context.getBeanProvider(HandlerTracer.class).ifAvailable(this::check);
        }
    }

    private void check(HandlerTracer tracer) {
        FlowSources sources = context.getBean(FlowSources.class);
        List<EndpointGroup> followed = sources.followedGroups();
        Set<String> following = sources.following();
        followed.forEach(group -> checkGroup(group, tracer.graph(), following));
        if (!tracer.skippable().isEmpty()) {
            Set<String> unknown = sources.all(tracer.graph()).stream()
                    .filter(source -> !source.follows() && FlowSources.isUnknownAdapter(source))
                    .map(FlowSources.Source::name)
                    .collect(Collectors.toSet());
            tracer.skippable().forEach(method -> checkCallers(method, tracer, unknown));
        }
    }

    private static void checkGroup(EndpointGroup group, FlowGraph graph, Set<String> following) {
        Set<String> warnings = new LinkedHashSet<>(group.warnings());
        for (AbstractEndpoint endpoint : group.endpoints()) {
            MessageChannel first = InboundEndpoint.channelOf(endpoint);
            if (first != null) {
                graph.downstreamOf(first).stream()
                        .filter(FlowWarnings::changesThread)
                        .forEach(channel -> warnings.add(
                                "Its messages change threads in " + channel + ". A hand-over doesn't wait for"
                                        + " them, and can't return them to the source. Use a DirectChannel"));
            } else if (endpoint instanceof EventDrivenConsumer consumer) {
                List<String> sources = graph.sourcesOf(consumer.getInputChannel());
                group.outsideSources().addAll(sources);
                sources.stream()
                        .filter(source -> !following.contains(source))
                        .forEach(source -> warnings.add(
                                "Its source '" + source + "' doesn't follow it, so a standby receives messages"
                                        + " while this consumer is stopped. Add the source to"
                                        + " lease.listeners"));
            }
        }
        group.endpoints().forEach(own -> group.outsideSources().remove(String.valueOf(own.getBeanName())));
        group.outsideSources().remove(group.name());
        warnings.forEach(warning -> LOG.warn("Listener {} follows the lease. {}", group.name(), warning));
    }

    private static boolean changesThread(MessageChannel channel) {
        return MemoryChannelCheck.holdsMessagesInMemory(channel)
                || channel instanceof ReactiveStreamsSubscribableChannel;
    }

    /**
     * Warns if the method's bean is used by the flow of an unknown adapter on every instance. Such an adapter may give each
     * instance its own copy, so it isn't refused.
     */
    private void checkCallers(Handler method, HandlerTracer tracer, Set<String> unknown) {
        if (AnnotatedElementUtils.hasAnnotation(method.method(), Scheduled.class)) {
            return;
        }
        List<String> sources = Stream.concat(
                        Stream.of(method.beanName()),
                        Stream.of(context.getBeanFactory().getDependentBeans(method.beanName())))
                .flatMap(caller -> tracer.sourcesOfBean(caller).stream())
                .filter(unknown::contains)
                .distinct()
                .toList();
        if (!sources.isEmpty()) {
            LOG.warn(
                    "If messages of {} reach the @LeaderOnly method {}, a standby skips the call and acknowledges them. In that case, add these sources to lease.listeners",
                    sources,
                    method);
        }
    }
}
