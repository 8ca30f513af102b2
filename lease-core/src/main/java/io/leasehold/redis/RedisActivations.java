package io.leasehold.redis;

import io.lettuce.core.ConnectionFuture;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisConnectionStateListener;
import java.net.SocketAddress;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;

/**
 * Delays new connections until they accept commands. Lettuce can return a connection just before it activates it, and
 * rejects commands until then. Thread-safe.
 */
final class RedisActivations implements RedisConnectionStateListener {
    private final Map<Object, CompletableFuture<Void>> activations = new WeakHashMap<>();

    <C> ConnectionFuture<C> whenActive(ConnectionFuture<C> connecting) {
        return connecting.thenCompose(this::whenAccepting);
    }

    <C> CompletableFuture<C> whenAccepting(C connection) {
        return activation(connection).thenApply(unused -> connection);
    }

    @Override
    public void onRedisConnected(RedisChannelHandler<?, ?> connection, SocketAddress address) {
        activation(connection).complete(null);
    }

    /** Ends the wait. The caller's first command then fails, and the next one reconnects. */
    @Override
    public void onRedisDisconnected(RedisChannelHandler<?, ?> connection) {
        activation(connection).complete(null);
    }

    private synchronized CompletableFuture<Void> activation(Object connection) {
        return activations.computeIfAbsent(connection, unused -> new CompletableFuture<>());
    }
}
