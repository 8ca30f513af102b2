package io.leasehold.spring.test;

import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.internal.runtime.TestSlice;
import io.leasehold.spring.internal.work.PartitionWork;
import io.leasehold.state.Transactions;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;

/**
 * Keeps the application's leases in memory, and provides the {@link TestLeases} bean. {@link LeaseTest} imports this
 * configuration.
 */
@Configuration(proxyBeanMethods = false)
final class TestLeaseConfiguration {

    @Bean
    TestLeases testLeases(
            ObjectProvider<LeaderLifecycle> lifecycles, ObjectProvider<Partitions> partitions, BeanFactory beans) {
        return new TestLeases(lifecycles, partitions, beans);
    }

    @Bean
    @ConditionalOnBooleanProperty(name = EnableAutoConfiguration.ENABLED_OVERRIDE_PROPERTY, havingValue = false)
    TestSlice leaseTestSlice() {
        return new TestSlice();
    }

    @Bean
    static BeanPostProcessor leaseTestTransactions(ObjectProvider<Transactions> transactions) {
        return new BeanPostProcessor() {
            @Override
            public Object postProcessBeforeInitialization(Object bean, String name) {
                if (bean instanceof LeaderLifecycle lifecycle) {
                    lifecycle.lease().joinTransactions(forTest());
                } else if (bean instanceof Partitions partitions) {
                    partitions.joinTransactions(new PartitionWork(forTest()));
                }
                return bean;
            }

            private Transactions forTest() {
                return new TestTransactions(transactions.getIfAvailable(() -> Transactions.NONE));
            }
        };
    }

    @Bean
    @Lazy
    TestLease testLease(TestLeases leases) {
        return leases.only();
    }
}
