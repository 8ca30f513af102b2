package io.leasehold.sample.app;

import jakarta.jms.ConnectionFactory;
import org.springframework.boot.jms.autoconfigure.DefaultJmsListenerContainerFactoryConfigurer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Profile;
import org.springframework.jms.config.DefaultJmsListenerContainerFactory;

/** Configures listeners for queues. The default ones read topics, because {@code spring.jms.pub-sub-domain} is true. */
@Configuration(proxyBeanMethods = false)
@Profile("replica")
class QueueConfiguration {

    @Bean
    DefaultJmsListenerContainerFactory queueListeners(
            DefaultJmsListenerContainerFactoryConfigurer configurer, ConnectionFactory connections) {
        DefaultJmsListenerContainerFactory factory = new DefaultJmsListenerContainerFactory();
        configurer.configure(factory, connections);
        factory.setPubSubDomain(false);
        return factory;
    }
}
