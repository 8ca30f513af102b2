package io.leasehold.partition;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Applies an action to each partition, as {@link Partitions#forEach} describes. Thread-safe. */
final class ForEach {
    /** By the class of an action, the partition for which an executor has refused it. */
    private final Map<Class<?>, Integer> refusedAt = new ConcurrentHashMap<>();

    void run(List<Partition> held, Consumer<Partition> action) {
        RuntimeException failure = null;
        for (Partition partition : held) {
            try {
                partition.owned().run(action);
            } catch (RuntimeException e) {
                if (failure == null) {
                    failure = e;
                } else if (failure != e) {
                    failure.addSuppressed(e);
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
    }

    /** Begins where the action was refused last. Otherwise an executor with a short queue would never get the higher partitions. */
    void submit(List<Partition> held, Executor executor, Consumer<Partition> action) {
        int first = refusedAt.getOrDefault(action.getClass(), 0);
        List<Partition> inTurn = held.stream()
                .sorted(Comparator.comparing(partition -> partition.number() < first))
                .toList();
        for (Partition partition : inTurn) {
            try {
                partition.owned().submit(executor, action);
            } catch (RuntimeException e) {
                refusedAt.put(action.getClass(), partition.number());
                throw e;
            }
        }
    }
}
