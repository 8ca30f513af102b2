package io.leasehold.internal.partition;

import io.leasehold.internal.partition.member.MemberLease.Heartbeat;
import io.leasehold.state.ConditionalStateStore;
import io.leasehold.state.StateRecord;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.StateVersion;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A member lease with its state, or the record of a partition, as all instances share it. */
final class SimulatedRow {
    private final World world;
    final int number;
    Heartbeat lease = Heartbeat.UNUSED;

    @Nullable
    SimulatedTerm holder;

    /** The state can't be read until an instance has opened it. */
    boolean isHalfOpen;

    /** Its holder neither renews nor loses it. */
    boolean isSilent;

    boolean refusesClaims;

    /** Which writes fail. */
    Predicate<Map<String, String>> refuses = entries -> false;

    /** Which writes succeed without an answer. */
    Predicate<Map<String, String>> losesAnswer = entries -> false;

    /** The last write has no answer. */
    boolean isUncertain;

    @Nullable
    StateRecord now;

    @Nullable
    StateRecord before;

    /** Runs once, before the next read returns what it has found. */
    Runnable duringRead = () -> {};

    private @Nullable Runnable delayed;

    SimulatedRow(World world, int number) {
        this.world = world;
        this.number = number;
    }

    /** @param beforeOpening runs between the read and the write that open an epoch */
    StateStore store(Runnable beforeOpening) {
        return new ConditionalStateStore() {
            @Override
            protected @Nullable StateRecord read() {
                StateRecord found = now;
                Runnable meanwhile = duringRead;
                duringRead = () -> {};
                meanwhile.run();
                return found;
            }

            @Override
            protected boolean write(@Nullable StateRecord expected, StateRecord next) {
                if (expected == null || !expected.sameTerm(next)) {
                    beforeOpening.run();
                }
                return send(expected, next);
            }

            @Override
            public String location() {
                return "row " + number;
            }
        };
    }

    private boolean send(@Nullable StateRecord expected, StateRecord next) {
        writeDelayed();
        if (refuses.test(next.entries())) {
            throw new StateStoreException("refused");
        }
        switch (losesAnswer.test(next.entries()) ? 2 : world.trouble(3)) {
            case 0 -> {
                boolean written = replace(expected, next);
                isUncertain &= !written;
                return written;
            }
            case 1 -> {}
            case 2 -> replace(expected, next);
            default -> delayed = () -> replace(expected, next);
        }
        isUncertain = true;
        throw new StateStoreException("no answer");
    }

    /** The weakest that a store may do: the next write undoes one that had no answer, although others have read it. */
    private boolean replace(@Nullable StateRecord expected, StateRecord next) {
        boolean mayUndo = isUncertain && now != null && now.sameTerm(next);
        if (!Objects.equals(now, expected) && !(mayUndo && world.anyOf(2) == 0)) {
            return false;
        }
        before = now;
        now = next;
        return true;
    }

    /** A write that was given up may reach the store after all. */
    void writeDelayed() {
        Runnable write = delayed;
        delayed = null;
        if (write != null && world.anyOf(2) == 0) {
            write.run();
        }
    }

    Map<String, String> entries() {
        return now == null ? Map.of() : now.entries();
    }

    void renew(boolean release) {
        lease = new Heartbeat(
                lease.epoch(), lease.renewals() + 1, release, now == null ? StateVersion.NONE : now.version());
    }

    void edit(Map<String, String> changes) {
        StateRecord old = Objects.requireNonNull(now);
        Map<String, String> entries = new HashMap<>(old.entries());
        entries.putAll(changes);
        now = new StateRecord(old.leaseId(), old.holder(), old.epoch(), old.sequence() + 1, entries);
    }

    void delete() {
        lease = Heartbeat.UNUSED;
        now = null;
        before = null;
        delayed = null;
        isHalfOpen = false;
    }
}
