package io.leasehold.spring.autoconfigure;

import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import io.leasehold.store.LeaseConfigurationException;
import io.lettuce.core.RedisClient;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Leases and states in Redis, where the application has a connection factory of Lettuce. */
@AutoConfiguration(afterName = "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration")
@ConditionalOnClass({LettuceConnectionFactory.class, RedisClient.class})
@ConditionalOnBean(LettuceConnectionFactory.class)
@ConditionalOnStore(Store.REDIS)
@EnableConfigurationProperties(LeaseRedisProperties.class)
final class LeaseRedisStoreAutoConfiguration {
    LeaseRedisStoreAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    static RedisBackEnd leaseRedisStores(
            LeaseRedisProperties properties,
            ObjectProvider<LettuceConnectionFactory> factories,
            BeanFactory beans,
            Environment environment) {
        return new RedisBackEnd(
                properties, () -> address(properties.connectionFactory(), factories, beans, environment));
    }

    /** The factory is looked for only where a lease or a state is kept in Redis. */
    private static LeaseRedisAddress address(
            @Nullable String name,
            ObjectProvider<LettuceConnectionFactory> factories,
            BeanFactory beans,
            Environment environment) {
        if (name != null) {
            return new LeaseRedisAddress(named(name, beans));
        }
        requireMaster(environment);
        return new LeaseRedisAddress(only(factories));
    }

    /** Spring Boot's factory then passes for one to a server on this host. */
    private static void requireMaster(Environment environment) {
        String nodes = "spring.data.redis.masterreplica.nodes";
        if (Binder.get(environment).bind(nodes, Bindable.listOf(String.class)).isBound()) {
            throw new LeaseConfigurationException(
                    "The lease is kept in Redis, and " + nodes + " doesn't tell which node is the master.",
                    "Use sentinels, or set lease.redis.connection-factory to a factory that connects to the master.");
        }
    }

    private static LettuceConnectionFactory only(ObjectProvider<LettuceConnectionFactory> factories) {
        LettuceConnectionFactory factory = factories.getIfUnique();
        if (factory == null) {
            throw new LeaseConfigurationException(
                    "There are several LettuceConnectionFactory beans, and none of them is primary.",
                    "Name the one whose server keeps the lease in lease.redis.connection-factory.");
        }
        return factory;
    }

    private static LettuceConnectionFactory named(String name, BeanFactory beans) {
        if (!beans.containsBean(name) || !beans.isTypeMatch(name, LettuceConnectionFactory.class)) {
            throw new LeaseConfigurationException(
                    "lease.redis.connection-factory is '" + name
                            + "', and there is no LettuceConnectionFactory bean of that name.",
                    "Set it to the name of one, or leave it out where there is only one.");
        }
        return beans.getBean(name, LettuceConnectionFactory.class);
    }
}
