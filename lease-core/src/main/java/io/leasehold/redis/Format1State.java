package io.leasehold.redis;

import io.leasehold.internal.json.Json;
import io.leasehold.internal.json.Json.UnreadableException;
import io.leasehold.state.StateRecord;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Reads and migrates a state in format 1, which is one JSON text in the field {@code state}.
 *
 * <p>The migration is the write that opens the next epoch, so it is atomic and needs a claimed lease.
 */
final class Format1State {
    static final String FIELD = "state";

    /**
     * Writes all entries, so it is correct on either format. The values are the expected version, the new version, the
     * lease's id, and pairs of a field and its value. The byte 255 deletes a field. Redis doesn't roll a script back,
     * so each command that could be denied runs once before the first change.
     */
    private static final RedisScript REPLACE = RedisScript.of("""
            if redis.call('HGET', KEYS[1], 'version') ~= ARGV[1] then
              return 0
            end
            redis.call('PERSIST', KEYS[1])
            redis.call('HDEL', KEYS[1], '')
            redis.call('HSET', KEYS[1], 'version', ARGV[2], 'lease', ARGV[3])
            for i = 4, #ARGV, 2 do
              if ARGV[i + 1] == '\\255' then
                redis.call('HDEL', KEYS[1], ARGV[i])
              else
                redis.call('HSET', KEYS[1], ARGV[i], ARGV[i + 1])
              end
            end
            redis.call('HDEL', KEYS[1], 'state')
            return 1
            """);

    private Format1State() {}

    static StateRecord read(String version, byte[] json) throws UnreadableException {
        StateRecord record = Json.readState(json);
        if (!RedisStateStore.version(record).equals(version)) {
            throw new UnreadableException("its fields version and state are from different writes");
        }
        return record;
    }

    /** Writes the whole state in format 2. Returns false if the version is not the expected one. */
    static boolean replace(RedisHash hash, StateRecord expected, StateRecord next) throws RedisFailure {
        List<byte[]> values = new ArrayList<>();
        values.add(RedisKeys.bytes(RedisStateStore.version(expected)));
        values.add(RedisKeys.bytes(RedisStateStore.version(next)));
        values.add(RedisKeys.bytes(next.leaseId()));
        Set<String> names = new HashSet<>(expected.entries().keySet());
        names.addAll(next.entries().keySet());
        for (String name : names) {
            values.add(RedisStateStore.field(name));
            values.add(RedisStateStore.value(next.entries().get(name)));
        }
        return hash.run(REPLACE, values.toArray(byte[][]::new));
    }
}
