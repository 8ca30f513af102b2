package io.leasehold.spring.pubsub;

import com.google.cloud.pubsub.v1.Subscriber;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.pubsub.internal.Subscription;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedCollection;
import java.util.SequencedMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.core.NativeDetector;
import org.springframework.util.ClassUtils;

/**
 * Keeps the order of an ordering key's messages after a failure, from one start of a listener to its stop. Google's client
 * would go on with the key's prefetched messages. Thread-safe.
 *
 * <p>A message overtakes a failed one only right after that has failed again. Until then it is nacked unhandled, because the
 * redelivery of the failed one queues behind it. It can't wait for longer, because only its own success tells a bad message from an
 * outage.
 *
 * <p>After a first failure, the whole key goes back to the server, whose retry policy may outlast the outage. From then on, the
 * back-off can hold the key's messages, and the first one is retried locally before each later one.
 */
final class KeyOrder {
    /** How long later messages wait for one that doesn't return. */
    static final Duration KEY_TIME = Duration.ofSeconds(30);

    private static final int REMEMBERED = 10_000;
    private static final String SEQUENTIAL = "com.google.cloud.pubsub.v1.SequentialExecutorService";

    /** A message that has failed, or has arrived behind such a one. */
    private final class Place {
        final long arrived = ++events;

        /** The messages that arrived before this event may overtake it. Zero until it has failed since its key's last success. */
        long failed;

        long sinceNs = runtime.nowNs();

        /** Whether its latest failure wasn't its first, or was a redelivery. */
        boolean repeated;

        /** Under a dead-letter policy, a redelivered message waits only for one that hasn't been tried. */
        boolean holdsUp(Place later, PubsubMessage message, boolean retried) {
            boolean waits = failed == 0
                    ? !Subscription.mayBeLastAttempt(message)
                    : !retried && failed < later.arrived && Subscription.attemptOf(message) <= 1;
            return waits && runtime.nowNs() - sinceNs < KEY_TIME.toNanos();
        }
    }

    private final LeaseRuntime runtime;

    /** The places by key and message id, in the order of their arrival. */
    private final SequencedMap<String, SequencedMap<String, Place>> lines = new LinkedHashMap<>();

    /** The ids of messages that a later one has overtaken. They wait for no other message, and no other waits for them. */
    private final LinkedHashSet<String> overtaken = new LinkedHashSet<>();

    private volatile @Nullable Boolean ordered;
    private long events;

    KeyOrder(LeaseRuntime runtime) {
        this.runtime = runtime;
    }

    /** To be called in the client's callback. A message has its key on an unordered subscription too, so only the caller shows it. */
    void received(PubsubMessage message) {
        if (ordered == null && !message.getOrderingKey().isEmpty()) {
            ordered = StackWalker.getInstance()
                    .walk(frames ->
                            frames.anyMatch(frame -> frame.getClassName().startsWith(SEQUENTIAL)));
            if (!NativeDetector.inNativeImage()
                    && !ClassUtils.isPresent(SEQUENTIAL, Subscriber.class.getClassLoader())) {
                LoggerFactory.getLogger(KeyOrder.class)
                        .warn(
                                "With this version of Google's client, a failed message can be overtaken despite its ordering key");
            }
        }
    }

    boolean appliesTo(PubsubMessage message) {
        return Boolean.TRUE.equals(ordered) && !message.getOrderingKey().isEmpty();
    }

    /** Puts the message in its key's line, if there is one. Returns the id of the first message, or null if none comes before it. */
    @Nullable
    String queue(PubsubMessage message) {
        if (!appliesTo(message)) {
            return null;
        }
        synchronized (this) {
            if (!lines.containsKey(message.getOrderingKey()) || overtaken.contains(message.getMessageId())) {
                return null;
            }
            placeOf(message);
            String first = lineOf(message).keySet().iterator().next();
            return first.equals(message.getMessageId()) ? null : first;
        }
    }

