package io.leasehold.spring.internal.container;

import org.springframework.beans.factory.BeanNameAware;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextRefreshedEvent;

/**
 * Makes a context that stops or pauses wait for long jobs before it stops any other bean. In the phase of {@link EarlyStop},
 * the listeners would already have stopped, and no instance would do their work during the wait. Thread-safe.
 */
public final class LongRunStop implements SmartLifecycle, BeanNameAware, ApplicationListener<ContextRefreshedEvent> {
    private final ConfigurableListableBeanFactory beans;
    private String beanName = "";

    public LongRunStop(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public void setBeanName(String name) {
        beanName = name;
    }

    /** Many listeners share this bean's phase, in which only a dependency defines the order. */
    @Override
    public void onApplicationEvent(ContextRefreshedEvent event) {
        for (String name : beans.getBeanNamesForType(SmartLifecycle.class, false, false)) {
            if (!name.equals(beanName)
                    && beans.getSingleton(name) instanceof SmartLifecycle other
                    && other.getPhase() == getPhase()) {
                beans.registerDependentBean(name, beanName);
            }
        }
    }

    /** Spring would first start all that this bean depends on, including work that only a leader may start. */
    @Override
    public boolean isAutoStartup() {
        return false;
    }

    @Override
    public void start() {}

    @Override
    public void stop() {
        beans.getBeanProvider(EarlyStop.class).ifUnique(EarlyStop::awaitLongRuns);
    }

    @Override
    public boolean isRunning() {
        return beans.getBeanProvider(EarlyStop.class).stream().anyMatch(EarlyStop::isRunning);
    }
}
