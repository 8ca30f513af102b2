package io.leasehold.sample.pubsub;

import com.google.api.gax.core.CredentialsProvider;
import com.google.api.gax.core.NoCredentialsProvider;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;

/** Receives the orders of a Pub/Sub subscription on the leader. */
@Configuration(proxyBeanMethods = false)
@Profile("pubsub")
class OrderListener {
    private static final Logger LOG = LoggerFactory.getLogger(OrderListener.class);

    record Order(long number) {}

    @Bean
    PubSubListenerContainer orders(PubSubTemplate template) {
        return new PubSubListenerContainer(
                template, "orders", Order.class, order -> LOG.info("Received order {}", order.number()));
    }

    /** The emulator needs no credentials. Without this bean, Google's client would search for some, also on the network. */
    @Bean
    @ConditionalOnProperty("spring.cloud.gcp.pubsub.emulator-host")
    CredentialsProvider googleCredentials() {
        return NoCredentialsProvider.create();
    }
}
