package io.leasehold.spring.pubsub;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaseStores;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.internal.listener.HandlerSources;
import io.leasehold.spring.internal.setup.SetupCheck;
import java.util.Collection;
import java.util.List;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;

/**
 * Finds the {@link PubSubListenerContainer} beans, and lets {@code @LeaderOnly} on such a bean name its lease. Also checks
 * their mappers and handlers, and keeps the client usable in a shutdown.
 */
@AutoConfiguration(after = LeaseAutoConfiguration.class)
@ConditionalOnClass(PubSubTemplate.class)
final class LeasePubSubAutoConfiguration {
    /** An application with only partitions has stores, but no {@link LeaderLifecycle}. */
    @Bean
    @ConditionalOnBean(LeaseStores.class)
    @ConditionalOnMissingBean
    static PublisherThreadPool leasePubSubPublisherThreadPool(ConfigurableApplicationContext context) {
        return new PublisherThreadPool(context);
    }

    @Bean
    @ConditionalOnBean(LeaderLifecycle.class)
    @ConditionalOnMissingBean(name = "leasePubSubHandlers")
    HandlerSources leasePubSubHandlers(ListableBeanFactory beans) {
        return handler -> handler.isFactory() && beans.isTypeMatch(handler.beanName(), PubSubListenerContainer.class)
                ? List.of(handler.beanName())
                : List.of();
    }

    @Bean
    @ConditionalOnBean(LeaderLifecycle.class)
    @ConditionalOnMissingBean(name = "leasePubSubCheck")
    SetupCheck leasePubSubCheck(ListableBeanFactory beans) {
        return problems -> beans.getBeansOfType(PubSubListenerContainer.class, false, false)
                .values()
                .forEach(container ->
                        problems.collect(() -> container.listener().checks().forEach(problems::collect)));
    }

    @Bean
    @Lazy
    @ConditionalOnBean(LeaderLifecycle.class)
    @ConditionalOnMissingBean(name = "leasePubSubListeners")
    ListenerSource leasePubSubListeners(ListableBeanFactory beans) {
        Collection<PubSubListenerContainer> containers = beans.getBeansOfType(
                        PubSubListenerContainer.class, false, false)
                .values();
        return () -> containers.stream().map(PubSubListenerContainer::listener);
    }
}
