package io.leasehold.spring.manual;

import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@Configuration(proxyBeanMethods = false)
class FeedConfiguration {
    @Bean
    ListenerSource feeds(FeedClient client, OrderService orders) {
        ListenerContainer container = new ListenerContainer("feed", client) {
            @Override
            protected @Nullable String failure() {
                return client.hasFailed() ? "its connection has failed" : null;
            }
        };
        client.onMessage(order -> {
            container.enter(); // throws on a standby
            try {
                orders.process(order);
            } finally {
                container.leave();
            }
        });
        return () -> Stream.of(container);
    }
}
