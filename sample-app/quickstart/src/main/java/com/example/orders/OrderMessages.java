package com.example.orders;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@Configuration
class OrderMessages {
    @Bean
    PubSubListenerContainer orders(PubSubTemplate template, OrderStore store) {
        return new PubSubListenerContainer(template, "orders", Order.class, store::save);
    }
}
