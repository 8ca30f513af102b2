package io.leasehold.spring.internal.container;

import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.internal.listener.Delivery;
import io.leasehold.spring.internal.listener.ListenerOwner;
import io.leasehold.spring.internal.listener.Receiver;
import io.leasehold.spring.internal.runtime.Waits;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;

/** Finds the containers of one broker that follow no lease. Thread-safe. */
public abstract class BrokerReceivers implements Receiver.Finder {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(1);

    private final ApplicationContext context;
    private final String source;
    private final List<String> frames;

    /**
     * @param source the name of the broker's {@link ListenerSource} bean
     * @param frames the packages of its containers
     */
    protected BrokerReceivers(ApplicationContext context, String source, String... frames) {
        this.context = context;
        this.source = source;
        this.frames = List.of(frames);
    }

    /** Unknown unless the object is a container of this broker. */
    public abstract Delivery deliveryOf(Object container);

    protected final Delivery byName(@Nullable String destination) {
        return Delivery.of(destination, context.getEnvironment());
    }

    /** The container's listeners. Empty if it hides them, or belongs to another broker. */
    protected List<?> listenersOf(ListenerContainer container) {
        return container instanceof ListenerOwner owner ? owner.listeners().toList() : List.of();
    }

    private Stream<ListenerContainer> containers() {
        return context.getBean(source, ListenerSource.class).containers().map(ListenerContainer.class::cast);
    }

    @Override
    public final Stream<Receiver> receivers() {
        ContextLeases leases = context.getBean(ContextLeases.class);
        return containers()
                .filter(container -> !leases.isFollowedBy(container))
                .map(this::receiverOf)
                .filter(receiver -> !receiver.handlers().isEmpty());
    }

    private Receiver receiverOf(ListenerContainer container) {
        ContainerAdapter adapter = ContainerAdapter.ACCESSOR.get(container);
        return new Receiver(
                container.name(),
                deliveryOf(adapter.lifecycle()) == Delivery.SHARED ? Delivery.SHARED : Delivery.OWN_COPY,
                adapter.startsByItself() || adapter.lifecycle().isRunning(),
                frames,
                listenersOf(container),
                List.of(container.name()));
    }

    @Override
    public final List<String> frames() {
        return frames;
    }

    /** The broker counts the attempts of a returned message, so the containers stop before it is returned. */
    @Override
    public final void select(List<Receiver> receivers) {
        ContextLeases leases = context.getBean(ContextLeases.class);
        List<ContainerAdapter> running = containers()
                .filter(container ->
                        receivers.stream().anyMatch(each -> each.name().equals(container.name())))
                .map(ContainerAdapter.ACCESSOR::get)
                .filter(ContainerAdapter::isRunning)
                .toList();
        if (!running.isEmpty()
                && leases.select(running.stream().map(ContainerAdapter::name).toList())) {
            Waits.pollWhile(() -> running.stream().anyMatch(ContainerAdapter::isRunning), STOP_TIMEOUT);
        }
    }
}
