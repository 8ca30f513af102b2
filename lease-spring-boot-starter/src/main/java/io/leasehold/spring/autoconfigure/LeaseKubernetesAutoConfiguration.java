package io.leasehold.spring.autoconfigure;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import io.leasehold.spring.autoconfigure.internal.kubernetes.KubernetesStoreFactory;
import io.leasehold.store.LeaseStore.CrashDetector;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.AnyNestedCondition;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.env.Environment;

/**
 * Keeps leases and states in Kubernetes. Uses the address and the credentials of the application's
 * {@link KubernetesClient} bean. Without such a bean, the client library finds the cluster that the application runs
 * in.
 */
@AutoConfiguration(before = LeaseAutoConfiguration.class)
@ConditionalOnClass(KubernetesClient.class)
@Conditional({OnEnabled.class, LeaseKubernetesAutoConfiguration.OnUse.class})
@EnableConfigurationProperties({LeaseProperties.class, LeaseKubernetesProperties.class})
final class LeaseKubernetesAutoConfiguration {

    /** Matches if Kubernetes is used as a store or for crash detection, which works with any store. */
    static final class OnUse extends AnyNestedCondition {
        OnUse() {
            super(ConfigurationPhase.PARSE_CONFIGURATION);
        }

        @ConditionalOnStore(Store.KUBERNETES)
        static final class Storing {}

        @ConditionalOnFlag("lease.kubernetes.detect-crashes")
        static final class DetectingCrashes {}
    }

    LeaseKubernetesAutoConfiguration() {}

    @Bean
    @ConditionalOnMissingBean
    KubernetesStoreFactory leaseKubernetesStores(
            LeaseProperties properties,
            LeaseKubernetesProperties kubernetes,
            ObjectProvider<KubernetesClient> clients) {
        return new KubernetesStoreFactory(
                kubernetes.namespace(),
                kubernetes.name(),
                !properties.leases().isEmpty(),
                properties.spread(),
                clients);
    }

    /** Returns null outside Kubernetes, so that all environments can share the property. */
    @Bean
    @ConditionalOnFlag("lease.kubernetes.detect-crashes")
    @ConditionalOnMissingBean
    @Nullable
    CrashDetector leaseCrashDetector(KubernetesStoreFactory kubernetes, Environment environment) {
        return CloudPlatform.KUBERNETES.isActive(environment) ? kubernetes.crashDetector() : null;
    }
}
