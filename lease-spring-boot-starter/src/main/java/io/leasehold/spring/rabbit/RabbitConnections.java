package io.leasehold.spring.rabbit;

import com.rabbitmq.client.DefaultConsumer;
import io.leasehold.spring.internal.listener.ContainerConnections;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.amqp.event.AmqpEvent;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.AsyncConsumerStartedEvent;
import org.springframework.amqp.rabbit.listener.ListenerContainerConsumerFailedEvent;
import org.springframework.amqp.rabbit.listener.ListenerContainerConsumerTerminatedEvent;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.context.ApplicationListener;

/**
 * A container is disconnected if none of its consumers has an open channel. A simple container counts those consumers.
 * A direct one shows its consumers only in events. Thread-safe.
 */
final class RabbitConnections implements ContainerConnections, ApplicationListener<AmqpEvent> {
    private final Map<AbstractMessageListenerContainer, Consumers> containers = new WeakHashMap<>();

    @Override
    public synchronized void onApplicationEvent(AmqpEvent event) {
        if (event.getSource() instanceof AbstractMessageListenerContainer container) {
            containers.computeIfAbsent(container, added -> new Consumers()).update(event);
        }
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    /** The name of a binding's queue includes its group. */
    @Override
    public synchronized Stream<?> reading(Set<String> queues, @Nullable String group) {
        return List.copyOf(containers.keySet()).stream()
                .filter(container -> Stream.of(container.getQueueNames()).anyMatch(queues::contains));
    }

    @Override
    public boolean isRunningContainer(Object candidate) {
        return candidate instanceof AbstractMessageListenerContainer container && container.isActive();
    }

    @Override
    public synchronized boolean isDisconnected(Object candidate) {
        if (!(candidate instanceof AbstractMessageListenerContainer container)
                || container.getQueueNames().length == 0) {
            return false;
        }
        if (container instanceof SimpleMessageListenerContainer simple) {
            return simple.getActiveConsumerCount() == 0;
        }
        Consumers consumers = containers.get(container);
        return consumers != null && consumers.areLost();
    }

    private static final class Consumers {
        /** Weak, because a consumer refers to its container. */
        private final List<WeakReference<DefaultConsumer>> started = new ArrayList<>();

        /** Without a failure, the application has removed the consumers. */
        private boolean failed;

        void update(AmqpEvent event) {
            if (event instanceof AsyncConsumerStartedEvent start
                    && start.getConsumer() instanceof DefaultConsumer consumer) {
                forgetClosed();
                started.add(new WeakReference<>(consumer));
                failed = false;
            } else if (event instanceof ListenerContainerConsumerFailedEvent
                    || event instanceof ListenerContainerConsumerTerminatedEvent) {
                failed = true;
            }
        }

        boolean areLost() {
            forgetClosed();
            return failed && started.isEmpty();
        }

        private void forgetClosed() {
            started.removeIf(reference -> {
                DefaultConsumer consumer = reference.get();
                return consumer == null || !consumer.getChannel().isOpen();
            });
        }
    }
}
