package io.leasehold.redis;

import io.leasehold.internal.MemberNames;
import io.leasehold.internal.json.Json.UnreadableException;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.state.StateRecord;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.lettuce.core.api.async.RedisHashAsyncCommands;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state in Redis, fenced by epoch: the hash {@code <prefix>{<name>}:state} with a field for each entry, the id of the
 * lease, and the version that a write has to find, which is made of epoch, sequence and holder. Safe for use by several
 * threads.
 *
 * <p>A write sends only the entries that it changes, and finds each of them as it was read, or changes nothing. What somebody
 * else did to the other entries stays, and is seen when the state is read again.
 *
 * <p>The guarantees are those of {@link ConditionalStateStore}, for as long as Redis loses no acknowledged write: see the
 * package.
 */
public final class RedisStateStore extends ConditionalStateStore {
    private static final String ENTRY = "entry:";

    /** No text in UTF-8 is this. */
    private static final byte[] ABSENT = {(byte) 0xff};

    private final RedisStores stores;
    private final String leaseName;
    private final RedisHash hash;

    /** Never reset: any record of another term that this object has returned may be in format 1. */
    private volatile boolean sawFormat1;

    RedisStateStore(RedisStores stores, String leaseName) {
        this.stores = stores;
        this.leaseName = leaseName;
        this.hash = new RedisHash(stores, stores.keys(leaseName).state());
    }

    /**
     * Creates the store.
     *
     * @param connections the server
     * @param leaseName the lease's name
     * @param options the options
     * @deprecated Use {@link RedisStores#state}.
     */
    @Deprecated
    public RedisStateStore(RedisConnections connections, String leaseName, RedisStoreOptions options) {
        this(connections.stores(options), leaseName);
    }

    /** A hash of its own, under the same prefix. */
    @Override
    public Optional<StateStore> partition(int number) {
        return Optional.of(new RedisStateStore(stores, MemberNames.partition(leaseName, number)));
    }

    @Override
    protected @Nullable StateRecord read() {
        Map<byte[], byte[]> found;
        try {
            found = hash.ask(RedisHashAsyncCommands::hgetall);
        } catch (RedisFailure e) {
            throw unreadable(e);
        }
        return found.isEmpty() ? null : parsed(found);
    }

    @Override
    protected boolean write(@Nullable StateRecord expected, StateRecord next) {
        Map<String, String> before = expected == null ? Map.of() : expected.entries();
        List<byte[]> values = new ArrayList<>();
        values.add(RedisKeys.bytes(expected == null ? "" : version(expected)));
        values.add(RedisKeys.bytes(version(next)));
        values.add(RedisKeys.bytes(next.leaseId()));
        next.entries().forEach((name, value) -> {
            String old = before.get(name);
            if (!value.equals(old)) {
                values.addAll(List.of(field(name), value(old), value(value)));
            }
        });
        before.forEach((name, old) -> {
            if (!next.entries().containsKey(name)) {
                values.addAll(List.of(field(name), value(old), ABSENT));
            }
        });
        try {
            if (sawFormat1 && expected != null && !expected.sameTerm(next)) {
                return Format1State.replace(hash, expected, next);
            }
            return hash.run(RedisScript.WRITE_STATE, values.toArray(byte[][]::new));
        } catch (RedisFailure e) {
            throw new StateStoreException(
                    "The state at " + location() + " may or may not have been written, epoch " + next.epoch() + ": "
                            + e.getMessage(),
                    e);
        }
    }

    /** Each renewal reads the whole state. */
    @Override
    protected long sizeLimit() {
        return 64L * 1024 * 1024;
    }

    @Override
    public void check() {
        try {
            hash.check("The state", "HGETALL", "HGET", "EXISTS", "PERSIST", "HDEL", "HSET");
        } catch (RedisFailure e) {
            throw new StateStoreException("The state at " + location() + " can't be used: " + e.getMessage(), e);
        }
    }

    @Override
    public String location() {
        return hash.location();
    }

    private StateStoreException unreadable(RedisFailure e) {
        return new StateStoreException("The state at " + location() + " could not be read: " + e.getMessage(), e);
    }

    private StateRecord parsed(Map<byte[], byte[]> found) {
        String version = "";
        String leaseId = null;
        byte[] format1 = null;
        Map<String, String> entries = new HashMap<>();
        try {
            for (Map.Entry<byte[], byte[]> field : found.entrySet()) {
                String name = text(field.getKey());
                if (name.startsWith(ENTRY)) {
                    entries.put(name.substring(ENTRY.length()), text(field.getValue()));
                } else if (name.equals("version")) {
                    version = text(field.getValue());
                } else if (name.equals("lease")) {
                    leaseId = text(field.getValue());
                } else if (name.equals(Format1State.FIELD)) {
                    format1 = field.getValue();
                }
            }
            if (leaseId == null && format1 != null) {
                sawFormat1 = true;
                return Format1State.read(version, format1);
            }
        } catch (UnreadableException e) {
            throw damaged(String.valueOf(e.getMessage()));
        } catch (CharacterCodingException e) {
            throw damaged("a field is not UTF-8");
        }
        if (leaseId == null) {
            throw damaged("it has no field lease");
        }
        return record(version, leaseId, entries);
    }

    private StateRecord record(String version, String leaseId, Map<String, String> entries) {
        String[] parts = version.split("/", 3);
        try {
            if (parts.length == 3) {
                StateRecord record =
                        new StateRecord(leaseId, parts[2], Long.parseLong(parts[0]), Long.parseLong(parts[1]), entries);
                if (record.epoch() > 0
                        && record.sequence() >= 0
                        && version(record).equals(version)) {
                    return record;
                }
            }
        } catch (NumberFormatException e) {
            // Told below.
        }
        throw damaged("its field version is not an epoch, a sequence and a holder, as in 7/42/host-4711");
    }

    private StateStoreException damaged(String found) {
        return new StateStoreException("The state at " + location() + " cannot be understood (" + found
                + "). Restore the key from a backup, or delete it to begin with an empty state.");
    }

    static String version(StateRecord record) {
        return record.epoch() + "/" + record.sequence() + "/" + record.holder();
    }

    static byte[] field(String name) {
        return RedisKeys.bytes(ENTRY + name);
    }

    static byte[] value(@Nullable String value) {
        return value == null ? ABSENT : RedisKeys.bytes(value);
    }

    /** Refuses what is no UTF-8, so that no two entries become one. */
    private static String text(byte[] bytes) throws CharacterCodingException {
        return StandardCharsets.UTF_8
                .newDecoder()
                .decode(ByteBuffer.wrap(bytes))
                .toString();
    }
}
