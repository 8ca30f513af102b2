package io.leasehold.kubernetes;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.fabric8.kubernetes.client.http.Interceptor;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.leasehold.internal.SuspendableClient;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.store.ConditionalLeaseStore;
import io.leasehold.store.LeaseStore.CrashDetector;
import java.io.Closeable;
import java.net.HttpURLConnection;
import java.net.URL;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Leases and their states in one cluster, by way of a client of their own: calls that end in time, and connections that the
 * application's traffic cannot use up. Safe for use by several threads.
 */
public final class KubernetesStores implements Closeable {
    /**
     * Where and how the API server is asked.
     *
     * @param namespace the namespace of the objects; null for the one of the client, which in a pod is the pod's own
     * @param timeout how long the API server may take to answer; a call whose connection is slow too ends after twice that at
     *     the latest. At most half the renew interval, and at least 10 ms
     */
    public record Options(@Nullable String namespace, Duration timeout) {

        private static final Duration SHORTEST = Duration.ofMillis(10);
        private static final Duration LONGEST = Duration.ofSeconds(10);

        /** The client's own namespace; two seconds. */
        public static final Options DEFAULTS = new Options(null, Duration.ofSeconds(2));

        /**
         * Options that are within their bounds.
         *
         * @param namespace the namespace of the objects, or null
         * @param timeout how long the API server may take to answer
         * @throws IllegalArgumentException when the time-out is too short or too long
         */
        public Options {
            if (timeout.compareTo(SHORTEST) < 0 || timeout.compareTo(LONGEST) > 0) {
                throw new IllegalArgumentException("The time-out of a call to the API server is " + timeout
                        + "; it has to be from " + SHORTEST + " to " + LONGEST);
            }
        }
    }

    /** Keeps the header that the client's exceptions leave out. The server means all calls of one client alike. */
    private static final class RetryAfter implements Interceptor {
        private static final long LONGEST_S = 60;

        private volatile Duration last = Duration.ZERO;

        @Override
        public CompletableFuture<Boolean> afterFailure(
                HttpRequest.Builder request, HttpResponse<?> response, RequestTags tags) {
            if (isOverloaded(response.code())) {
                last = parse(response.header("Retry-After"));
            }
            return CompletableFuture.completedFuture(false);
        }

        private static Duration parse(@Nullable String seconds) {
            try {
                return seconds == null
                        ? Duration.ZERO
                        : Duration.ofSeconds(Math.max(0, Math.min(Long.parseLong(seconds), LONGEST_S)));
            } catch (NumberFormatException e) {
                return Duration.ZERO;
            }
        }
    }

    private static final int TOO_MANY_REQUESTS = 429;

    private final SuspendableClient<KubernetesClient> clients;
    private final URL masterUrl;
    private final KubernetesSerialization serialization;
    private final String namespace;
    private final Duration limit;
    private final RetryAfter retryAfter;
    private final Set<LeaseWatch> watches = ConcurrentHashMap.newKeySet();
    private final LeaseListing listing = new LeaseListing();

    private KubernetesStores(
            Supplier<KubernetesClient> factory, String namespace, Duration limit, RetryAfter retryAfter) {
        this.clients = new SuspendableClient<>(factory, KubernetesClient::close);
        this.masterUrl = clients.get().getMasterUrl();
        this.serialization = clients.get().getKubernetesSerialization();
        this.namespace = namespace;
        this.limit = limit;
        this.retryAfter = retryAfter;
    }