    /** Whether an earlier message of its key has one of the ids. */
    synchronized boolean follows(PubsubMessage message, Set<String> ids) {
        return ids.stream().anyMatch(lineOf(message)::containsKey);
    }

    /** Whether the message has failed for the first time, so that its key has yet to go back to the server. */
    synchronized boolean hasFailedOnce(PubsubMessage message) {
        Place own = lineOf(message).get(message.getMessageId());
        return own != null && !own.repeated;
    }

    /**
     * Whether a queued message has to be nacked unhandled.
     *
     * @param ahead the ids of the messages that come before it in the same call
     * @param retried whether the key's first message has just had its turn
     */
    synchronized boolean hasToWait(PubsubMessage message, Set<String> ahead, boolean retried) {
        Map<String, Place> line = lineOf(message);
        Place own = line.get(message.getMessageId());
        return own != null
                && line.entrySet().stream()
                        .takeWhile(each -> each.getValue().arrived < own.arrived)
                        .anyMatch(each -> !ahead.contains(each.getKey())
                                && each.getValue().holdsUp(own, message, retried));
    }

    /** Whether this is the first failed delivery of a message whose order matters. */
    synchronized boolean failsForTheFirstTime(PubsubMessage message) {
        Place own = lineOf(message).get(message.getMessageId());
        return appliesTo(message) && !overtaken.contains(message.getMessageId()) && (own == null || own.failed == 0);
    }

    /**
     * A message that is nacked after its second failure holds up no other, because the server sends the next ones right behind
     * its redelivery. Neither does one that may be dead-lettered.
     *
     * @param held whether the back-off holds the message
     */
    synchronized void failed(PubsubMessage message, boolean held) {
        if (appliesTo(message) && !overtaken.contains(message.getMessageId())) {
            Place own = placeOf(message);
            own.repeated = own.failed != 0 || Subscription.attemptOf(message) > 1;
            boolean losesPlace = (own.failed != 0 && !held) || Subscription.mayBeLastAttempt(message);
            own.failed = losesPlace ? Long.MAX_VALUE : ++events;
            own.sinceNs = runtime.nowNs();
        }
    }

    /** Takes a message out of its line, because it has succeeded or is unreadable. After a success, the earlier ones are bad. */
    void settled(PubsubMessage message, boolean succeeded) {
        if (!appliesTo(message)) {
            return;
        }
        synchronized (this) {
            Map<String, Place> line = lineOf(message);
            if (!line.containsKey(message.getMessageId())) {
                return;
            }
            if (succeeded) {
                List<String> earlier = line.keySet().stream()
                        .takeWhile(id -> !id.equals(message.getMessageId()))
                        .toList();
                for (String id : earlier) {
                    line.remove(id);
                    overtaken.add(id);
                    trim(overtaken);
                }
            }
            line.remove(message.getMessageId());
            long nowNs = runtime.nowNs();
            for (Place later : line.values()) {
                later.sinceNs = nowNs;
                later.failed = succeeded ? 0 : later.failed;
            }
            if (line.isEmpty()) {
                lines.remove(message.getOrderingKey());
            }
        }
    }

    private Map<String, Place> lineOf(PubsubMessage message) {
        Map<String, Place> line = lines.get(message.getOrderingKey());
        return line == null ? Map.of() : line;
    }

    private Place placeOf(PubsubMessage message) {
        SequencedMap<String, Place> line = lines.computeIfAbsent(message.getOrderingKey(), _ -> new LinkedHashMap<>());
        Place own = line.computeIfAbsent(message.getMessageId(), _ -> new Place());
        trim(line.sequencedKeySet());
        trim(lines.sequencedKeySet());
        return own;
    }

    private static void trim(SequencedCollection<String> oldestFirst) {
        if (oldestFirst.size() > REMEMBERED) {
            oldestFirst.removeFirst();
        }
    }
}
