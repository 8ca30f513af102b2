package io.leasehold.spring.test;

import io.leasehold.spring.LeaderLifecycle;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;

/**
 * Keeps the leases of an application in memory, as {@link TestLeases}. Imported by {@link LeaseTest}; may be imported without JUnit.
 */
@Configuration(proxyBeanMethods = false)
public class TestLeaseConfiguration {

    TestLeaseConfiguration() {}

    @Bean
    TestLeases testLeases(ObjectProvider<LeaderLifecycle> lifecycles, Environment environment) {
        return new TestLeases(lifecycles, environment);
    }

    @Bean
    @Lazy
    TestLease testLease(TestLeases leases) {
        return leases.only();
    }
}
