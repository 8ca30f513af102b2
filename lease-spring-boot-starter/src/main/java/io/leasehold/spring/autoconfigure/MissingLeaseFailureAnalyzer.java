package io.leasehold.spring.autoconfigure;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.internal.Causes;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaseStores;
import io.leasehold.spring.internal.runtime.StarterSwitch;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.NoSuchBeanDefinitionException;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;

/**
 * Explains a bean of the lease that is missing because the starter or the state is off. Comes before Spring Boot's
 * analyzer, which would suggest defining the bean.
 */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class MissingLeaseFailureAnalyzer extends AbstractFailureAnalyzer<NoSuchBeanDefinitionException> {
    private static final Set<Class<?>> TYPES = Set.of(
            LeaderState.class,
            LeaderLease.class,
            LeaderLifecycle.class,
            Partitions.class,
            LeaseSettings.class,
            LeaseStores.class,
            LeaseStore.class,
            StateStore.class);

    private final BeanFactory beans;
    private final Environment environment;

    MissingLeaseFailureAnalyzer(BeanFactory beans, Environment environment) {
        this.beans = beans;
        this.environment = environment;
    }

    @Override
    protected @Nullable FailureAnalysis analyze(Throwable rootFailure, NoSuchBeanDefinitionException cause) {
        Class<?> type = cause.getBeanType();
        if (type == null || !TYPES.contains(type) || cause.getNumberOfBeansFound() > 0) {
            return null;
        }
        String need = consumer(rootFailure) + " needs a bean of type " + type.getName() + ". ";
        if (beans.containsBean(Leases.BEAN)) {
            return (type == LeaderState.class || type == StateStore.class) && isStateOff()
                    ? new FailureAnalysis(
                            need + "lease.state.store is none, so the lease has no state.",
                            "Remove lease.state.store=none, or restore the property's earlier value.",
                            cause)
                    : null;
        }
        if (!environment.getProperty(EnableAutoConfiguration.ENABLED_OVERRIDE_PROPERTY, Boolean.class, true)) {
            return new FailureAnalysis(
                    need + "Auto-configuration is off, as it is in a test slice, so there is no lease.",
                    "Add @LeaseTest to the test class, or mock the bean. lease.store=none has no effect in a slice.",
                    cause);
        }
        if (!StarterSwitch.isOn(environment)) {
            return new FailureAnalysis(
                    need + "lease.enabled is false, so there is no lease.",
                    "Remove lease.enabled=false. In a test, use @LeaseTest instead. In a local run, set lease.store=none."
                            + " Never do that in production with several instances, because each would lead.",
                    cause);
        }
        return null;
    }

    /** False if all leases have partitions, which always keep a state. */
    private boolean isStateOff() {
        return "none".equalsIgnoreCase(environment.getProperty("lease.state.store"))
                && beans instanceof ListableBeanFactory listable
                && listable.getBeanNamesForType(LeaderLease.class, false, false).length > 0;
    }

    private static String consumer(Throwable failure) {
        String consumer = "The application";
        for (Throwable each : Causes.of(failure)) {
            if (each instanceof BeanCreationException creation && creation.getBeanName() != null) {
                consumer = "The bean '" + creation.getBeanName() + "'";
            }
        }
        return consumer;
    }
}
