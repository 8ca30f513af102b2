package io.leasehold.spring.support;

import io.leasehold.redis.RedisServer;

/** How an application reaches a Redis. */
public final class RedisProperties {
    private RedisProperties() {}

    public static String[] of(RedisServer server) {
        return new String[] {
            BootModules.only("data.redis"),
            "spring.data.redis.host=127.0.0.1",
            "spring.data.redis.port=" + server.port()
        };
    }
}
