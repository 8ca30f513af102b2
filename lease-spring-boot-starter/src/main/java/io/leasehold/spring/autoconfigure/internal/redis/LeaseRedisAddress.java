package io.leasehold.spring.autoconfigure.internal.redis;

import io.leasehold.internal.ChangeAdvice;
import io.leasehold.internal.CheckWarnings;
import io.leasehold.redis.RedisStores;
import io.leasehold.store.LeaseConfigurationException;
import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.RedisCredentialsProvider;
import io.lettuce.core.RedisURI;
import io.lettuce.core.StaticCredentialsProvider;
import io.lettuce.core.resource.ClientResources;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisPassword;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisSocketConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConverters;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;

/** Copies the address and the credentials of the application's connection factory, for the lease's own connections. */
final class LeaseRedisAddress {
    private static final Logger LOG = LoggerFactory.getLogger(LeaseRedisAddress.class);
    private static final String URI_FIELD = "redisURI";

    private final LettuceConnectionFactory factory;
    private final LettuceClientConfiguration client;

    LeaseRedisAddress(LettuceConnectionFactory factory) {
        if (factory.isClusterAware()) {
            throw new LeaseConfigurationException(
                    "lease.store or lease.state.store is 'redis', and the LettuceConnectionFactory connects to a cluster,"
                            + " which is not supported.",
                    "Keep the lease in a Redis without cluster, and name its connection factory in"
                            + " lease.redis.connection-factory, or choose another store." + ChangeAdvice.BEFORE_A_MOVE);
        }
        this.factory = factory;
        this.client = factory.getClientConfiguration();
    }

    /** The stores use the application's TLS, socket and DNS settings, but their own threads. */
    RedisStores stores(RedisStores.Options options) {
        AbstractRedisClient nativeClient = factory.getNativeClient();
        if (nativeClient == null) {
            throw new LeaseConfigurationException(
                    "lease.store or lease.state.store is 'redis', and the LettuceConnectionFactory has not been started.",
                    "Remove the call of setEarlyStartup(false), so that the factory starts when its bean is created.");
        }
        RedisURI uri = uri();
        if (isDefault(uri)) {
            requireDefaultAddress(nativeClient);
        }
        ClientResources resources = nativeClient.getResources();
        return RedisStores.to(
                uri,
                options,
                nativeClient.getOptions(),
                ClientResources.builder()
                        .socketAddressResolver(resources.socketAddressResolver())
                        .addressResolverGroup(resources.addressResolverGroup())
                        .nettyCustomizer(resources.nettyCustomizer()));
    }

    private static boolean isDefault(RedisURI uri) {
        return "localhost".equals(uri.getHost()) && uri.getPort() == RedisURI.DEFAULT_REDIS_PORT;
    }

    /**
     * Fails if the factory reports the default address, but connects elsewhere. Its getters return the default for
     * configurations that they don't expose. The real address is only in a private field of the client. The lease
     * doesn't switch to that address, because running instances may hold the lease at the default one.
     */
    private static void requireDefaultAddress(AbstractRedisClient client) {
        DirectFieldAccessor fields = new DirectFieldAccessor(client);
        if (!fields.isReadableProperty(URI_FIELD) || !(fields.getPropertyValue(URI_FIELD) instanceof RedisURI actual)) {
            CheckWarnings.log(
                    LOG,
                    "The lease uses Redis at localhost:6379. The starter can't verify that the LettuceConnectionFactory connects to the same address");
        } else if (!isDefault(actual)) {
            throw new LeaseConfigurationException(
                    "lease.store or lease.state.store is 'redis', and the LettuceConnectionFactory doesn't expose the address of its master."
                            + " That applies to RedisStaticMasterReplicaConfiguration, createRedisConfiguration(uri) and a custom createClient().",
                    "Create a factory with the constructor for RedisStandaloneConfiguration or RedisSentinelConfiguration, and name it in"
                            + " lease.redis.connection-factory. Stop any instance that holds the lease at localhost:6379 first.");
        }
    }

    private RedisURI uri() {
        RedisSentinelConfiguration sentinels = factory.getSentinelConfiguration();
        RedisSocketConfiguration socket = factory.getSocketConfiguration();
        RedisURI uri;
        if (sentinels != null) {
            uri = LettuceConverters.sentinelConfigurationToRedisURI(sentinels);
            uri.getSentinels().forEach(this::secure);
        } else if (socket != null) {
            uri = RedisURI.Builder.socket(socket.getSocket()).build();
            authenticate(uri, socket, socket.getUsername(), socket.getPassword());
        } else {
            RedisStandaloneConfiguration server = factory.getStandaloneConfiguration();
            uri = RedisURI.create(server.getHostName(), server.getPort());
            authenticate(uri, server, server.getUsername(), server.getPassword());
        }
        secure(uri);
        uri.setDatabase(factory.getDatabase());
        if (sentinels != null) {
            client.getRedisCredentialsProviderFactory().ifPresent(credentials -> provide(uri, sentinels, credentials));
        }
        return uri;
    }

    private void secure(RedisURI uri) {
        uri.setSsl(client.isUseSsl());
        uri.setVerifyPeer(client.getVerifyMode());
        uri.setStartTls(client.isStartTls());
        client.getClientName().ifPresent(uri::setClientName);
    }

    private void authenticate(
            RedisURI uri, RedisConfiguration configuration, @Nullable String user, RedisPassword password) {
        RedisCredentialsProviderFactory credentials =
                client.getRedisCredentialsProviderFactory().orElse(null);
        if (credentials != null) {
            setCredentials(uri, credentials.createCredentialsProvider(configuration));
        } else if (password.isPresent()) {
            uri.setCredentialsProvider(new StaticCredentialsProvider(user, password.get()));
        }
    }

    private static void provide(
            RedisURI uri, RedisSentinelConfiguration sentinels, RedisCredentialsProviderFactory credentials) {
        setCredentials(uri, credentials.createCredentialsProvider(sentinels));
        RedisCredentialsProvider ofSentinels = credentials.createSentinelCredentialsProvider(sentinels);
        uri.getSentinels().forEach(sentinel -> setCredentials(sentinel, ofSentinels));
    }

    private static void setCredentials(RedisURI uri, @Nullable RedisCredentialsProvider provider) {
        if (provider != null) {
            uri.setCredentialsProvider(provider);
        }
    }
}
