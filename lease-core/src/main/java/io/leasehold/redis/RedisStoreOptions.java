package io.leasehold.redis;

import java.time.Duration;

/**
 * Options of {@link RedisLeaseStore} and {@link RedisStateStore}.
 *
 * @param keyPrefix the start of all keys and channels
 * @param timeout the timeout of a command
 * @deprecated Use {@link RedisStores.Options}.
 */
@Deprecated
public record RedisStoreOptions(String keyPrefix, Duration timeout) {

    /**
     * Validates the options.
     *
     * @param keyPrefix the start of all keys and channels
     * @param timeout the timeout of a command
     * @throws IllegalArgumentException if {@link RedisStores.Options} refuses a value
     */
    public RedisStoreOptions {
        RedisStores.Options unused = new RedisStores.Options(keyPrefix, timeout);
    }

    /** {@return the prefix {@code lease:} and a timeout of two seconds} */
    public static RedisStoreOptions defaults() {
        return new RedisStoreOptions("lease:", Duration.ofSeconds(2));
    }

    RedisStores.Options toOptions() {
        return new RedisStores.Options(keyPrefix, timeout);
    }
}
