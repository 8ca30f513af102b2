package io.leasehold.spring.autoconfigure;

import io.leasehold.redis.RedisStores;
import io.leasehold.store.LeaseConfigurationException;
import io.lettuce.core.AbstractRedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.resource.ClientResources;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Where an application's connection factory connects to, and with what; the lease connects there on its own. */
final class LeaseRedisAddress {
    private static final String URI_FIELD = "redisURI";

    private final LettuceConnectionFactory factory;

    LeaseRedisAddress(LettuceConnectionFactory factory) {
        if (factory.isClusterAware()) {
            throw new LeaseConfigurationException(
                    "lease.store or lease.state.store is 'redis', and the LettuceConnectionFactory connects to a cluster,"
                            + " which is not supported.",
                    "Keep the lease in a Redis without cluster, and name its connection factory in"
                            + " lease.redis.connection-factory, or choose another store.");
        }
        this.factory = factory;
    }

    /** With the application's TLS, sockets and names, and with threads of its own. */
    RedisStores stores(RedisStores.Options options) {
        AbstractRedisClient applications = factory.getNativeClient();
        if (applications == null) {
            throw new LeaseConfigurationException(
                    "lease.store or lease.state.store is 'redis', and the LettuceConnectionFactory has not been started.",
                    "Let it start with the context, which is what it does unless early startup is turned off.");
        }
        ClientResources resources = applications.getResources();
        return RedisStores.to(
                uri(applications),
                options,
                applications.getOptions(),
                ClientResources.builder()
                        .socketAddressResolver(resources.socketAddressResolver())
                        .addressResolverGroup(resources.addressResolverGroup())
                        .nettyCustomizer(resources.nettyCustomizer()));
    }

    /**
     * Reads the client's own address, which has no getter. The factory's getters can't replace it: they return localhost:6379
     * for a configuration that they don't expose, and omit its user name.
     */
    private static RedisURI uri(AbstractRedisClient client) {
        DirectFieldAccessor fields = new DirectFieldAccessor(client);
        if (!fields.isReadableProperty(URI_FIELD) || !(fields.getPropertyValue(URI_FIELD) instanceof RedisURI uri)) {
            throw new LeaseConfigurationException(
                    "lease.store or lease.state.store is 'redis', and the address of the client "
                            + client.getClass().getName() + " can't be determined.",
                    "Use the Lettuce version that Spring Boot manages, or define the store beans with RedisStores.");
        }
        if (uri.getHost() == null
                && uri.getSocket() == null
                && uri.getSentinels().isEmpty()) {
            throw new LeaseConfigurationException(
                    "lease.store or lease.state.store is 'redis', and the LettuceConnectionFactory doesn't tell"
                            + " which node is the master. RedisStaticMasterReplicaConfiguration and"
                            + " spring.data.redis.masterreplica.nodes are not supported.",
                    "Use sentinels, or set lease.redis.connection-factory to a factory that connects to the master.");
        }
        return uri;
    }
}
