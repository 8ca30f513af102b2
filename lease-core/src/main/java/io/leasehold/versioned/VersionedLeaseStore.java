package io.leasehold.versioned;

import io.leasehold.internal.Hazard;
import io.leasehold.internal.MemberNames;
import io.leasehold.internal.json.Json;
import io.leasehold.store.ConditionalLeaseStore;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * A lease in one value of a {@link VersionedStore}. It remembers the last version, so a renewal is one write.
 * Thread-safe.
 */
final class VersionedLeaseStore extends ConditionalLeaseStore implements Hazard.Source {

    private record Seen(LeaseSnapshot snapshot, @Nullable String version) {}

    private final VersionedStore store;
    private final String key;
    private final String location;
    private volatile Seen last;

    VersionedLeaseStore(VersionedStore store, String name) {
        this.store = store;
        this.key = "leases/" + name;
        this.location = store.location(key);
        this.last = new Seen(LeaseSnapshot.empty(location), null);
    }

    @Override
    public void check() throws LeaseStoreException {
        remember(VersionedCalls.check(store, key));
    }

    @Override
    public List<Hazard> hazards() throws LeaseStoreException {
        return Hazard.of(store);
    }

    @Override
    public LeaseSnapshot read() throws LeaseStoreException {
        return load().snapshot();
    }

    private Seen load() throws LeaseStoreException {
        return remember(
                VersionedCalls.<@Nullable VersionedValue>run("read the lease at", location, () -> store.read(key)));
    }

    private Seen remember(@Nullable VersionedValue value) throws LeaseStoreException {
        Seen seen = value == null
                ? new Seen(LeaseSnapshot.empty(location), null)
                : new Seen(snapshot(parse(value.bytes()), value.bytes()), value.version());
        last = seen;
        return seen;
    }

    /** Throws if the value is damaged. The epoch is stored nowhere else, so a claim couldn't choose a higher one. */
    private LeaseRecord parse(byte[] bytes) throws LeaseStoreException {
        try {
            return Json.readLease(bytes);
        } catch (Json.UnreadableException e) {
            throw new LeaseStoreException(
                    "The lease at " + location + " is damaged: " + e.getMessage() + ". No instance can lead until it is"
                            + " restored or deleted. Wait one ttl before you delete it.",
                    e);
        }
    }

    private LeaseSnapshot snapshot(LeaseRecord record, byte[] bytes) {
        return new LeaseSnapshot(
                location, record.epoch(), new String(bytes, StandardCharsets.UTF_8), record, record.ttl());
    }

    @Override
    protected @Nullable LeaseSnapshot write(LeaseSnapshot expected, LeaseRecord next) throws LeaseStoreException {
        Seen cached = last;
        Seen basis = cached.snapshot().unchangedFrom(expected) ? cached : load();
        if (!basis.snapshot().unchangedFrom(expected)) {
            return null;
        }
        byte[] bytes = Json.write(next);
        String version = VersionedCalls.<@Nullable String>run(
                "write the lease at", location, () -> store.write(key, bytes, basis.version()));
        if (version == null) {
            return null;
        }
        LeaseSnapshot written = snapshot(next, bytes);
        last = new Seen(written, version);
        return written;
    }

    @Override
    public List<LeaseSnapshot> readAll(List<LeaseStore> leases) throws LeaseStoreException {
        List<String> keys = leases.stream()
                .filter(this::isSibling)
                .map(lease -> ((VersionedLeaseStore) lease).key)
                .toList();
        Iterator<@Nullable VersionedValue> values = readValues(keys).iterator();
        List<LeaseSnapshot> found = new ArrayList<>();
        for (LeaseStore lease : leases) {
            found.add(
                    isSibling(lease)
                            ? ((VersionedLeaseStore) lease)
                                    .remember(values.next())
                                    .snapshot()
                            : lease.read());
        }
        return found;
    }

    /** Checks the number of results, because a missing one would assign values to the wrong leases. */
    private List<@Nullable VersionedValue> readValues(List<String> keys) throws LeaseStoreException {
        if (keys.isEmpty()) {
            return List.of();
        }
        List<@Nullable VersionedValue> values =
                VersionedCalls.run("read the leases next to", location, () -> store.readAll(keys));
        if (values.size() != keys.size()) {
            throw new LeaseStoreException("Can't read the leases next to " + location + ": readAll returned "
                    + values.size() + " values for " + keys.size() + " keys");
        }
        return values;
    }

    private boolean isSibling(LeaseStore lease) {
        return lease instanceof VersionedLeaseStore other && other.store.equals(store);
    }

    @Override
    public OptionalInt highestMember() throws LeaseStoreException {
        Optional<List<String>> keys = MemberNames.isFirst(key)
                ? VersionedCalls.run("list the leases next to", location, () -> store.list(MemberNames.prefix(key)))
                : Optional.empty();
        return keys.isEmpty() ? OptionalInt.empty() : OptionalInt.of(MemberNames.highest(key, keys.get().stream()));
    }

    @Override
    public String location() {
        return location;
    }
}
