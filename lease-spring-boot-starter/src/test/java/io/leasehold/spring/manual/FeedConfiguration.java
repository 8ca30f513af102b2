package io.leasehold.spring.manual;

import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import java.util.stream.Stream;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

@Configuration(proxyBeanMethods = false)
class FeedConfiguration {
    @Bean
    ListenerSource feeds(FeedClient client) {
        return () -> Stream.of(new ListenerContainer("feed", client));
    }
}
