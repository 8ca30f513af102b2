package io.leasehold.spring.integration;

import io.leasehold.LeaderLease;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.listener.Acknowledgements;
import io.leasehold.spring.internal.listener.EndpointContainer;
import io.leasehold.spring.internal.listener.GuardedContainer;
import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Phased;
import org.springframework.context.SmartLifecycle;
import org.springframework.integration.channel.ReactiveStreamsSubscribableChannel;
import org.springframework.integration.endpoint.AbstractEndpoint;
import org.springframework.integration.endpoint.AbstractPollingEndpoint;
import org.springframework.integration.endpoint.EventDrivenConsumer;
import org.springframework.integration.endpoint.SourcePollingChannelAdapter;

/**
 * Endpoints that follow a lease as one container. They start in the order of their phases. Sources stop first, so that
 * their last messages still find their consumers.
 */
class EndpointGroup extends ListenerContainer implements EndpointContainer, GuardedContainer, SetupCheck {
    private static final Logger LOG = LoggerFactory.getLogger(EndpointGroup.class);

    private final ApplicationContext context;
    private final boolean matchesWildcard;
    private final Map<AbstractEndpoint, InboundEndpoint> sources = new ConcurrentHashMap<>();
    private final Set<String> outsideSources = ConcurrentHashMap.newKeySet();
    private volatile List<AbstractEndpoint> endpoints = List.of();
    private volatile boolean followed;
    private volatile boolean stopping;
    private volatile boolean stoppedConsumers;

    /** The lifecycle only identifies the container. */
    EndpointGroup(String name, SmartLifecycle identity, boolean matchesWildcard, ApplicationContext context) {
        super(name, identity);
        this.matchesWildcard = matchesWildcard;
        this.context = context;
    }

    @Override
    public final List<AbstractEndpoint> endpoints() {
        return endpoints;
    }

    /** {@link FlowWarnings} fills the set. */
    @Override
    public final Set<String> outsideSources() {
        return outsideSources;
    }

    final void setEndpoints(Collection<AbstractEndpoint> current) {
        endpoints = current.stream()
                .sorted(Comparator.comparingInt(Phased::getPhase))
                .toList();
        sources.keySet().retainAll(current);
    }

    @Override
    public final boolean matchesWildcard() {
        return matchesWildcard;
    }

    /** A polling consumer and a reactive flow work on threads of their own, until the end of the stop. */
    @Override
    public final boolean guardsAllWork() {
        return endpoints.stream()
                .allMatch(endpoint -> InboundEndpoint.isInbound(endpoint)
                        ? !(InboundEndpoint.channelOf(endpoint) instanceof ReactiveStreamsSubscribableChannel)
                        : endpoint instanceof EventDrivenConsumer);
    }

    final boolean isFollowed() {
        return followed;
    }

    final LeaderLease followedLease() {
        return lease();
    }

    final boolean isStopping() {
        return stopping;
    }

    final boolean isContextClosed() {
        return context instanceof ConfigurableApplicationContext configurable && configurable.isClosed();
    }

    final boolean hasStoppedConsumers() {
        return stoppedConsumers;
    }

    final void refuseAfterFailure(Throwable failure) {
        refuseIfTermEnded(failure);
    }

    final Collection<InboundEndpoint> sources() {
        return sources.values();
    }

    final Stream<PollerEndpoint> pollers() {
        return sources().stream().filter(PollerEndpoint.class::isInstance).map(PollerEndpoint.class::cast);
    }

    final boolean delaysShutdown() {
        return stopping && isContextClosed() && pollers().anyMatch(PollerEndpoint::delaysShutdown);
    }

    @Override
    public void check(SetupProblems problems) {
        for (AbstractEndpoint endpoint : endpoints) {
            if (InboundEndpoint.isInbound(endpoint)) {
                WrappedContainers.check(String.valueOf(endpoint.getBeanName()), endpoint, context, problems);
                problems.collect(() -> UnsafeAdapters.check(endpoint, problems));
            }
        }
    }

