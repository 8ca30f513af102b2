package io.leasehold.redis;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisURI;
import io.lettuce.core.resource.ClientResources;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * The connections that Redis stores with equal options share. Thread-safe.
 *
 * @deprecated Use {@link RedisStores}.
 */
@Deprecated
public final class RedisConnections implements AutoCloseable {
    private final Function<RedisStores.Options, RedisStores> factory;
    private final Map<RedisStores.Options, RedisStores> opened = new HashMap<>();
    private boolean closed;

    private RedisConnections(Function<RedisStores.Options, RedisStores> factory) {
        this.factory = factory;
    }

    /**
     * Connects on first use, with Lettuce's defaults.
     *
     * @param uri the server
     * @return connections, which the caller closes
     */
    public static RedisConnections to(RedisURI uri) {
        return new RedisConnections(options -> RedisStores.to(uri, options));
    }

    /**
     * Connects on first use.
     *
     * @param uri the server
     * @param base the client options to start from
     * @param resources builds the client's resources
     * @return connections, which the caller closes
     */
    public static RedisConnections to(RedisURI uri, ClientOptions base, ClientResources.Builder resources) {
        return new RedisConnections(options -> RedisStores.to(uri, options, base, resources));
    }

    synchronized RedisStores stores(RedisStoreOptions options) {
        if (closed) {
            throw new IllegalStateException("The Redis connections are closed");
        }
        return opened.computeIfAbsent(options.toOptions(), factory);
    }

    @Override
    public synchronized void close() {
        closed = true;
        opened.values().forEach(RedisStores::close);
        opened.clear();
    }
}
