package io.leasehold.spring.autoconfigure;

import io.leasehold.internal.ChangeAdvice;
import io.leasehold.internal.election.UncontestedStore;
import io.leasehold.internal.json.LeaseContents;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.state.StateHead;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.StateVersion;
import io.leasehold.store.WriteOutcome;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The lease store for {@code lease.store=none}, which assumes that this process is the only instance. Terms are kept in
 * memory only, and a pause of the process doesn't end them. The lease is free at once. The instance waits only if the
 * configured store shows a live leader.
 *
 * <p>The lease's id and the last epoch come from the configured stores. The existing state therefore stays usable and
 * fenced. It also still belongs to the lease if the election is turned on again.
 */
final class SingleInstanceStore implements UncontestedStore {
    private static final Logger LOG = LoggerFactory.getLogger(SingleInstanceStore.class);

    private final LeaseStore configured;
    private final @Nullable StateStore states;
    private final LeaseRuntime runtime;
    private final boolean hasCheckpoints;
    private @Nullable LeaseSnapshot own;

    /** Whether the last read has found that the state lacks writes of the configured store's leaders. */
    private boolean isStateLost;

    /** @param hasCheckpoints false for a member lease of {@code lease.spread} */
    SingleInstanceStore(
            LeaseStore configured, @Nullable StateStore states, boolean hasCheckpoints, LeaseRuntime runtime) {
        this.configured = configured;
        this.states = states;
        this.hasCheckpoints = hasCheckpoints;
        this.runtime = runtime;
    }

    /** Uses the prefix that {@code MemoryStores} documents, because an application's wrapper hides the store's type. */
    static boolean isInMemory(LeaseStore store) {
        return store.location().startsWith("memory:");
    }

    @Override
    public synchronized LeaseSnapshot read() throws LeaseStoreException {
        if (own != null) {
            LeaseRecord record = own.record();
            boolean expired = record == null || record.expiresAt().isBefore(runtime.now());
            return expired ? free(own.leaseId(), own.epoch()) : own;
        }
        LeaseSnapshot found = configured.read();
        requireNoLiveLeader(found);
        StateHead head = states == null ? StateHead.NONE : states.head();
        isStateLost = hasCheckpoints && states != null && lacksWritesOf(found, head.newest(), states.isTransactional());
        // An in-memory lease store loses its id at a restart, so take the id from the state.
        String id = isInMemory(configured) && head.leaseId() != null ? head.leaseId() : found.leaseId();
        long epoch = Math.max(found.epoch(), head.epoch());
        return epoch == 0 ? LeaseSnapshot.empty(id) : free(id, epoch);
    }

    /** An older state in a database is right, because the application's rows have gone back with it. */
    private static boolean lacksWritesOf(LeaseSnapshot lease, StateVersion state, boolean isTransactional) {
        LeaseContents contents = LeaseContents.of(lease);
        LeaseRecord record = contents.recordEvenIfCopied();
        boolean isEmpty = state.equals(StateVersion.NONE);
        if (record == null) {
            return contents.isDamaged() && isEmpty;
        }
        return state.compareTo(record.state()) < 0 && (isEmpty || !isTransactional);
    }

    /** Returns null if the lease is unused, released, or expired by the wall clock. */
    static @Nullable String liveHolder(@Nullable LeaseRecord record, Instant now) {
        return record != null && !record.released() && record.expiresAt().isAfter(now) ? record.holder() : null;
    }

    private void requireNoLiveLeader(LeaseSnapshot found) throws LeaseStoreException {
        String holder = liveHolder(LeaseContents.of(found).recordEvenIfCopied(), runtime.now());
        if (holder != null) {
            throw new LeaseStoreException("lease.store is none, but " + holder + " holds the lease at "
                    + configured.location() + ". Use the same lease.store, or stop that instance. This instance leads"
                    + " once that lease is released or has expired");
        }
    }

    @Override
    public boolean isAlone() {
        return true;
    }

    @Override
    public boolean isUncontested() {
        return true;
    }

    @Override
    public void initialize() throws LeaseStoreException {
        configured.initialize();
    }

    @Override
    public synchronized WriteOutcome replace(LeaseSnapshot expected, LeaseRecord next) {
        if (own == null && isStateLost && states != null) {
            LOG.error(
                    "The state at {} lacks the last checkpoints of the lease at {}. Epoch {} begins without them, because"
                            + " lease.store is none.{}",
                    states.location(),
                    configured.location(),
                    next.epoch(),
                    ChangeAdvice.AFTER_A_LOSS);
        }
        own = new LeaseSnapshot(expected.leaseId(), next.epoch(), next.toString(), next, next.ttl());
        return WriteOutcome.CONFIRMED;
    }

    @Override
    public String location() {
        return "this process alone";
    }

    @Override
    public void close() {
        configured.close();
    }

    private static LeaseSnapshot free(@Nullable String id, long epoch) {
        LeaseRecord released = new LeaseRecord("nobody", "none", epoch, 1, Duration.ofMillis(1), Instant.EPOCH, true);
        return new LeaseSnapshot(id, epoch, released.toString(), released, released.ttl());
    }
}