    /**
     * Derived from an application's client. Asks for nothing.
     *
     * @param application the client whose address and credentials are used; it is neither changed nor closed
     * @param options where and how the API server is asked
     * @return the client, to be closed when its leases are
     * @throws IllegalStateException when neither the options nor the client name a namespace
     */
    public static KubernetesStores of(KubernetesClient application, KubernetesStores.Options options) {
        String namespace = options.namespace() != null ? options.namespace() : application.getNamespace();
        if (namespace == null || namespace.isBlank()) {
            throw new IllegalStateException(
                    "The Kubernetes client of " + application.getMasterUrl()
                            + " names no namespace, and this process is in no pod that would: name the one that the lease is in");
        }
        int timeout = Math.toIntExact(options.timeout().toMillis());
        Config original = application.getConfiguration();
        // With HTTP/2, all calls would share one connection, and fail with it.
        Config config = new ConfigBuilder(original)
                .withAutoConfigure(false)
                .withHttp2Disable(true)
                .withNamespace(namespace)
                .withConnectionTimeout(timeout)
                .withRequestTimeout(timeout)
                .withRequestRetryBackoffLimit(0)
                .build();
        // Set earlier, it would mix in the credentials of the current context; set now, it only renews the token.
        config.setAutoConfigure(original.getAutoConfigure());
        RetryAfter retryAfter = new RetryAfter();
        Supplier<KubernetesClient> factory = () -> new KubernetesClientBuilder()
                .withConfig(config)
                .withHttpClientBuilderConsumer(
                        http -> http.addOrReplaceInterceptor(RetryAfter.class.getName(), retryAfter))
                .build();
        return new KubernetesStores(factory, namespace, options.timeout().multipliedBy(2), retryAfter);
    }

    /**
     * A lease, which need not exist yet.
     *
     * @param name the lease's name, and that of its object
     * @return its store
     * @throws IllegalArgumentException when the name is none that Kubernetes allows
     */
    public ConditionalLeaseStore lease(String name) {
        return new KubernetesLeaseStore(this, name);
    }

    /**
     * The state of a lease, which need not exist yet.
     *
     * @param lease the lease's name; that of the ConfigMap is this with {@code -state} appended
     * @return the store of the state
     * @throws IllegalArgumentException when the name is none that Kubernetes allows
     */
    public ConditionalStateStore state(String lease) {
        return new KubernetesStateStore(this, lease);
    }

    /**
     * Finds out that a leader in a pod of this namespace has crashed, wherever the lease is kept. It needs the right to get
     * pods. Each process writes a line into its {@code /dev/termination-log} for this.
     *
     * @return one for all leases of this process
     */
    public CrashDetector crashDetector() {
        return new PodProcess(this, Path.of("/"));
    }

    <T extends @Nullable Object> T call(Function<KubernetesClient, T> request) {
        try (var use = clients.use()) {
            return request.apply(use.client());
        }
    }

    /** For tests. A suspension closes it. */
    KubernetesClient client() {
        return clients.get();
    }

    URL masterUrl() {
        return masterUrl;
    }

    KubernetesSerialization serialization() {
        return serialization;
    }

    /** The namespace of the objects. */
    String namespace() {
        return namespace;
    }

    /** How long a whole call may take, answer and all. */
    Duration limit() {
        return limit;
    }

    /** How long the server asks to be left alone, where a call was refused with this code; zero where it names no time. */
    Duration retryAfter(int code) {
        return isOverloaded(code) ? retryAfter.last : Duration.ZERO;
    }

    private static boolean isOverloaded(int code) {
        return code == TOO_MANY_REQUESTS || code == HttpURLConnection.HTTP_UNAVAILABLE;
    }

    LeaseListing listing() {
        return listing;
    }

    /** The watches whose caches are up to date, by the location of their leases. */
    Map<String, LeaseWatch> currentWatches() {
        return watches.stream()
                .filter(LeaseWatch::isCurrent)
                .collect(Collectors.toMap(LeaseWatch::location, watch -> watch, (one, other) -> one));
    }

    /** Starts a watch that ends with this client, if not before. */
    Closeable start(Function<KubernetesClient, LeaseWatch> factory) {
        var use = clients.use();
        try {
            LeaseWatch watch = factory.apply(use.client());
            watches.add(watch);
            watch.start();
            return () -> {
                try (use) {
                    watches.remove(watch);
                    watch.close();
                }
            };
        } catch (RuntimeException | Error e) {
            use.close();
            throw e;
        }
    }

    /**
     * Closes all connections, for example before a snapshot of the process. Close the leases first. Until
     * {@link #resume()}, calls still work, but are slower and keep no connection.
     */
    public void suspend() {
        clients.suspend();
    }

    /** Ends a {@link #suspend() suspension}, so that connections are kept again. */
    public void resume() {
        clients.resume();
    }

    /** Ends every watch, connection and thread. */
    @Override
    public void close() {
        watches.forEach(LeaseWatch::close);
        clients.close();
    }
}
