package io.leasehold.spring.simulation;

import io.leasehold.spring.simulation.History.Attempt;
import io.leasehold.spring.support.Bystanders;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** What the instances share: the database, the sources of their feeds, and the faults that wait for their work. Thread-safe. */
final class World {
    /** Makes the attempts of one work throw, or lose the answer to their commit. */
    record Trap(Choice event, Work work, @Nullable Instance host, int until, boolean afterCommit) {}

    final Scenario scenario;
    final Platform.Storage database;
    final History history;
    final Bystanders bystanders;
    final Operator operator;
    final List<Trap> traps = new CopyOnWriteArrayList<>();
    volatile boolean sourceDown;

    /** No item arrives after this time. */
    volatile int lastArrival = Integer.MAX_VALUE;

    /** The items whose position has committed, or whose message the broker has deleted. */
    final Set<String> acknowledged = ConcurrentHashMap.newKeySet();

    /** The messages that the listener's error handler has taken. */
    final Set<Integer> deadLetters = ConcurrentHashMap.newKeySet();

    private final Map<Integer, Instance> delivered = new HashMap<>();

    World(Scenario scenario, Platform.Storage database, History history) {
        this.scenario = scenario;
        this.database = database;
        this.history = history;
        this.operator = new Operator(history);
        this.bystanders = new Bystanders(() -> Instance.START.plusSeconds(history.now));
    }

    /** The items are numbered from 1, and are the same for all feeds. */
    int newestItem(int time) {
        return Math.min(time, lastArrival) / Work.ITEM_PERIOD;
    }

    boolean hasItem(int item) {
        return item <= newestItem(history.now);
    }

    void acknowledge(Work work, int item) {
        acknowledged.add(Attempt.prefix(work, item));
    }

    boolean isAcknowledged(Work work, int item) {
        return acknowledged.contains(Attempt.prefix(work, item));
    }

    /** A trap without a duration springs once. */
    Optional<Trap> spring(Attempt attempt) {
        Optional<Trap> found = traps.stream()
                .filter(trap -> trap.work.equals(attempt.work) && (trap.until == 0 || history.now < trap.until))
                .filter(trap -> trap.host == null || trap.host.equals(attempt.instance))
                .findFirst();
        found.filter(trap -> trap.until == 0).ifPresent(traps::remove);
        return found;
    }

    synchronized OptionalInt nextMessage(Work queue) {
        return IntStream.rangeClosed(1, newestItem(history.now))
                .filter(item -> !isAcknowledged(queue, item) && !delivered.containsKey(item))
                .findFirst();
    }

    synchronized void deliver(int message, Instance to) {
        delivered.put(message, to);
    }

    /** The broker has lost the connection to the instance, or the instance has refused its message. */
    synchronized void requeue(Instance from) {
        delivered.values().removeIf(from::equals);
    }
}
