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
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs fabric8's periodic token refresh on a worker, while requests keep using the current token. fabric8 refreshes within a
 * request, so a credential plug-in that outlasts the timeout would fail one renewal after another. Thread-safe.
 */
final class TokenRefresh implements Interceptor {
    private static final Logger LOG = LoggerFactory.getLogger(TokenRefresh.class);
    private static final Instant FAR_FUTURE = Instant.ofEpochMilli(Long.MAX_VALUE);

    private final Config config;
    private final HttpClient.Factory http;
    /** Refreshes at its first use, and then at most once a minute. */
    private final Interceptor periodic;

    private CompletableFuture<?> refresh = CompletableFuture.completedFuture(true);
    private volatile boolean failing;

    TokenRefresh(Config config, HttpClient.Factory http) {
        this.config = config;
        this.http = http;
        this.periodic = new TokenRefreshInterceptor(config, http, Instant.EPOCH);
    }

    @Override
    public void before(BasicBuilder builder, HttpRequest request, RequestTags tags) {
        // The application's own provider is asked for each request anyway.
        if (config.getOauthTokenProvider() == null) {
            startRefresh(request, tags);
        }
        neverDue().before(builder, request, tags);
    }

    /** Stays on this thread. fabric8 then cancels the response, which later could close another request's connection. */
    @Override
    public CompletableFuture<Boolean> afterFailure(BasicBuilder builder, HttpResponse<?> response, RequestTags tags) {
        return neverDue().afterFailure(builder, response, tags);
    }

    private synchronized void startRefresh(HttpRequest request, RequestTags tags) {
        if (refresh.isDone()) {
            refresh = CompletableFuture.runAsync(() -> refreshIfDue(request, tags), Workers.SHARED);
        }
    }

    /** Stores a new token in the configuration. The request that gets its header is never sent. */
    private void refreshIfDue(HttpRequest request, RequestTags tags) {
        try {
            periodic.before(new StandardHttpRequest.Builder(), request, tags);
            failing = false;
        } catch (RuntimeException e) {
            if (!failing) {
                // The message may quote the kubeconfig or the plug-in's output.
                LOG.warn(
                        "Can't refresh the Kubernetes token ({}); keeping the current one. Check the kubeconfig and its"
                                + " credential plug-in",
                        e.getClass().getName());
            }
            failing = true;
        }
    }

    /** Refreshes only after a rejection. It is new each time, because that refresh would make it due a minute later. */
    private Interceptor neverDue() {
        return new TokenRefreshInterceptor(config, http, FAR_FUTURE);
    }
}
