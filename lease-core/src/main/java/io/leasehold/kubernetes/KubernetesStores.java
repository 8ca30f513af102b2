package io.leasehold.kubernetes;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.RequestConfigBuilder;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.fabric8.kubernetes.client.http.Interceptor;
import io.fabric8.kubernetes.client.utils.HttpClientUtils;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.fabric8.kubernetes.client.utils.TokenRefreshInterceptor;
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
 * Creates stores for leases and their states in one Kubernetes cluster. The stores share a dedicated client, so every
 * call has a timeout and the application's traffic can't use up their connections. Thread-safe.
 *
 * <p>An epoch can't exceed 2147483647. Partitions have no records of their own, so those of one instance share its
 * state. The member leases are polled with one request if the Role allows {@code list} without {@code resourceNames}.
 *
 * <p>Each commit stores a copy of the state in etcd, which by default keeps these copies for up to ten minutes and has
 * a quota of 2 GiB. Commits of 100 kB a second occupy about 60 MB.
 */
public final class KubernetesStores implements Closeable {
    /**
     * The namespace and the request timeout.
     *
     * @param namespace the namespace of the objects, or null for the client's namespace. In a pod, that is the pod's
     *     own
     * @param timeout the timeout of a request, from 10 ms to 10 s. A write, or a call that also connects slowly, takes
     *     at most twice as long. Use at most half the renew interval
     */
    public record Options(@Nullable String namespace, Duration timeout) {

        private static final Duration SHORTEST = Duration.ofMillis(10);
        private static final Duration LONGEST = Duration.ofSeconds(10);

        /** The client's namespace and a timeout of two seconds. */
        public static final Options DEFAULTS = new Options(null, Duration.ofSeconds(2));

        /**
         * Validates the options.
         *
         * @param namespace the namespace of the objects, or null
         * @param timeout how long the API server may take to answer
         * @throws IllegalArgumentException when the timeout is too short or too long
         */
        public Options {
            if (timeout.compareTo(SHORTEST) < 0 || timeout.compareTo(LONGEST) > 0) {
                throw new IllegalArgumentException("The timeout for calls to the API server is " + timeout
                        + "; it must be from " + SHORTEST + " to " + LONGEST);
            }
        }
    }

    /**
     * Remembers the last {@code Retry-After} header, which exceptions omit. It applies to all requests of the client.
     */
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
    private volatile boolean lastReadWasUnanswered;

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
     * Creates the stores with a copy of a client's configuration. Sends no request.
     *
     * @param application the client whose address and credentials are used. It is neither changed nor closed
     * @param options the namespace and the request timeout
     * @return the factory of stores. Close it after its leases
     * @throws IllegalStateException if neither the options nor the client name a namespace
     */
    public static KubernetesStores of(KubernetesClient application, KubernetesStores.Options options) {
        String namespace = options.namespace() != null ? options.namespace() : application.getNamespace();
        if (namespace == null || namespace.isBlank()) {
            throw new IllegalStateException("The Kubernetes client of " + application.getMasterUrl()
                    + " has no namespace, and none is available from a pod. Specify the lease's namespace");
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
        // In the builder, this flag would add the current context's credentials. Here it only enables token refresh.
        config.setAutoConfigure(original.getAutoConfigure());
        RetryAfter retryAfter = new RetryAfter();
        Supplier<KubernetesClient> factory = () -> newClient(config, retryAfter);
        return new KubernetesStores(factory, namespace, options.timeout().multipliedBy(2), retryAfter);
    }

    private static KubernetesClient newClient(Config config, RetryAfter retryAfter) {
        HttpClient.Factory factory = HttpClientUtils.getHttpClientFactory();
        TokenRefresh tokens = new TokenRefresh(config, factory);
        return new KubernetesClientBuilder()
                .withConfig(config)
                .withHttpClientFactory(factory)
                .withHttpClientBuilderConsumer(
                        http -> http.addOrReplaceInterceptor(TokenRefreshInterceptor.NAME, tokens)
                                .addOrReplaceInterceptor(RetryAfter.class.getName(), retryAfter))
                .build();
    }

    /**
     * Creates the store of a lease, which need not exist yet.
     *
     * @param name the name of the lease and of its Lease object
     * @return the store
     * @throws IllegalArgumentException if Kubernetes doesn't allow the name
     */
    public ConditionalLeaseStore lease(String name) {
        return new KubernetesLeaseStore(this, name);
    }

    /**
     * Creates the store of a lease's state, which need not exist yet.
     *
     * @param lease the lease's name. The ConfigMap is named {@code <lease>-state}
     * @return the store
     * @throws IllegalArgumentException if Kubernetes doesn't allow the name
     */
    public ConditionalStateStore state(String lease) {
        return new KubernetesStateStore(this, lease);
    }

    /**
     * Creates a crash detector for leaders in the pods of this namespace. It works with any store, and needs the
     * permission to get pods. Each process identifies itself with a line in its {@code /dev/termination-log}.
     *
     * @return a new detector, which all leases of this process should share
     */
    public CrashDetector crashDetector() {
        return new PodProcess(this, Path.of("/"));
    }

    <T extends @Nullable Object> T read(Function<KubernetesClient, T> request) {
        try (var use = clients.use()) {
            T answer = request.apply(use.client());
            lastReadWasUnanswered = false;
            return answer;
        } catch (KubernetesClientException e) {
            lastReadWasUnanswered = e.getCode() <= 0;
            throw e;
        }
    }

    /**
     * Lets the response take the whole {@link #limit()}, because a hanging admission webhook delays each write. If
     * reads fail too, a webhook isn't the cause, and the usual timeout leaves time for more attempts.
     */
    <T extends @Nullable Object> T write(Function<KubernetesClient, T> request) {
        try (var use = clients.use()) {
            return request.apply(lastReadWasUnanswered ? use.client() : withWholeLimit(use.client()));
        }
    }

    /** The result shares the client's connections, and must not be closed. */
    private KubernetesClient withWholeLimit(KubernetesClient client) {
        return client.newClient(
                        new RequestConfigBuilder(client.getConfiguration().getRequestConfig())
                                .withRequestTimeout(Math.toIntExact(limit.toMillis()))
                                .build())
                .adapt(KubernetesClient.class);
    }

    /** Returns the current client, for tests. {@link #suspend()} closes it. */
    KubernetesClient client() {
        return clients.get();
    }

    URL masterUrl() {
        return masterUrl;
    }

    KubernetesSerialization serialization() {
        return serialization;
    }

    String namespace() {
        return namespace;
    }

    /** Returns the time limit of a whole call, from connecting to the end of the response. */
    Duration limit() {
        return limit;
    }

    /** Returns the delay that the server has asked for after a failure with this HTTP status, or zero. */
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

    /** Starts a watch, which runs until the result or this object is closed. */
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

    /** Closes all watches and connections, and stops all threads. */
    @Override
    public void close() {
        watches.forEach(LeaseWatch::close);
        clients.close();
    }
}
