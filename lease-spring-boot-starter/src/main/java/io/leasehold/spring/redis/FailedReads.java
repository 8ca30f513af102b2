package io.leasehold.spring.redis;

import java.time.Duration;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.data.redis.RedisConnectionFailureException;

/**
 * The connection errors of a subscription that continues after them. Thread-safe.
 *
 * <p>A read that finds no entry isn't reported, so an outage has ended when the errors have stopped for half a ttl. It
 * also begins to count half a ttl late. Otherwise that wait would turn a short outage into a failure.
 */
final class FailedReads {
    private boolean newError;
    private boolean failing;
    private long firstNs;
    private long lastNs;

    synchronized void record(Throwable error) {
        newError |= error instanceof RedisConnectionFailureException || error instanceof QueryTimeoutException;
    }

    /** Also called before each entry, so that a listener's own errors never add up. */
    synchronized void reset() {
        newError = false;
        failing = false;
    }

    /** Has to be polled, because an error gets the time of the next call. */
    synchronized boolean persist(long nowNs, Duration ttl) {
        long gapNs = ttl.toNanos() / 2;
        failing &= nowNs - lastNs <= gapNs;
        if (newError) {
            firstNs = failing ? firstNs : nowNs;
            lastNs = nowNs;
            failing = true;
            newError = false;
        }
        return failing && lastNs - firstNs >= gapNs;
    }
}
