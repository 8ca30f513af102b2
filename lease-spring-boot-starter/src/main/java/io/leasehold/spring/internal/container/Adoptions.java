package io.leasehold.spring.internal.container;

import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.listener.AdoptableContainer;
import io.leasehold.spring.internal.listener.Receiver;
import io.leasehold.spring.internal.work.RefusedCall;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the brokers' containers that follow no lease, and notes the lease that each has to follow after a refused call. The
 * exception alone wouldn't be enough: Kafka drops the record after its retries, and JMS uses up its attempts. Thread-safe.
 *
 * <p>A container that doesn't start by itself isn't adopted, because the next term would start it.
 */
final class Adoptions {
    private static final Logger LOG = LoggerFactory.getLogger(ContainerRegistry.class);

    private final BiConsumer<Object, RefusedCall> onRefusal;

    /** By the framework's container. A source creates a new object on each call, but the guard belongs to the first. */
    private final Map<Object, ListenerContainer> watched = Collections.synchronizedMap(new IdentityHashMap<>());

    private final Map<String, String> leases = new ConcurrentHashMap<>();

    Adoptions(BiConsumer<Object, RefusedCall> onRefusal) {
        this.onRefusal = onRefusal;
    }

    /** Replaces the containers that are watched by the objects that have their guards, and forgets those that are gone. */
    List<ListenerContainer> resolve(List<ListenerContainer> all) {
        List<ListenerContainer> resolved = all.stream()
                .map(each -> watched.getOrDefault(lifecycleOf(each), each))
                .toList();
        watched.values().retainAll(resolved);
        return resolved;
    }

    private static Object lifecycleOf(ListenerContainer container) {
        return ContainerAdapter.ACCESSOR.get(container).lifecycle();
    }

    void watch(ListenerContainer container, boolean atStart) {
        ContainerAdapter adapter = ContainerAdapter.ACCESSOR.get(container);
        if (container instanceof AdoptableContainer adoptable
                && (adapter.startsByItself() || (atStart && adapter.isRunning()))) {
            watched.put(adapter.lifecycle(), container);
            adapter.gate().watch(refusal -> onRefusal.accept(adapter.lifecycle(), refusal));
            adoptable.guardListeners();
        }
    }

    Stream<Receiver> receivers() {
        return List.copyOf(watched.values()).stream()
                .map(each -> new Receiver(
                        each.name(), ((AdoptableContainer) each).listeners().toList(), List.of(each.name())));
    }

    /** Returns the container, or null if it isn't adopted. The next search assigns it to the lease. */
    @Nullable
    ContainerAdapter adopt(Object lifecycle, RefusedCall refusal) {
        ListenerContainer container = watched.get(lifecycle);
        if (!(container instanceof AdoptableContainer adoptable)
                || !refusal.bindsContainer(adoptable.redeliversToOthers())) {
            return null;
        }
        ContainerAdapter adapter = ContainerAdapter.ACCESSOR.get(container);
        String name = Objects.requireNonNullElse(adapter.mainListener(), adapter.name());
        if (leases.putIfAbsent(name, refusal.lease()) == null) {
            LOG.warn(
                    "The listener '{}' has called a @LeaderOnly method that can't run on this instance. From now on, it"
                            + " runs here only while this instance leads '{}'. Annotate it with @LeaderOnly. If every"
                            + " instance gets each message, call a method with onStandby = SKIP instead",
                    name,
                    refusal.lease());
        }
        return adapter;
    }

    /** The lease of each adopted container, by their names. */
    Map<String, String> leases() {
        return leases;
    }
}
