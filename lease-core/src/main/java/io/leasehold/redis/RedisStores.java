package io.leasehold.redis;

import io.leasehold.internal.SuspendableClient;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.store.ConditionalLeaseStore;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SocketOptions;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.codec.StringCodec;
import io.lettuce.core.resource.ClientResources;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Leases and their states in one Redis. All of them share two connections, one for commands and one for notices, which they
 * share with nobody else. No connection is made before it is needed. Safe for use by several threads.
 *
 * <p>A connection on which an answer did not come is given up, and what was asked on it is not asked again by another one.
 * Sentinels are asked for the master each time.
 */
public final class RedisStores implements AutoCloseable {
    /**
     * How leases and states are kept in Redis. Immutable.
     *
     * @param keyPrefix what every key and channel begins with; no braces, which mark the part of a key that decides on its slot
     * @param timeout how long one command may take, and how long connecting may: a call that has to connect first takes up to
     *     twice as long, and three times where the server has lost the scripts, as after its restart. Below the renew
     *     interval, so that a renew can be tried again
     */
    public record Options(String keyPrefix, Duration timeout) {
        /** Keys that begin with {@code lease:}, and two seconds for a command. */
        public static final Options DEFAULTS = new Options("lease:", Duration.ofSeconds(2));

        /**
         * Checks both.
         *
         * @param keyPrefix what every key and channel begins with
         * @param timeout how long one command may take
         * @throws IllegalArgumentException when the prefix has braces or the time-out is not positive
         */
        public Options {
            if (keyPrefix.indexOf('{') >= 0 || keyPrefix.indexOf('}') >= 0) {
                throw new IllegalArgumentException(
                        "A key prefix must not have braces: the keys of a lease would be kept in"
                                + " different slots of a cluster. Found '" + keyPrefix + "'.");
            }
            if (timeout.isNegative() || timeout.isZero()) {
                throw new IllegalArgumentException("The time-out must be positive, not " + timeout + ".");
            }
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(RedisStores.class);
    private static final Duration CLOSING = Duration.ofSeconds(2);
    private static final int THREADS = 2;

    private final ClientResources resources;
    private final SuspendableClient<RedisClient> clients;
    private final RedisURI uri;
    private final String keyPrefix;
    private final RedisLink<StatefulRedisConnection<byte[], byte[]>> link;
    private final RedisNotices notices;
    private final RedisServerCheck serverCheck;

    private RedisStores(
            RedisURI uri, RedisStores.Options options, ClientOptions clientOptions, ClientResources resources) {
        this.uri = impatient(uri, options.timeout());
        this.keyPrefix = options.keyPrefix();
        this.resources = resources;
        RedisActivations activations = new RedisActivations();
        this.clients = new SuspendableClient<>(
                () -> {
                    RedisClient client = RedisClient.create(resources);
                    client.setOptions(clientOptions);
                    client.addListener(activations);
                    return client;
                },
                this::shutDown);
        this.notices = new RedisNotices(
                clients,
                client -> activations.whenActive(client.connectPubSubAsync(StringCodec.UTF8, this.uri)),
                options.timeout());
        // A server that is gone is not noticed by a connection that only waits for notices.
        this.link = new RedisLink<>(
                clients,
                client -> activations.whenActive(client.connectAsync(ByteArrayCodec.INSTANCE, this.uri)),
                options.timeout(),
                notices::drop);
        this.serverCheck = new RedisServerCheck(link, location());
    }

    /**
     * To one server, or to the master that sentinels name.
     *
     * @param uri the address, with credentials, database and TLS
     * @param options where the keys are, and how long an answer may take
     * @return stores that connect when they have to
     */
    public static RedisStores to(RedisURI uri, RedisStores.Options options) {
        return to(uri, options, ClientOptions.create(), ClientResources.builder());
    }

    /**
     * To one server, or to the master that sentinels name, with an application's own options of TLS, sockets and names.
     *
     * @param uri the address, with credentials, database and TLS
     * @param options where the keys are, and how long an answer may take
     * @param base options to begin with; what decides on repeated or delayed commands is replaced
     * @param resources resources to begin with; the number of threads is replaced
     * @return stores that connect when they have to
     */
    public static RedisStores to(
            RedisURI uri, RedisStores.Options options, ClientOptions base, ClientResources.Builder resources) {
        // A command is sent once, on the connection that it was meant for, or not at all. Lettuce would also log each
        // attempt.
        SocketOptions sockets = base.getSocketOptions();
        ClientOptions once = base.mutate()
                .autoReconnect(false)
                .disconnectedBehavior(ClientOptions.DisconnectedBehavior.REJECT_COMMANDS)
                .socketOptions(
                        sockets.isKeepAlive()
                                ? sockets
                                : sockets.mutate().keepAlive(true).build())
                .build();
        return new RedisStores(
                uri,
                options,
                once,
                resources
                        .ioThreadPoolSize(THREADS)
                        .computationThreadPoolSize(THREADS)
                        .build());
    }

    /**
     * A lease.
     *
     * @param name the lease's name; any text that is not blank
     * @return its store
     */
    public ConditionalLeaseStore lease(String name) {
        return new RedisLeaseStore(this, name);
    }

    /**
     * The state of a lease.
     *
     * @param name the lease's name; any text that is not blank
     * @return the store of its state
     */
    public ConditionalStateStore state(String name) {
        return new RedisStateStore(this, name);
    }

    RedisLink<StatefulRedisConnection<byte[], byte[]>> link() {
        return link;
    }

    RedisNotices notices() {
        return notices;
    }

    RedisKeys keys(String leaseName) {
        return new RedisKeys(keyPrefix, leaseName);
    }

    void checkServer() throws RedisFailure {
        serverCheck.run();
    }

    /** The address without credentials. */
    String location() {
        String scheme = uri.isSsl() ? "rediss" : "redis";
        String address;
        if (!uri.getSentinels().isEmpty()) {
            scheme += "-sentinel";
            address = uri.getSentinels().stream()
                            .map(sentinel -> sentinel.getHost() + ':' + sentinel.getPort())
                            .collect(Collectors.joining(","))
                    + '/'
                    + uri.getSentinelMasterId();
        } else if (uri.getSocket() != null) {
            scheme += "-socket";
            address = uri.getSocket();
        } else {
            address = uri.getHost() + ':' + uri.getPort();
        }
        return scheme + "://" + address + '/' + uri.getDatabase();
    }

    /**
     * Closes both connections, for example before a snapshot of the process. Close the leases first. Until
     * {@link #resume()}, calls still work, but are slower and keep no connection.
     */
    public void suspend() {
        clients.suspend();
    }

    /** Ends a {@link #suspend() suspension}, so that connections are kept again. */
    public void resume() {
        clients.resume();
    }

    /** Ends every connection and thread; waits a few seconds at most. */
    @Override
    public void close() {
        long limitMs = CLOSING.toMillis();
        try {
            clients.close();
        } finally {
            resources.shutdown(0, limitMs, TimeUnit.MILLISECONDS).awaitUninterruptibly(limitMs);
        }
    }

    private void shutDown(RedisClient client) {
        long limitMs = CLOSING.toMillis();
        try {
            client.shutdownAsync(0, limitMs, TimeUnit.MILLISECONDS).get(limitMs, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn("Connections to {} may still be open", location(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        link.forget();
        notices.forget();
    }

    /** The builder that begins with a URI leaves its sentinels out. */
    private static RedisURI impatient(RedisURI uri, Duration timeout) {
        RedisURI.Builder copy = RedisURI.builder(uri).withTimeout(timeout);
        for (RedisURI sentinel : uri.getSentinels()) {
            copy.withSentinel(RedisURI.builder(sentinel).withTimeout(timeout).build());
        }
        if (uri.getSentinelMasterId() != null) {
            copy.withSentinelMasterId(uri.getSentinelMasterId());
        }
        return copy.build();
    }
}
