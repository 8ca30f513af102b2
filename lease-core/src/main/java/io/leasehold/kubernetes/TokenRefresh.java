package io.leasehold.kubernetes;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.http.BasicBuilder;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.fabric8.kubernetes.client.http.Interceptor;
import io.fabric8.kubernetes.client.http.StandardHttpRequest;
import io.fabric8.kubernetes.client.utils.TokenRefreshInterceptor;
import io.leasehold.internal.Workers;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs fabric8's periodic token refresh on a worker, while requests keep using the current token. fabric8 refreshes within a
 * request, so a credential plug-in that outlasts the timeout would fail one renewal after another. Thread-safe.
 */
final class TokenRefresh implements Interceptor {
    /** The same as fabric8's. */
    static final Duration INTERVAL = Duration.ofMinutes(1);

    private static final Logger LOG = LoggerFactory.getLogger(TokenRefresh.class);

    private final Config config;
    private final HttpClient.Factory http;
    private final LongSupplier nanoTime;
    private long startedNs;
    private CompletableFuture<?> refresh = CompletableFuture.completedFuture(true);

    TokenRefresh(Config config, HttpClient.Factory http, LongSupplier nanoTime) {
        this.config = config;
        this.http = http;
        this.nanoTime = nanoTime;
        this.startedNs = nanoTime.getAsLong();
    }

    @Override
    public void before(BasicBuilder builder, HttpRequest request, RequestTags tags) {
        refreshIfDue(request, tags);
        refreshedAt(Instant.now()).before(builder, request, tags);
    }

    /** Stays on this thread. fabric8 then cancels the response, which later could close another request's connection. */
    @Override
    public CompletableFuture<Boolean> afterFailure(BasicBuilder builder, HttpResponse<?> response, RequestTags tags) {
        return refreshedAt(Instant.now()).afterFailure(builder, response, tags);
    }

    private synchronized void refreshIfDue(HttpRequest request, RequestTags tags) {
        long nowNs = nanoTime.getAsLong();
        if (refresh.isDone() && nowNs - startedNs >= INTERVAL.toNanos()) {
            refresh = CompletableFuture.runAsync(() -> refresh(request, tags), Workers.SHARED);
            startedNs = nowNs;
        }
    }

    /** Stores the new token in the configuration. The request that gets its header is never sent. */
    private void refresh(HttpRequest request, RequestTags tags) {
        try {
            refreshedAt(Instant.EPOCH).before(new StandardHttpRequest.Builder(), request, tags);
        } catch (RuntimeException e) {
            // The message may quote the kubeconfig or the plug-in's output.
            LOG.warn(
                    "Can't refresh the Kubernetes token ({}); keeping the current one. Check the kubeconfig and its"
                            + " credential plug-in",
                    e.getClass().getName());
        }
    }

    /** fabric8's interceptor refreshes before a request only if the given time is more than a minute ago. */
    private Interceptor refreshedAt(Instant time) {
        return new TokenRefreshInterceptor(config, http, time);
    }
}
