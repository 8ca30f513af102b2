/**
 * Leases in Kubernetes Lease objects, and their states in ConfigMaps. Start with
 * {@link io.leasehold.kubernetes.KubernetesStores}.
 *
 * <p>The stores use a dedicated client with the application's address and credentials. It has short timeouts, doesn't
 * retry requests, and shares no connections with the application. Each write is conditional on the resource version.
 * The API server keeps its objects in a consensus store, so only one write can replace a version.
 *
 * <p>A Lease that is deleted during a term can't be distinguished from one that was never claimed. The epochs then keep
 * rising only if the ConfigMap or another state store remembers them.
 */
@NullMarked
package io.leasehold.kubernetes;

import org.jspecify.annotations.NullMarked;
