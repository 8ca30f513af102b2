package io.leasehold.spring.internal.listener;

import io.leasehold.store.LeaseConfigurationException;
import java.lang.reflect.Method;
import java.util.Collection;

/**
 * Finds the containers that deliver messages to a {@code @LeaderOnly} method that has no listener id. A skipped call would
 * acknowledge the message, so these containers follow the lease instead. Every bean of this type is asked once all singletons
 * exist, and again when the context starts.
 */
@FunctionalInterface
public interface HandlerSources {
    /**
     * Finds the sources of a method's messages.
     *
     * @param handler the annotated method
     * @return names as in {@code lease.listeners}; empty if this technology doesn't call the method
     * @throws LeaseConfigurationException if this technology calls the method, and its source can't follow a lease
     */
    Collection<String> of(Handler handler);

    /**
     * A {@code @LeaderOnly} method.
     *
     * @param beanName the bean that has the method, or the bean that a {@code @Bean} method creates
     * @param type the class that has the method
     * @param method the method
     * @param isFactory whether it is a {@code @Bean} method; the annotation then applies to the whole bean
     */
    record Handler(String beanName, Class<?> type, Method method, boolean isFactory) {
        @Override
        public String toString() {
            return type.getName() + "." + method.getName();
        }
    }
}
