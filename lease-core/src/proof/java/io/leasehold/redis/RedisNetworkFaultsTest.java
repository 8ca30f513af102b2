package io.leasehold.redis;

import io.leasehold.NetworkFaultsContract;
import io.lettuce.core.RedisURI;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.Tag;

@Tag("servers")
class RedisNetworkFaultsTest extends NetworkFaultsContract {
    private final String name = "test-" + UUID.randomUUID();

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
