package io.leasehold.versioned;

import io.leasehold.internal.ChangeAdvice;
import io.leasehold.internal.MemberNames;
import io.leasehold.internal.json.Json;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.state.StateRecord;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseStoreException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * A state in one value of a {@link VersionedStore}. It remembers the last version, so a commit is one write.
 * Thread-safe.
 *
 * <p>Use {@link VersionedStore#state}, unless the back end has to do more when a term opens the state.
 */
public class VersionedStateStore extends ConditionalStateStore {

    /** The bytes for all fields except the entries. The same amount is reserved for a successor with a longer id. */
    private static final long HEADER_BYTES = 1024;

    private record Seen(
            @Nullable StateRecord state, @Nullable String version) {
        static final Seen NOTHING = new Seen(null, null);
    }

    private final VersionedStore store;
    private final String name;
    private final String key;
    private volatile Seen last = Seen.NOTHING;

    /**
     * Creates the store without I/O.
     *
     * @param store the back end
     * @param name the lease's name
     */
    protected VersionedStateStore(VersionedStore store, String name) {
        this.store = store;
        this.name = name;
        this.key = "states/" + name;
    }

    @Override
    public void check() {
        try {
            remember(VersionedCalls.check(store, key));
        } catch (LeaseStoreException e) {
            throw failure(e);
        }
    }

    @Override
    protected @Nullable StateRecord read() {
        return load().state();
    }

    private Seen load() {
        return remember(this.<@Nullable VersionedValue>call("read the state at", () -> store.read(key)));
    }

    private Seen remember(@Nullable VersionedValue value) {
        Seen seen = value == null ? Seen.NOTHING : new Seen(parse(value.bytes()), value.version());
        last = seen;
        return seen;
    }

    private StateRecord parse(byte[] bytes) {
        try {
            return Json.readState(bytes);
        } catch (Json.UnreadableException e) {
            throw new StateStoreException(
                    "The state at " + location() + " is damaged: " + e.getMessage()
                            + ". Restore it."
                            + ChangeAdvice.BEFORE_A_DELETION,
                    e);
        }
    }

    @Override
    protected boolean write(@Nullable StateRecord expected, StateRecord next) {
        Seen cached = last;
        Seen basis = Objects.equals(cached.state(), expected) ? cached : load();
        if (!Objects.equals(basis.state(), expected)) {
            return false;
        }
        byte[] bytes = Json.write(next);
        if (expected != null && expected.sameTerm(next)) {
            requireWithinLimit(expected, next, bytes.length);
        }
        String version =
                this.<@Nullable String>call("write the state at", () -> store.write(key, bytes, basis.version()));
        if (version != null) {
            last = new Seen(next, version);
        }
        return version != null;
    }

    /**
     * Checks the size again, because concurrent commits share a write and can exceed {@link #sizeLimit()} together.
     * Only the entries count as growth, so that a longer sequence number doesn't block a full state.
     */
    private void requireWithinLimit(StateRecord before, StateRecord next, int size) {
        long limit = store.sizeLimit() - HEADER_BYTES;
        if (size > limit && Json.writeEntries(next.entries()).length > Json.writeEntries(before.entries()).length) {
            throw new StateStoreException("The state at " + location() + " would have " + size
                    + " bytes, and its store holds at most " + limit
                    + ". Nothing was written. Keep only checkpoints in the state, and data elsewhere.");
        }
    }

    @Override
    protected long sizeLimit() {
        return store.sizeLimit() - 2 * HEADER_BYTES;
    }

    @Override
    public Optional<StateStore> partition(int number) {
        return Optional.of(store.state(MemberNames.partition(name, number)));
    }

    @Override
    public String location() {
        return store.location(key);
    }

    private <T extends @Nullable Object> T call(String action, Callable<T> call) {
        try {
            return VersionedCalls.run(action, location(), call);
        } catch (LeaseStoreException e) {
            throw failure(e);
        }
    }

    private static StateStoreException failure(LeaseStoreException e) {
        return new StateStoreException(String.valueOf(e.getMessage()), e.getCause());
    }
}
