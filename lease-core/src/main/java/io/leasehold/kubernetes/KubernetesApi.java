package io.leasehold.kubernetes;

import io.fabric8.kubernetes.client.KubernetesClient;
import java.io.Closeable;

/**
 * The connection that Kubernetes stores share. Thread-safe.
 *
 * @deprecated Use {@link KubernetesStores}.
 */
@Deprecated
public final class KubernetesApi implements Closeable {
    private final KubernetesStores stores;

    private KubernetesApi(KubernetesStores stores) {
        this.stores = stores;
    }

    /**
     * See {@link KubernetesStores#of}.
     *
     * @param application the client whose configuration is copied
     * @param options the namespace and the timeout
     * @return a connection, which the caller closes
     */
    public static KubernetesApi of(KubernetesClient application, KubernetesStoreOptions options) {
        return new KubernetesApi(KubernetesStores.of(application, options.toOptions()));
    }

    KubernetesStores stores() {
        return stores;
    }

    @Override
    public void close() {
        stores.close();
    }
}
