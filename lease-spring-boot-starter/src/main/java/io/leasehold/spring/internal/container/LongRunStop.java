package io.leasehold.spring.internal.container;

import org.springframework.beans.factory.BeanNameAware;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Makes a context that stops or pauses wait for long jobs before it stops any other bean. In the phase of {@link EarlyStop},
 * the listeners would already have stopped, and no instance would do their work during the wait. Thread-safe.
 */
public final class LongRunStop implements SmartLifecycle, BeanNameAware {
    private final ConfigurableListableBeanFactory beans;
    private String beanName = "";
    private volatile boolean running;

    public LongRunStop(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public void setBeanName(String name) {
        beanName = name;
    }

    /** Many listeners share this bean's phase, in which only a dependency defines the order. */
    @Override
    public void start() {
        for (String name : beans.getBeanNamesForType(SmartLifecycle.class, false, false)) {
            if (!name.equals(beanName)
                    && beans.getSingleton(name) instanceof SmartLifecycle other
                    && other.getPhase() == getPhase()) {
                beans.registerDependentBean(name, beanName);
            }
        }
        running = true;
    }

    @Override
    public void stop() {
        running = false;
        beans.getBeanProvider(EarlyStop.class).ifUnique(EarlyStop::awaitLongRuns);
    }

    @Override
    public boolean isRunning() {
        return running;
    }
}
