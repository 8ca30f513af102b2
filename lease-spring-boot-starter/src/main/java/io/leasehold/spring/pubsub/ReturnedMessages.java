package io.leasehold.spring.pubsub;

import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.LongSupplier;

/** What {@link KeyOrder} remembers of the messages that it has nacked. Not thread-safe. */
final class ReturnedMessages {
    /** How long a key's later messages are affected by one that hasn't returned, or that they have overtaken. */
    static final Duration KEY_TIME = Duration.ofSeconds(30);

    private static final int REMEMBERED = 10_000;

    private static final class Key {
        /** The ids of the messages that were nacked after a failure, and haven't been overtaken. */
        final Set<String> failed = new HashSet<>();

        /** The ids of the messages that have to return in this order, and of those that have done so. */
        final SequencedSet<String> expected = new LinkedHashSet<>();

        final Set<String> arrived = new HashSet<>();
        boolean overtaken;
        long nackedNs;
    }

    private final LongSupplier nowNs;
    private final Map<String, Key> keys = new LinkedHashMap<>();

    /** The ids of messages that have lost their place. No other message waits for them. */
    private final Set<String> outOfOrder = new LinkedHashSet<>();

    ReturnedMessages(LongSupplier nowNs) {
        this.nowNs = nowNs;
    }

    /** Records the nack of a failed message. The key's later messages may overtake it. */
    void failed(String name, String id) {
        Key key = keys.computeIfAbsent(name, _ -> new Key());
        key.failed.add(id);
        key.nackedNs = nowNs.getAsLong();
        trim(keys.keySet());
    }

    /** Like {@link #failed}, but the key's messages have to return in order, beginning with this one and then the given ones. */
    void expect(String name, String id, Set<String> later) {
        failed(name, id);
        keys.computeIfPresent(name, (_, key) -> {
            Set<String> missing = new LinkedHashSet<>(key.expected);
            key.expected.clear();
            key.arrived.clear();
            key.expected.add(id);
            key.expected.addAll(later);
            key.expected.addAll(missing);
            return key;
        });
    }

    /** Whether the message has to be nacked, because an earlier one of its key is expected first. */
    boolean isEarly(String name, String id) {
        Key key = keys.get(name);
        if (key == null || key.expected.isEmpty() || key.arrived.contains(id) || outOfOrder.contains(id)) {
            return false;
        }
        if (!isRecent(key)) {
            key.expected.clear();
            return false;
        }
        key.expected.add(id);
        boolean isNext = key.expected.getFirst().equals(id);
        if (isNext) {
            key.arrived.add(key.expected.removeFirst());
        }
        return !isNext;
    }

    /** Whether the message was nacked after a failure, and has kept its place. The key then has retries again. */
    boolean takeBack(String name, String id) {
        Key key = keys.get(name);
        boolean returned = key != null && key.failed.contains(id);
        if (key != null && returned) {
            key.failed.clear();
            key.overtaken = false;
        }
        return returned;
    }

    /** A retry would overtake the key's nacked messages, or a key with many bad messages would stand still. */
    boolean suspendsRetries(String name) {
        Key key = keys.get(name);
        return key != null && isRecent(key) && (key.overtaken || !key.failed.isEmpty());
    }

    /** After a success, the key's failed messages have either returned or been overtaken. */
    void succeeded(String name, String id) {
        Key key = keys.get(name);
        if (key == null) {
            return;
        }
        if (!takeBack(name, id)) {
            key.overtaken |= !key.failed.isEmpty();
            outOfOrder.addAll(key.failed);
            trim(outOfOrder);
            key.failed.clear();
        }
        if (!isRecent(key) || (!key.overtaken && key.expected.isEmpty())) {
            keys.remove(name);
        }
    }

    boolean hasLostItsPlace(String id) {
        return outOfOrder.contains(id);
    }

    private boolean isRecent(Key key) {
        return nowNs.getAsLong() - key.nackedNs < KEY_TIME.toNanos();
    }

    private static void trim(Set<String> oldestFirst) {
        while (oldestFirst.size() > REMEMBERED) {
            oldestFirst.remove(oldestFirst.iterator().next());
        }
    }
}
