package io.leasehold.spring.autoconfigure;

import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import io.leasehold.spring.autoconfigure.internal.ServerStoreFactory;
import io.leasehold.spring.autoconfigure.internal.redis.LettuceFactories;
import io.leasehold.spring.autoconfigure.internal.redis.RedisStoreFactory;
import io.lettuce.core.RedisClient;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Keeps leases and states in Redis, if the application has a Lettuce connection factory. */
@AutoConfiguration(
        afterName = {
            "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration",
            "org.springframework.boot.autoconfigure.data.redis.RedisAutoConfiguration"
        })
@ConditionalOnClass({LettuceConnectionFactory.class, RedisClient.class})
@ConditionalOnConnection(LettuceConnectionFactory.class)
@ConditionalOnStore(Store.REDIS)
@EnableConfigurationProperties(LeaseRedisProperties.class)
final class LeaseRedisStoreAutoConfiguration {
    LeaseRedisStoreAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    static RedisStoreFactory leaseRedisStores(
            LeaseRedisProperties properties,
            ObjectProvider<LettuceConnectionFactory> factories,
            BeanFactory beans,
            Environment environment) {
        return new RedisStoreFactory(
                properties.keyPrefix(),
                () -> LettuceFactories.find(properties.connectionFactory(), factories, beans, environment));
    }

    /** The stores that the application would have if its properties selected them. */
    static ServerStoreFactory ofApplication(ApplicationContext context) {
        Environment environment = context.getEnvironment();
        return leaseRedisStores(
                Binder.get(environment).bindOrCreate("lease.redis", LeaseRedisProperties.class),
                context.getBeanProvider(LettuceConnectionFactory.class),
                context,
                environment);
    }
}
