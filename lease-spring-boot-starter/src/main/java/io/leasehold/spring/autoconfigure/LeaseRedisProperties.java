package io.leasehold.spring.autoconfigure;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties of the Redis store.
 *
 * @param keyPrefix Prefix of all keys and channels. Must not contain braces.
 * @param connectionFactory Bean name of the LettuceConnectionFactory whose server keeps the lease. Defaults to the only
 *     one, or the primary one.
 */
@ConfigurationProperties("lease.redis")
record LeaseRedisProperties(
        @DefaultValue("lease:") String keyPrefix, @Nullable String connectionFactory) {}
