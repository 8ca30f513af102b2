package io.leasehold.spring.autoconfigure.internal.kubernetes;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.leasehold.LeaseSettings;
import io.leasehold.internal.ChangeAdvice;
import io.leasehold.kubernetes.KubernetesStores;
import io.leasehold.spring.autoconfigure.internal.ServerStoreFactory;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStore.CrashDetector;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;

/**
 * Creates stores in the cluster of the application's client, or in the cluster that the application runs in. Stores
 * with the same options share a client.
 */
public final class KubernetesStoreFactory extends ServerStoreFactory {

    private final @Nullable String namespace;
    private final @Nullable String objectName;
    private final boolean namedLeases;
    private final boolean spread;
    private final ObjectProvider<KubernetesClient> clients;
    private final Map<KubernetesStores.Options, KubernetesStores> apis = new ConcurrentHashMap<>();

    /**
     * Takes the values of {@code lease.kubernetes.*}, whether {@code lease.leases} has entries, and
     * {@code lease.spread}.
     */
    public KubernetesStoreFactory(
            @Nullable String namespace,
            @Nullable String objectName,
            boolean namedLeases,
            boolean spread,
            ObjectProvider<KubernetesClient> clients) {
        this.namespace = namespace;
        this.objectName = objectName;
        this.namedLeases = namedLeases;
        this.spread = spread;
        this.clients = clients;
    }

    @Override
    public String name() {
        return "kubernetes";
    }

    @Override
    protected LeaseStore newLeaseStore(LeaseSettings settings) {
        return open(settings, KubernetesStores::lease);
    }

    @Override
    protected StateStore newStateStore(LeaseSettings settings) {
        return open(settings, KubernetesStores::state);
    }

    private <T> T open(LeaseSettings settings, BiFunction<KubernetesStores, String, T> opening) {
        String name = objectName(settings);
        KubernetesStores api =
                apis.computeIfAbsent(new KubernetesStores.Options(namespace, timeout(settings)), this::connect);
        try {
            return opening.apply(api, name);
        } catch (IllegalArgumentException e) {
            throw new LeaseConfigurationException(
                    "The name of the lease's object, from " + nameSource() + ", is invalid: " + e.getMessage() + ".",
                    (namedLeases
                                    ? "Give the lease another name."
                                    : "Set lease.kubernetes.name to a name that Kubernetes allows.")
                            + ChangeAdvice.KEEP_IF_IN_USE,
                    e);
        }
    }

    /** Uses the client's own namespace, because the pods are there. */
    public CrashDetector crashDetector() {
        return apis.computeIfAbsent(KubernetesStores.Options.DEFAULTS, this::connect)
                .crashDetector();
    }

    private KubernetesStores connect(KubernetesStores.Options options) {
        KubernetesClient application = clients.getIfUnique();
        if (application != null) {
            return connect(application, options);
        }
        if (clients.stream().findAny().isPresent()) {
            throw new LeaseConfigurationException(
                    "There are several KubernetesClient beans, so Leasehold can't choose one for the lease.",
                    "Mark one of them as @Primary. If the lease is in use, choose its current client."
                            + " Or define a LeaseStore bean, and a StateStore bean for a state.");
        }
        try (KubernetesClient own = new KubernetesClientBuilder().build()) {
            return connect(own, options);
        } catch (KubernetesClientException e) {
            throw new LeaseConfigurationException(
                    "Can't create a Kubernetes client: " + e.getMessage(),
                    "If the client's implementation is missing, add the library io.fabric8:kubernetes-client. Otherwise,"
                            + " correct the kubeconfig file or its certificates, or define a KubernetesClient bean.",
                    e);
        }
    }

    private static KubernetesStores connect(KubernetesClient client, KubernetesStores.Options options) {
        try {
            return KubernetesStores.of(client, options);
        } catch (IllegalStateException e) {
            throw new LeaseConfigurationException(
                    e.getMessage() + ".", "Set lease.kubernetes.namespace, or the namespace of the client.", e);
        }
    }

    private String objectName(LeaseSettings settings) {
        if (objectName == null) {
            return settings.name();
        }
        if (namedLeases || spread) {
            throw new LeaseConfigurationException(
                    "lease.kubernetes.name is set together with " + (spread ? "lease.spread" : "lease.leases")
                            + ", but several leases cannot share one object.",
                    "Remove lease.kubernetes.name. If the lease is in use, also name it '" + objectName + "' in "
                            + (namedLeases ? "lease.leases" : "lease.name")
                            + ", or old and new instances would both lead. If its state is in another store, the new name moves that state."
                            + ChangeAdvice.BEFORE_A_MOVE);
        }
        return objectName;
    }

    private String nameSource() {
        return objectName != null ? "lease.kubernetes.name" : "the lease's name";
    }

    @Override
    protected void suspend() {
        apis.values().forEach(KubernetesStores::suspend);
    }

    @Override
    protected void resume() {
        apis.values().forEach(KubernetesStores::resume);
    }

    @Override
    public void destroy() {
        super.destroy();
        apis.values().forEach(KubernetesStores::close);
    }
}
