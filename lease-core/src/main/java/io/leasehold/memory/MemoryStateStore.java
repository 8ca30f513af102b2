package io.leasehold.memory;

import io.leasehold.state.ConditionalStateStore;
import io.leasehold.state.StateRecord;
import io.leasehold.state.StateStore;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Stores the fenced state in memory. Contenders share the state by using the same store object. The state is lost when
 * the process ends. Thread-safe.
 */
final class MemoryStateStore extends ConditionalStateStore {
    private final Map<Integer, StateStore> partitions = new ConcurrentHashMap<>();
    private @Nullable StateRecord current;

    @Override
    protected synchronized @Nullable StateRecord read() {
        return current;
    }

    @Override
    protected synchronized boolean write(@Nullable StateRecord expected, StateRecord next) {
        StateRecord now = current;
        boolean asExpected = Objects.equals(now, expected);
        if (asExpected) {
            current = next;
        }
        return asExpected;
    }

    @Override
    public Optional<StateStore> partition(int number) {
        return Optional.of(partitions.computeIfAbsent(number, unused -> new MemoryStateStore()));
    }

    @Override
    public String location() {
        return "memory";
    }
}
