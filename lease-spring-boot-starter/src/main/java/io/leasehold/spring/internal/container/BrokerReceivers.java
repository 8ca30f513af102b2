package io.leasehold.spring.internal.container;

import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.internal.listener.Delivery;
import io.leasehold.spring.internal.listener.ListenerOwner;
import io.leasehold.spring.internal.listener.Receiver;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;

/** Finds the containers of one broker that follow no lease. Thread-safe. */
public abstract class BrokerReceivers implements Receiver.Finder {
    private final ApplicationContext context;
    private final String source;
    private final String frames;

    /**
     * @param source the name of the broker's {@link ListenerSource} bean
     * @param frames the package of its containers
     */
    protected BrokerReceivers(ApplicationContext context, String source, String frames) {
        this.context = context;
        this.source = source;
        this.frames = frames;
    }

    /** Unknown unless the object is a container of this broker. */
    public abstract Delivery deliveryOf(Object container);

    protected final Delivery byName(@Nullable String destination) {
        return Delivery.of(destination, context.getEnvironment());
    }

    @Override
    public final Stream<Receiver> receivers() {
        ContextLeases leases = context.getBean(ContextLeases.class);
        return context.getBean(source, ListenerSource.class)
                .containers()
                .filter(container -> container instanceof ListenerOwner && !leases.isFollowedBy(container))
                .map(this::receiverOf);
    }

    private Receiver receiverOf(ListenerContainer container) {
        ContainerAdapter adapter = ContainerAdapter.ACCESSOR.get(container);
        return new Receiver(
                container.name(),
                deliveryOf(adapter.lifecycle()) == Delivery.SHARED ? Delivery.SHARED : Delivery.OWN_COPY,
                adapter.startsByItself(),
                List.of(frames),
                ((ListenerOwner) container).listeners().toList(),
                List.of(container.name()));
    }
}
