package io.leasehold.spring.autoconfigure.internal.redis;

import io.leasehold.LeaseSettings;
import io.leasehold.internal.ChangeAdvice;
import io.leasehold.redis.RedisStores;
import io.leasehold.spring.autoconfigure.internal.ServerStoreFactory;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** Creates stores in the application's Redis. Stores with the same timeout share two dedicated connections. */
public final class RedisStoreFactory extends ServerStoreFactory {
    private final String prefix;
    private final Supplier<LettuceConnectionFactory> connectionFactory;
    private final Map<RedisStores.Options, RedisStores> stores = new ConcurrentHashMap<>();

    /** Resolves the connection factory only when a store is created. */
    public RedisStoreFactory(String prefix, Supplier<LettuceConnectionFactory> connectionFactory) {
        this.prefix = prefix;
        this.connectionFactory = connectionFactory;
    }

    @Override
    public String name() {
        return "redis";
    }

    @Override
    protected LeaseStore newLeaseStore(LeaseSettings settings) {
        return stores(settings).lease(settings.name());
    }

    @Override
    protected StateStore newStateStore(LeaseSettings settings) {
        return stores(settings).state(settings.name());
    }

    private RedisStores stores(LeaseSettings settings) {

        if (prefix.contains("{") || prefix.contains("}")) {
            throw new LeaseConfigurationException(
                    "lease.redis.key-prefix is '" + prefix + "', but it must not contain braces.",
                    "Remove the braces. The store puts braces around the lease's name, which follows the prefix."
                            + ChangeAdvice.KEEP_IF_IN_USE);
        }
        return stores.computeIfAbsent(
                new RedisStores.Options(prefix, timeout(settings)),
                options -> new LeaseRedisAddress(connectionFactory.get()).stores(options));
    }

    @Override
    protected void suspend() {
        stores.values().forEach(RedisStores::suspend);
    }

    @Override
    protected void resume() {
        stores.values().forEach(RedisStores::resume);
    }

    @Override
    public void destroy() {
        super.destroy();
        stores.values().forEach(RedisStores::close);
    }
}
