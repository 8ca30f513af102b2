package io.leasehold.spring.kafka;

import io.leasehold.spring.internal.container.ContextLeases;
import io.leasehold.spring.internal.work.RefusedCall;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.ApplicationListener;
import org.springframework.kafka.event.ConsumerStartingEvent;
import org.springframework.kafka.event.ConsumerStoppedEvent;
import org.springframework.kafka.event.KafkaEvent;

/**
 * Knows the container of each consumer thread. A consumer keeps the listener that it has started with, so a container that is
 * registered after the start gets its guard too late. Thread-safe.
 */
final class ConsumerThreads implements ApplicationListener<KafkaEvent>, RefusedCall.Listener {
    private static final ThreadLocal<@Nullable Object> CONTAINER = new ThreadLocal<>();

    private final ObjectProvider<ContextLeases> leases;

    ConsumerThreads(ObjectProvider<ContextLeases> leases) {
        this.leases = leases;
    }

    @Override
    public void onApplicationEvent(KafkaEvent event) {
        if (event instanceof ConsumerStartingEvent) {
            CONTAINER.set(event.getContainer(Object.class));
        } else if (event instanceof ConsumerStoppedEvent) {
            CONTAINER.remove();
        }
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    @Override
    public void onRefusal(RefusedCall refusal) {
        Object container = CONTAINER.get();
        if (container != null) {
            leases.getObject().adoptCaller(container, refusal);
        }
    }
}
