package io.leasehold.spring.kafka;

import io.leasehold.spring.internal.listener.ContainerConnections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationListener;
import org.springframework.kafka.event.ConsumerStartingEvent;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.kafka.support.TopicPartitionOffset;

/** Watches the {@link KafkaTraffic} of containers that a Spring Integration endpoint wraps. Thread-safe. */
final class KafkaConnections implements ContainerConnections, ApplicationListener<ConsumerStartingEvent> {
    private final Map<MessageListenerContainer, KafkaTraffic> containers = new WeakHashMap<>();

    @Override
    public void onApplicationEvent(ConsumerStartingEvent event) {
        KafkaTraffic unused = trafficOf(event.getContainer(MessageListenerContainer.class));
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }

    private synchronized KafkaTraffic trafficOf(MessageListenerContainer container) {
        return containers.computeIfAbsent(container, added -> new KafkaTraffic());
    }

    @Override
    public synchronized Stream<?> reading(Set<String> topics, @Nullable String group) {
        return List.copyOf(containers.keySet()).stream()
                .filter(container -> group == null || group.equals(container.getGroupId()))
                .filter(container ->
                        topicsOf(container.getContainerProperties()).anyMatch(topics::contains));
    }

    private static Stream<String> topicsOf(ContainerProperties properties) {
        return Stream.of(
                        Stream.ofNullable(properties.getTopics()).flatMap(Stream::of),
                        Stream.ofNullable(properties.getTopicPattern()).map(Pattern::pattern),
                        Stream.ofNullable(properties.getTopicPartitions())
                                .flatMap(Stream::of)
                                .map(TopicPartitionOffset::getTopic))
                .flatMap(names -> names);
    }

    @Override
    public boolean isRunningContainer(Object candidate) {
        return candidate instanceof MessageListenerContainer container && container.isRunning();
    }

    @Override
    public boolean isDisconnected(Object candidate) {
        return candidate instanceof MessageListenerContainer container
                && trafficOf(container).isDisconnected(container.metrics().values());
    }
}
