package io.leasehold.spring.redis;

import io.leasehold.spring.support.ListenerContract;

class RedisTest extends ListenerContract {

    RedisTest() {
        super(new RedisTechnology());
    }
}