    @Override
    protected void holdBack() {
        followed = true;
        for (AbstractEndpoint endpoint : endpoints) {
            endpoint.setAutoStartup(false);
            if (InboundEndpoint.isInbound(endpoint)) {
                guard(endpoint);
            }
        }
    }

    final InboundEndpoint guard(AbstractEndpoint endpoint) {
        InboundEndpoint source = sources.computeIfAbsent(endpoint, added -> InboundEndpoint.of(added, this, context));
        source.guard(this);
        return source;
    }

    @Override
    protected boolean startsByItself() {
        return endpoints.stream().anyMatch(SmartLifecycle::isAutoStartup);
    }

    @Override
    protected boolean isRunning() {
        return !stopping && endpoints.stream().anyMatch(SmartLifecycle::isRunning);
    }

    @Override
    protected @Nullable String failure() {
        return sources().stream()
                .map(InboundEndpoint::failure)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }

    @Override
    protected boolean isDisconnected() {
        Duration ttl = lease().settings().ttl();
        // Asks every source, because some check their connection only when they are asked.
        return sources().stream()
                .filter(InboundEndpoint::isActive)
                .map(source -> source.isDisconnected(ttl))
                .reduce(false, Boolean::logicalOr);
    }

    @Override
    protected void start() {
        sources().forEach(InboundEndpoint::beforeStart);
        endpoints.forEach(SmartLifecycle::start);
        stoppedConsumers = false;
    }

    @Override
    protected void stop(Runnable whenStopped) {
        stopping = true;
        try {
            stopSources();
            Acknowledgements.awaitSent(name(), this::awaitQuiet, this::isFlushing, this::finishedPrefetched);
            stopConsumers();
        } finally {
            stopping = false;
        }
        whenStopped.run();
    }

    private void stopSources() {
        List<PollerEndpoint> pollers = new ArrayList<>();
        Map<AbstractPollingEndpoint, Long> paused = new HashMap<>();
        try {
            // Stops all sources before waiting, because a running source could keep the group busy forever.
            for (AbstractEndpoint endpoint : endpoints.reversed()) {
                if (endpoint instanceof SourcePollingChannelAdapter poller) {
                    // Pauses the poller, because a stop would interrupt its current message.
                    paused.put(poller, poller.getMaxMessagesPerPoll());
                    if (sources.get(poller) instanceof PollerEndpoint counted) {
                        counted.beginStop();
                        pollers.add(counted);
                    } else {
                        poller.setMaxMessagesPerPoll(0);
                    }
                } else if (InboundEndpoint.isInbound(endpoint)) {
                    stop(endpoint);
                }
            }
            // Asks every poller, because each one ends its own poll when its time is up.
            waitWhile(() -> pollers.stream().map(PollerEndpoint::delaysStop).reduce(false, Boolean::logicalOr));
            awaitQuiet();
            paused.keySet().forEach(this::stop);
        } finally {
            paused.forEach(AbstractPollingEndpoint::setMaxMessagesPerPoll);
        }
    }

    private void stopConsumers() {
        List<AbstractEndpoint> consumers = new ArrayList<>(endpoints.reversed());
        consumers.removeIf(InboundEndpoint::isInbound);
        stoppedConsumers = !consumers.isEmpty();
        awaitQuiet();
        consumers.forEach(this::stop);
    }

    private void stop(AbstractEndpoint endpoint) {
        try {
            InboundEndpoint source = sources.get(endpoint);
            if (source == null) {
                endpoint.stop();
            } else {
                source.stop(lease());
            }
        } catch (RuntimeException e) {
            // The endpoint still counts as running, so the stop is retried.
            LOG.warn("Endpoint {} of listener {} could not be stopped", endpoint.getComponentName(), name(), e);
        }
    }

    private long finishedPrefetched() {
        return sources().stream().mapToLong(InboundEndpoint::finishedPrefetched).sum();
    }

    private boolean isFlushing() {
        return sources().stream().anyMatch(InboundEndpoint::isFlushing);
    }
}
