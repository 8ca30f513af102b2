package io.leasehold.redis;

import io.leasehold.internal.ChangeAdvice;
import io.leasehold.internal.CheckWarnings;
import io.leasehold.internal.Hazard;
import io.leasehold.store.LeaseStoreException;
import io.lettuce.core.RedisCommandTimeoutException;
import io.lettuce.core.RedisFuture;
import io.lettuce.core.api.StatefulRedisConnection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the server's role, and warns once about settings that can lose data. INFO and CONFIG are optional.
 * Thread-safe.
 */
final class RedisServerCheck {
    private static final Logger LOG = LoggerFactory.getLogger(RedisServerCheck.class);

    private final RedisLink<StatefulRedisConnection<byte[], byte[]>> link;
    private final String location;
    private final Set<String> warned = ConcurrentHashMap.newKeySet();
    private volatile boolean passed;

    RedisServerCheck(RedisLink<StatefulRedisConnection<byte[], byte[]>> link, String location) {
        this.link = link;
        this.location = location;
    }

    /** Does nothing once it has passed, because all stores share the server. */
    void run() throws RedisFailure {
        if (passed) {
            return;
        }
        Map<String, String> info = info();
        if ("slave".equals(info.get("role"))) {
            warn("is a replica that accepts writes, so instances on its master can lead too. Connect to the master");
            throw new RedisFailure("its writes don't reach the master", RedisRefusal.READONLY, null);
        }
        Hazard unsynced = unsynced(info);
        if (unsynced != null) {
            CheckWarnings.log(LOG, "{}", unsynced.text());
        }
        if (memorySetting(info, "maxmemory-policy") == null) {
            warn("doesn't report its maxmemory-policy. An allkeys-* policy can delete a lease or its state. Allow the"
                    + " user to run INFO, so that the policy can be checked");
        }
        passed = true;
    }

    List<Hazard> hazards() throws LeaseStoreException {
        try {
            Map<String, String> info = info();
            return Stream.concat(Stream.ofNullable(eviction(info)), Stream.ofNullable(unsynced(info)))
                    .toList();
        } catch (RedisFailure e) {
            throw new LeaseStoreException("The settings of " + location + " can't be read: " + e.getMessage(), e);
        }
    }

    /** Redis ignores its snapshot if it starts with appendonly, so the remedy must not begin with a restart. */
    private @Nullable Hazard unsynced(Map<String, String> info) throws RedisFailure {
        Map<String, String> config = config("append*");
        String appendOnly = "0".equals(info.get("aof_enabled")) ? "no" : config.getOrDefault("appendonly", "unknown");
        String sync = config.getOrDefault("appendfsync", "unknown");
        return appendOnly.equals("no") || sync.equals("everysec") || sync.equals("no")
                ? new Hazard(
                        Hazard.Kind.LOSES_IN_CRASH,
                        location + " can lose acknowledged writes in a crash: appendonly is " + appendOnly
                                + ", appendfsync is " + sync + ".",
                        "Turn on appendonly and appendfsync always on the live server, as lease-core/docs/redis.md shows. A"
                                + " restart with appendonly alone deletes all data. On a managed Redis, keep the state in another store.")
                : null;
    }

    /** Without a limit on its memory, Redis evicts nothing. */
    private @Nullable Hazard eviction(Map<String, String> info) throws RedisFailure {
        String policy = memorySetting(info, "maxmemory-policy");
        return policy != null && policy.startsWith("allkeys-") && !"0".equals(memorySetting(info, "maxmemory"))
                ? new Hazard(
                        Hazard.Kind.UNSAFE,
                        location + " can delete a lease or its state when its memory is full: maxmemory-policy is "
                                + policy + ".",
                        "Set it to noeviction, or to volatile-lru if a cache's keys have an expiry. Or use another store."
                                + ChangeAdvice.BEFORE_A_MOVE)
                : null;
    }

    private @Nullable String memorySetting(Map<String, String> info, String name) throws RedisFailure {
        String value = info.get(name.replace('-', '_'));
        return value != null ? value : config(name).get(name);
    }

    private Map<String, String> info() throws RedisFailure {
        return executeOptional(connection -> connection.async().info(), "")
                .lines()
                .map(line -> line.split(":", 2))
                .filter(pair -> pair.length == 2)
                .collect(Collectors.toMap(pair -> pair[0], pair -> pair[1], (first, second) -> first));
    }

    private Map<String, String> config(String pattern) throws RedisFailure {
        return executeOptional(connection -> connection.async().configGet(pattern), Map.of());
    }

    /**
     * Returns the fallback if the command is disabled: a server then replies with an error, and a proxy may close the
     * connection. A timeout or an interrupt is still thrown.
     */
    private <T> T executeOptional(Function<StatefulRedisConnection<byte[], byte[]>, RedisFuture<T>> command, T refused)
            throws RedisFailure {
        try {
            return link.execute(command);
        } catch (RedisFailure e) {
            Throwable cause = e.getCause();
            if (cause instanceof TimeoutException
                    || cause instanceof RedisCommandTimeoutException
                    || cause instanceof InterruptedException) {
                throw e;
            }
            LOG.debug("{} refused an optional command", location, e);
            return refused;
        }
    }

    private void warn(String text) {
        if (warned.add(text)) {
            CheckWarnings.log(LOG, "{} {}", location, text);
        }
    }
}
