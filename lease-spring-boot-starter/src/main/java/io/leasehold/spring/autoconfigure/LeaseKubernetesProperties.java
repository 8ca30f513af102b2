package io.leasehold.spring.autoconfigure;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties of the Kubernetes store. The tag for {@code name} comes first, because Spring Boot's processor takes
 * the first tag that begins with a property's name.
 *
 * @param name Name of the Lease object. The ConfigMap of the state has the suffix "-state". Defaults to the name of the
 *     lease, and can't be set with several leases.
 * @param namespace Namespace of the Lease and of the ConfigMap. Defaults to the client's namespace. In a pod, that is
 *     the pod's namespace.
 * @param detectCrashes Whether a standby asks Kubernetes if the leader has crashed, to take over before the ttl is
 *     over. Works with every store. Needs permission to get pods.
 */
@ConfigurationProperties("lease.kubernetes")
record LeaseKubernetesProperties(
        @Nullable String namespace,
        @Nullable String name,
        @DefaultValue("false") boolean detectCrashes) {}
