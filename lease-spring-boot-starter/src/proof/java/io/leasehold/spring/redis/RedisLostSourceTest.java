package io.leasehold.spring.redis;

import io.leasehold.faults.FaultProxy;
import io.leasehold.spring.support.LostSourceContract;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;

@NullMarked
@Tag("full")
class RedisLostSourceTest extends LostSourceContract {
    private static final RedisTechnology REDIS = new RedisTechnology();

    RedisLostSourceTest() {
        super(REDIS);
    }

    @Override
    protected FaultProxy newRoute() throws IOException {
        return new FaultProxy(REDIS.port());
    }

    /** A start on a pooled connection that is lost waits for this timeout. */
    @Override
    protected List<String> connectingTo(int port) {
        return List.of("spring.data.redis.port=" + port, "spring.data.redis.timeout=2s");
    }
}
