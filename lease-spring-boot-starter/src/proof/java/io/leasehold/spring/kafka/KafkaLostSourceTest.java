package io.leasehold.spring.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.faults.FaultProxy;
import io.leasehold.spring.support.ListeningReplica;
import io.leasehold.spring.support.LostSourceContract;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.MessageListenerContainer;

@NullMarked
@Tag("full")
class KafkaLostSourceTest extends LostSourceContract {
    private static final KafkaTechnology KAFKA = new KafkaTechnology();

    KafkaLostSourceTest() {
        super(KAFKA);
    }

    @Override
    protected FaultProxy newRoute() throws IOException {
        return KAFKA.node().newRoute();
    }

    @Override
    protected List<String> connectingTo(int port) {
        return List.of(
                "spring.kafka.bootstrap-servers=127.0.0.1:" + port,
                "spring.kafka.properties.metadata.max.age.ms=300000",
                "spring.kafka.consumer.properties.session.timeout.ms=6000",
                "spring.kafka.consumer.properties.max.poll.interval.ms=300000");
    }

    @Test
    void theStandbyTakesOverFromASilentSource() {
        theStandbyTakesOverIfTheSourceGoesSilent("spring.kafka.consumer.properties.request.timeout.ms=2000");
    }

    /** The third consumer has no partition. The client also closes its idle connections all the time. */
    @Test
    void aPausedContainerIsLeftAlone() {
        ListeningReplica leader = startLeader(
                (lease, text) -> {},
                "spring.kafka.listener.concurrency=3",
                "spring.kafka.consumer.properties.connections.max.idle.ms=1000");
        var container = (ConcurrentMessageListenerContainer<?, ?>) leader.container();
        container.pause();
        await().until(() -> container.getContainers().stream().anyMatch(MessageListenerContainer::isContainerPaused));

        assertThatItIsLeftAlone(leader, () -> {});
    }

    /** The group waits for a member that doesn't poll, and the broker sends the leader nothing meanwhile. */
    @Test
    void aLongRebalanceIsLeftAlone() {
        KAFKA.publish(destination(), "first");
        Map<String, Object> settings = Map.of("bootstrap.servers", KAFKA.node().address(), "group.id", destination());
        try (var member = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            member.subscribe(Set.of(destination()));
            await().pollInSameThread().until(() -> {
                member.poll(Duration.ofMillis(50));
                return !member.assignment().isEmpty();
            });
            ListeningReplica leader = start((lease, text) -> {});
            MessageListenerContainer container = (MessageListenerContainer) leader.container();
            await().until(() -> hasResponses(container));

            assertThatItIsLeftAlone(leader, () -> {});

            assertThat(container.getAssignedPartitions()).isEmpty();
        }
    }

    private static boolean hasResponses(MessageListenerContainer container) {
        return container.metrics().values().stream()
                .flatMap(metrics -> metrics.values().stream())
                .anyMatch(metric ->
                        metric.metricName().name().equals("response-total") && (double) metric.metricValue() > 0);
    }
}
