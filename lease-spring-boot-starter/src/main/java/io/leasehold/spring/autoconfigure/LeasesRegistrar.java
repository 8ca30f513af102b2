package io.leasehold.spring.autoconfigure;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseSettings;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.RuntimeBeanReference;
import org.springframework.beans.factory.support.AutowireCandidateQualifier;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.StringUtils;

/**
 * Registers the beans of each lease, from its stores to its lifecycle. The application can replace each of them with
 * its own bean. With several leases, every such bean needs the lease's name as its qualifier.
 */
final class LeasesRegistrar implements ImportBeanDefinitionRegistrar {
    private static final Logger LOG = LoggerFactory.getLogger(LeasesRegistrar.class);

    private final Environment environment;
    private final ConfigurableListableBeanFactory beans;
    /** The beans of each type at its first lookup. Later ones belong to other leases, and would slow each further lookup. */
    private final Map<Class<?>, String[]> declared = new HashMap<>();

    LeasesRegistrar(Environment environment, BeanFactory beans) {
        this.environment = environment;
        this.beans = (ConfigurableListableBeanFactory) beans;
    }

    @Override
    public void registerBeanDefinitions(AnnotationMetadata importing, BeanDefinitionRegistry registry) {
        BeanFactory parent = beans.getParentBeanFactory();
        if (parent != null && parent.containsBean(Leases.BEAN)) {
            LOG.warn(
                    "This application context and its parent both have leases configured. This context uses those of the"
                            + " parent, and its own lease properties are ignored. Exclude LeaseAutoConfiguration from the parent if this context needs its own leases");
            return;
        }
        Map<String, LeaseProperties.Named> leases = new LeasePropertySources(environment).leases();
        if (leases.isEmpty()) {
            new OneLease(registry, null, true).register();
        }
        leases.forEach((name, lease) -> {
            OneLease one = new OneLease(registry, name, leases.size() == 1);
            if (lease.partitions() == null) {
                one.register();
            } else {
                one.registerPartitions(name);
            }
        });
    }

    /** The prefix avoids a clash with an unrelated bean of the application, such as "stateStore". */
    static String beanName(String lease, Class<?> type) {
        return "leasehold." + (lease.isEmpty() ? "" : lease + ".") + StringUtils.uncapitalize(type.getSimpleName());
    }

    private boolean keepsState(boolean ownStore) {
        Binder binder = Binder.get(environment);
        Store state = binder.bind("lease.state.store", Store.class).orElse(null);
        if (state != null) {
            return state != Store.NONE;
        }
        return !ownStore
                || environment.containsProperty("lease.state.path")
                || environment.containsProperty("lease.file.path")
                || binder.bind("lease.store", Store.class).orElse(Store.FILE) != Store.FILE;
    }

    /** Registers the beans of one lease. */
    private final class OneLease {
        private final BeanDefinitionRegistry registry;
        private final @Nullable String name;
        private final boolean only;

        OneLease(BeanDefinitionRegistry registry, @Nullable String name, boolean only) {
            this.registry = registry;
            this.name = name;
            this.only = only;
        }

        void register() {
            RuntimeBeanReference lease = applicationBean(LeaderLease.class);
            if (lease == null) {
                lease = registerLease();
            }
            if (applicationBean(LeaderLifecycle.class) == null) {
                define(LeaderLifecycle.class, "lifecycle", key(), lease);
            }
        }

        /** Only the stores of the first member lease are beans. They are checked at startup. */
        void registerPartitions(String lease) {
            RuntimeBeanReference partitions = applicationBean(Partitions.class);
            if (partitions == null) {
                RuntimeBeanReference leases = define(LeaseStore.class, "firstLeaseStore", lease);
                RuntimeBeanReference states = define(StateStore.class, "firstStateStore", lease, leases);
                partitions = define(Partitions.class, "partitions", lease, leases, states);
            }
            define(PartitionsLifecycle.class, "partitionsLifecycle", partitions);
        }

        private RuntimeBeanReference registerLease() {
            if (name == null && applicationBean(LeaseSettings.class) == null) {
                define(LeaseSettings.class, "settings", key());
            }
            RuntimeBeanReference leases = applicationBean(LeaseStore.class);
            RuntimeBeanReference states = applicationBean(StateStore.class);
            boolean keepsState = states != null || keepsState(leases != null);
            if (leases == null) {
                leases = define(LeaseStore.class, "leaseStore", key());
            }
            if (!keepsState) {
                return define(LeaderLease.class, "lease", key(), leases);
            }
            if (states == null) {
                states = define(StateStore.class, "stateStore", key(), leases);
            }
            RuntimeBeanReference lease = define(LeaderLease.class, "lease", key(), leases, states);
            if (applicationBean(LeaderState.class) == null) {
                define(LeaderState.class, "state", lease);
            }
            return lease;
        }

        /** Refers to the application's bean of that type, or to the primary one of several. Null if there is none. */
        private @Nullable RuntimeBeanReference applicationBean(Class<?> type) {
            List<String> found = Stream.of(
                            declared.computeIfAbsent(type, first -> beans.getBeanNamesForType(type, true, false)))
                    .filter(bean -> only || BeanFactoryAnnotationUtils.isQualifierMatch(key()::equals, bean, beans))
                    .toList();
            if (found.size() > 1) {
                return new RuntimeBeanReference(type);
            }
            return found.isEmpty() ? null : new RuntimeBeanReference(found.get(0));
        }

        private String key() {
            return name == null ? "" : name;
        }

        private RuntimeBeanReference define(Class<?> type, String factoryMethod, Object... arguments) {
            RootBeanDefinition definition = new RootBeanDefinition(type);
            definition.setFactoryBeanName(Leases.BEAN);
            definition.setFactoryMethodName(factoryMethod);
            for (int i = 0; i < arguments.length; i++) {
                definition.getConstructorArgumentValues().addIndexedArgumentValue(i, arguments[i]);
            }
            if (type == LeaderLease.class) {
                // The lifecycle closes the lease earlier, while the beans that its listeners need still exist.
                definition.setDestroyMethodName("");
            }
            if (name != null) {
                definition.addQualifier(new AutowireCandidateQualifier(Qualifier.class, name));
            }
            String bean = beanName(key(), type);
            definition.setFallback(type == LeaseSettings.class);
            registry.registerBeanDefinition(bean, definition);
            if (type == LeaderLease.class || type == LeaderState.class || type == LeaderLifecycle.class) {
                registerAlias(bean, type);
            }
            return new RuntimeBeanReference(bean);
        }

        /** Applications may refer to these beans by their short names, such as leaderLease or ordersLeaderState. */
        private void registerAlias(String bean, Class<?> type) {
            String alias = name == null
                    ? StringUtils.uncapitalize(type.getSimpleName())
                    : name + (type == LeaderLease.class ? "Lease" : type.getSimpleName());
            if (!beans.containsBean(alias)) {
                registry.registerAlias(bean, alias);
            }
        }
    }
}
