package io.leasehold.spring.health;

import io.leasehold.LeaderLease;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** The beans of {@link LeaseHealthAutoConfiguration} and {@link LeaderHealthAutoConfiguration}, for Spring Boot 3. */
@AutoConfiguration(after = LeaseAutoConfiguration.class)
@ConditionalOnClass(name = Boot3Health.PACKAGE + "HealthIndicator")
final class Boot3HealthAutoConfiguration {

    Boot3HealthAutoConfiguration() {}

    @Bean
    @ConditionalOnBean(LeaderLifecycle.class)
    @ConditionalOnMissingBean(name = "leaseHealthIndicator")
    @Conditional(OnEnabledIndicator.class)
    static FactoryBean<?> leaseHealthIndicator(BeanFactory beans) {
        return Boot3Health.of(() -> HealthOfLeases.leases(beans));
    }

    @Bean
    @ConditionalOnBean(Partitions.class)
    @ConditionalOnMissingBean(name = "partitionsHealthIndicator")
    @Conditional(OnEnabledIndicator.class)
    static FactoryBean<?> partitionsHealthIndicator(BeanFactory beans) {
        return Boot3Health.of(() -> HealthOfLeases.partitions(beans));
    }

    @Bean(LeaderHealthGroups.CONTRIBUTOR + "HealthIndicator")
    @ConditionalOnBean(LeaderLease.class)
    @ConditionalOnMissingBean(name = LeaderHealthGroups.CONTRIBUTOR + "HealthIndicator")
    @ConditionalOnBooleanProperty("management.health.leader.enabled")
    static FactoryBean<?> leaderHealthIndicator(BeanFactory beans) {
        return Boot3Health.of(() -> HealthOfLeases.leaders(beans));
    }

    @Bean
    @ConditionalOnBean(LeaderLease.class)
    @ConditionalOnMissingBean(name = "leaderHealthGroups")
    @ConditionalOnBooleanProperty("management.health.leader.enabled")
    static FactoryBean<?> leaderHealthGroups() {
        return Boot3Health.leaderGroups();
    }

    /** Matches as {@code @ConditionalOnEnabledHealthIndicator("lease")} does. */
    static final class OnEnabledIndicator extends SpringBootCondition {
        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            Environment environment = context.getEnvironment();
            boolean byDefault = environment.getProperty("management.health.defaults.enabled", Boolean.class, true);
            boolean enabled = environment.getProperty("management.health.lease.enabled", Boolean.class, byDefault);
            return new ConditionOutcome(enabled, "management.health.lease.enabled is " + enabled);
        }
    }
}
