package io.leasehold.spring.redis;

import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.internal.listener.ListenerBeans;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import java.util.Collection;
import java.util.Map;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.listener.RedisMessageListenerContainer;
import org.springframework.data.redis.stream.StreamListener;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;

/** Finds the container beans of Redis channels and streams by bean name. */
@AutoConfiguration(after = LeaseAutoConfiguration.class)
@ConditionalOnClass(RedisMessageListenerContainer.class)
@ConditionalOnBean(LeaderLifecycle.class)
final class LeaseRedisListenersAutoConfiguration {

    @Bean
    @ConditionalOnMissingBean(name = "leaseRedisHandlers")
    ListenerBeans leaseRedisHandlers(ConfigurableListableBeanFactory beans) {
        return new ListenerBeans(beans, "leaseRedisListeners", StreamListener.class);
    }

    @Bean
    @Lazy
    @ConditionalOnMissingBean(name = "leaseRedisListeners")
    @SuppressWarnings("rawtypes")
    ListenerSource leaseRedisListeners(ApplicationContext context) {
        LeaseRuntime runtime = LeaseRuntime.of(context);
        Map<String, RedisMessageListenerContainer> channels =
                context.getBeansOfType(RedisMessageListenerContainer.class, false, false);
        Map<String, StreamMessageListenerContainer> streams =
                context.getBeansOfType(StreamMessageListenerContainer.class, false, false);
        Collection<RedisConnectionFactory> factories = context.getBeansOfType(
                        RedisConnectionFactory.class, false, false)
                .values();
        return () -> Stream.concat(
                channels.entrySet().stream().map(bean -> new RedisChannelContainer(bean.getKey(), bean.getValue())),
                streams.entrySet().stream()
                        .map(bean -> RedisStreamContainer.of(bean.getKey(), bean.getValue(), runtime, factories)));
    }
}
