package io.leasehold.partition;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The work of all instances in a test. Each worker commits its epoch. Records two workers at once, an epoch that doesn't rise, and
 * a lost checkpoint. Thread-safe.
 */
final class RecordedWork {
    static final String CHECKPOINT = "epoch";

    private record Worker(String instance, Partition partition) {}

    private final Map<Integer, Worker> workers = new HashMap<>();
    private final Map<Integer, Long> epochs = new HashMap<>();
    private final Map<Integer, Long> committed = new HashMap<>();
    private final List<String> violations = new ArrayList<>();
    private boolean termsExpire;
    private int begins;
    private long mostAtOneInstance;

    void begin(String instance, Partition partition) {
        long found = Long.parseLong(partition.state().get(CHECKPOINT).orElse("0"));
        if (enter(new Worker(instance, partition), found)) {
            partition.state().commit(CHECKPOINT, Long.toString(partition.epoch()));
            synchronized (this) {
                committed.merge(partition.number(), partition.epoch(), Math::max);
            }
        }
    }

    private synchronized boolean enter(Worker worker, long found) {
        Partition partition = worker.partition;
        if (termsExpire && !partition.isHeld()) {
            return false;
        }
        Worker other = workers.put(partition.number(), worker);
        if (other != null && (!termsExpire || other.partition.isHeld())) {
            violations.add(worker + " began before the end of " + other);
        }
        Long before = epochs.put(partition.number(), partition.epoch());
        if (before != null && before >= partition.epoch()) {
            violations.add(worker + " began after epoch " + before);
        }
        if (found < committed.getOrDefault(partition.number(), 0L)) {
            violations.add(worker + " found the checkpoint " + found + ", not " + committed.get(partition.number()));
        }
        begins++;
        mostAtOneInstance = Math.max(
                mostAtOneInstance,
                workers.values().stream()
                        .filter(each -> each.instance.equals(worker.instance))
                        .count());
        return true;
    }

    synchronized void end(String instance, Partition partition) {
        workers.remove(partition.number(), new Worker(instance, partition));
    }

    /** The partitions for which an instance has committed, and whose work need not stop. */
    synchronized Set<Integer> of(String instance) {
        Set<Integer> numbers = new TreeSet<>();
        workers.forEach((number, worker) -> {
            if (worker.instance.equals(instance)
                    && !worker.partition.isEnding()
                    && committed.getOrDefault(number, 0L) == worker.partition.epoch()) {
                numbers.add(number);
            }
        });
        return numbers;
    }

    synchronized long epoch(int partition) {
        return epochs.getOrDefault(partition, 0L);
    }

    /** With a short ttl, a pause can end a term before its work. Such a worker no longer counts. */
    synchronized void allowExpiry() {
        termsExpire = true;
    }

    synchronized void allowLossOfCheckpoint(int partition) {
        committed.remove(partition);
    }

    synchronized void allowLossOfEverything() {
        committed.clear();
        epochs.clear();
    }

    synchronized void resetCounts() {
        begins = 0;
        mostAtOneInstance = 0;
    }

    synchronized int begins() {
        return begins;
    }

    synchronized long mostAtOneInstance() {
        return mostAtOneInstance;
    }

    synchronized void assertSafe() {
        assertThat(violations).isEmpty();
    }
}
