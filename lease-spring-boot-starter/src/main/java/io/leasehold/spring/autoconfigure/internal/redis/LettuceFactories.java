package io.leasehold.spring.autoconfigure.internal.redis;

import io.leasehold.store.LeaseConfigurationException;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Finds the application's connection factory for the lease. */
public final class LettuceFactories {
    private LettuceFactories() {}

    /** Returns the bean that {@code lease.redis.connection-factory} names, or else the only or primary one. */
    public static LettuceConnectionFactory find(
            @Nullable String name,
            ObjectProvider<LettuceConnectionFactory> factories,
            BeanFactory beans,
            Environment environment) {
        if (name != null) {
            return named(name, beans);
        }
        requireMaster(environment);
        // An injected provider doesn't see a factory that isn't a default candidate.
        boolean isInjected = factories.stream().findAny().isPresent();
        return only(isInjected ? factories : beans.getBeanProvider(LettuceConnectionFactory.class));
    }

    /** Rejects a static list of master and replicas, for which Spring Boot's factory reports the address localhost. */
    private static void requireMaster(Environment environment) {
        String nodes = "spring.data.redis.masterreplica.nodes";
        if (Binder.get(environment).bind(nodes, Bindable.listOf(String.class)).isBound()) {
            throw new LeaseConfigurationException(
                    "The lease is kept in Redis, and " + nodes + " doesn't say which node is the master.",
                    "Use sentinels, or set lease.redis.connection-factory to a factory that connects to the master.");
        }
    }

    private static LettuceConnectionFactory only(ObjectProvider<LettuceConnectionFactory> factories) {
        LettuceConnectionFactory factory = factories.getIfUnique();
        if (factory == null) {
            throw new LeaseConfigurationException(
                    "There are several LettuceConnectionFactory beans, and none of them is primary.",
                    "Set lease.redis.connection-factory to the name of the bean that the lease should use."
                            + " A lease in use must keep its server and database.");
        }
        return factory;
    }

    private static LettuceConnectionFactory named(String name, BeanFactory beans) {
        if (!beans.containsBean(name) || !beans.isTypeMatch(name, LettuceConnectionFactory.class)) {
            throw new LeaseConfigurationException(
                    "lease.redis.connection-factory is '" + name
                            + "', and there is no LettuceConnectionFactory bean of that name.",
                    "Set it to the name of such a bean. If there is only one, you can remove the property."
                            + " A lease in use must keep its server and database.");
        }
        return beans.getBean(name, LettuceConnectionFactory.class);
    }
}
