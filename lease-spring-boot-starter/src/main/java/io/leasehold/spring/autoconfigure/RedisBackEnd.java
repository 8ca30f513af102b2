package io.leasehold.spring.autoconfigure;

import io.leasehold.LeaseSettings;
import io.leasehold.redis.RedisStores;
import io.leasehold.spring.autoconfigure.LeaseProperties.Store;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Leases and states in the application's Redis. Those with the same time-out share two connections of their own. */
final class RedisBackEnd extends ServerBackEnd {
    private final LeaseRedisProperties properties;
    private final Supplier<LeaseRedisAddress> address;
    private final Map<RedisStores.Options, RedisStores> stores = new ConcurrentHashMap<>();

    RedisBackEnd(LeaseRedisProperties properties, Supplier<LeaseRedisAddress> address) {
        this.properties = properties;
        this.address = address;
    }

    @Override
    public Store store() {
        return Store.REDIS;
    }

    @Override
    LeaseStore newLeaseStore(LeaseSettings settings) {
        return stores(settings).lease(settings.name());
    }

    @Override
    StateStore newStateStore(LeaseSettings settings) {
        return stores(settings).state(settings.name());
    }

    private RedisStores stores(LeaseSettings settings) {
        String prefix = properties.keyPrefix();
        if (prefix.contains("{") || prefix.contains("}")) {
            throw new LeaseConfigurationException(
                    "lease.redis.key-prefix is '" + prefix + "', and it must not have braces.",
                    "Leave them out: the lease's name is put between braces after it.");
        }
        return stores.computeIfAbsent(
                new RedisStores.Options(prefix, timeout(settings)),
                options -> address.get().stores(options));
    }

    @Override
    public void destroy() {
        super.destroy();
        stores.values().forEach(RedisStores::close);
    }
}
