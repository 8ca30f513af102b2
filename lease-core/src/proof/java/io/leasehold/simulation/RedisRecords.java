package io.leasehold.simulation;

import io.leasehold.redis.RedisServer;
import io.leasehold.redis.RedisStores;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.store.ConditionalLeaseStore;
import java.time.Duration;
import java.util.UUID;

/** The keys of a lease and its state in a real Redis. */
final class RedisRecords extends StoredRecords {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private final String name = UUID.randomUUID().toString();
    private final RedisServer server;
    private final RedisStores stores;

    RedisRecords(RedisServer server) {
        this.server = server;
        this.stores = opened(server.stores(PATIENCE));
    }

    @Override
    public ConditionalLeaseStore leases() {
        return stores.lease(name);
    }

    @Override
    public ConditionalStateStore states() {
        return stores.state(name);
    }

    @Override
    boolean deleteLease() {
        return delete(key("lease"));
    }

    @Override
    boolean deleteState() {
        return delete(key("state"));
    }

    @Override
    boolean garbleLease() {
        boolean there = !server.command("EXISTS", key("lease")).equals(":0");
        if (there) {
            server.command("HSET", key("lease"), "record", "garbled");
        }
        return there;
    }

    private boolean delete(String key) {
        return !server.command("DEL", key).equals(":0");
    }

    private String key(String part) {
        return "lease:{" + name + "}:" + part;
    }
}
