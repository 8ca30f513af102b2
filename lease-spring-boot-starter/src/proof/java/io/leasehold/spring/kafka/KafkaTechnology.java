package io.leasehold.spring.kafka;

import io.leasehold.spring.support.BootModules;
import io.leasehold.spring.support.KafkaNode;
import io.leasehold.spring.support.ListenerTechnology;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.support.MessageBuilder;

/** Kafka, with one node and a consumer for each partition. */
final class KafkaTechnology implements ListenerTechnology {
    private static final int PARTITIONS = 2;

    private final KafkaNode node = new KafkaNode(PARTITIONS);
    private final DefaultKafkaProducerFactory<String, String> producers = new DefaultKafkaProducerFactory<>(
            Map.of(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, node.address()),
            new StringSerializer(),
            new StringSerializer());

    KafkaNode node() {
        return node;
    }

    @Override
    public void startBroker() throws Exception {
        node.start();
    }

    @Override
    public void stopBroker() {
        node.stop();
    }

    @Override
    public void close() throws Exception {
        producers.destroy();
        node.close();
    }

    @Override
    public boolean keepsMessages() {
        return true;
    }

    /** A consumer that hangs is waited for by its group until it has not polled for the longest interval. */
    @Override
    public String[] properties() {
        return new String[] {
            BootModules.only("kafka"),
            "spring.kafka.consumer.fetch-max-wait=50ms",
            "spring.kafka.listener.poll-timeout=200ms",
            "spring.kafka.listener.concurrency=" + PARTITIONS,
            "spring.kafka.consumer.heartbeat-interval=100ms",
            "spring.kafka.bootstrap-servers=" + node.address(),
            "spring.kafka.consumer.group-id=${destination}",
            "spring.kafka.consumer.auto-offset-reset=earliest",
            "spring.kafka.properties.metadata.max.age.ms=500",
            "spring.kafka.consumer.properties.max.poll.interval.ms=6000",
        };
    }

    @Override
    public void addListener(GenericApplicationContext context, Consumer<String> handler) {
        context.registerBean(Orders.class, () -> new Orders(handler));
    }

    @Override
    public void send(ApplicationContext context, String destination, String text) {
        KafkaTemplate<?, ?> template = context.getBean(KafkaTemplate.class);
        template.send(MessageBuilder.withPayload(text)
                        .setHeader(KafkaHeaders.TOPIC, destination)
                        .build())
                .join();
    }

    @Override
    public SmartLifecycle container(ApplicationContext context) {
        return Objects.requireNonNull(
                context.getBean(KafkaListenerEndpointRegistry.class).getListenerContainer("orders"));
    }

    @Override
    public void publish(String destination, String text) {
        publish(destination, Integer.toString(text.hashCode()), text);
    }

    /** Records with the same key keep their order. */
    void publish(String destination, String key, String text) {
        new KafkaTemplate<>(producers).send(destination, key, text).join();
    }

    /** Lets a group stop at the beginning of a topic that exists. */
    void commitOffsets(String group, String topic) {
        try (Admin admin = Admin.create(Map.of(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, node.address()))) {
            Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                offsets.put(new TopicPartition(topic, partition), new OffsetAndMetadata(0));
            }
            admin.alterConsumerGroupOffsets(group, offsets)
                    .all()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join();
        }
    }

    record Orders(Consumer<String> handler) {

        @KafkaListener(id = "orders", idIsGroup = false, topics = "${destination}", autoStartup = "true")
        void receive(String text) {
            handler.accept(text);
        }
    }
}
