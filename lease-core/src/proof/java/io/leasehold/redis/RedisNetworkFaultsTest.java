package io.leasehold.redis;

import static io.leasehold.store.LeaseRecords.claim;

import io.leasehold.NetworkFaultsContract;
import io.leasehold.store.LeaseStore;
import io.lettuce.core.RedisURI;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;

@Tag("servers")
class RedisNetworkFaultsTest extends NetworkFaultsContract {
    private final String name = "test-" + UUID.randomUUID();

    /** Otherwise the first reply that a test loses is the server's request for the script. */
    @BeforeEach
    void loadScripts() throws Exception {
        try (RedisStores stores = RedisStores.to(
                RedisURI.create("127.0.0.1", serverPort()), new RedisStores.Options("warm:", Duration.ofMinutes(1)))) {
            LeaseStore other = stores.lease(name);
            other.replace(other.read(), claim("a", 1));
        }
    }

    @Override
    protected String name() {
        return name;
    }

    @Override
    protected int serverPort() {
        return RedisServer.shared().port();
    }

    @Override
    protected Handle newHandle(int port, Duration timeout) {
        RedisStores stores =
                RedisStores.to(RedisURI.create("127.0.0.1", port), new RedisStores.Options("lease:", timeout));
        return new Handle(stores.lease(name), stores.state(name), stores);
    }
}
