package io.leasehold.spring.internal.wiring;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobConfigurer;
import io.leasehold.spring.internal.leaderonly.ContextHierarchy;
import org.springframework.beans.factory.support.AbstractBeanDefinition;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.event.ApplicationStartedEvent;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextRefreshedEvent;

/**
 * Guards the {@link LeaderOnly} methods of a child context that has no auto-configuration. Spring doesn't inherit post-processors.
 * Warns if there is no lease to inherit, or if the jobs of a context bypass the starter.
 */
final class ChildContextInitializer implements ApplicationContextInitializer<ConfigurableApplicationContext> {
    @Override
    public void initialize(ConfigurableApplicationContext context) {
        context.addBeanFactoryPostProcessor(beans -> {
            if (ContextHierarchy.inheritsLeases(beans)
                    && ContextHierarchy.isUnguarded(context)
                    && beans instanceof BeanDefinitionRegistry registry) {
                RootBeanDefinition definition = new RootBeanDefinition(LeaderOnlyPostProcessor.class);
                definition.setAutowireMode(AbstractBeanDefinition.AUTOWIRE_CONSTRUCTOR);
                registry.registerBeanDefinition("leaderOnlyPostProcessor", definition);
            }
        });
        context.addApplicationListener(event -> {
            if (event instanceof ContextRefreshedEvent refreshed
                    && refreshed.getApplicationContext().equals(context)) {
                ContextHierarchy.warnIfUnguarded(context);
            } else if (event instanceof ApplicationStartedEvent started
                    && started.getApplicationContext().equals(context)) {
                context.getBeansOfType(JobConfigurer.class, false, false)
                        .values()
                        .forEach(JobConfigurer::warnOfMissingJobs);
            }
        });
    }
}
