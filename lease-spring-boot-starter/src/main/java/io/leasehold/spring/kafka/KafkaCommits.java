package io.leasehold.spring.kafka;

import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.springframework.kafka.listener.ContainerProperties;

/** Keeps a stopping consumer from committing records that weren't handled. */
final class KafkaCommits {
    private KafkaCommits() {}

    /** Leaves the commits to the container. Auto-commit follows the polls, and not the handled records. */
    static void turnOffAutoCommit(ContainerProperties container) {
        Properties shared = container.getKafkaConsumerProperties();
        if (!"false".equals(shared.getProperty(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG))) {
            // Copied, because the other containers of a factory have the same object.
            Properties own = new Properties();
            shared.stringPropertyNames().forEach(name -> own.setProperty(name, shared.getProperty(name)));
            own.putAll(shared);
            own.setProperty(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, "false");
            container.setKafkaConsumerProperties(own);
        }
    }
}
