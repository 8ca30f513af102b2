package io.leasehold.spring.redis;

import java.time.Duration;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.data.domain.Range;
import org.springframework.data.redis.connection.RedisStreamCommands;
import org.springframework.data.redis.connection.RedisStreamCommands.XClaimOptions;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.stream.ByteRecord;
import org.springframework.data.redis.connection.stream.Consumer;
import org.springframework.data.redis.connection.stream.PendingMessage;
import org.springframework.data.redis.connection.stream.PendingMessages;
import org.springframework.data.redis.connection.stream.RecordId;
import org.springframework.data.redis.core.RedisCallback;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.serializer.RedisSerializer;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.ConsumerStreamReadRequest;

/**
 * The entries that a subscription has read and returned unhandled. Redis can't put an entry back, so they are pending for a
 * consumer of the same group that is named after the lease. The application's own recovery can claim them there too. Thread-safe.
 */
final class ReturnedEntries {
    private static final Logger LOG = LoggerFactory.getLogger(ReturnedEntries.class);

    /** Excludes concurrent subscriptions. Both could claim an entry that was just returned, because its idle time is zero. */
    private static final Set<List<Object>> BEING_TAKEN = ConcurrentHashMap.newKeySet();

    private final RedisTemplate<?, ?> template;
    private final byte[] key;
    private final Consumer reader;
    private final boolean acknowledgesAtRead;

    @SuppressWarnings("unchecked")
    ReturnedEntries(ConsumerStreamReadRequest<?> request, RedisTemplate<?, ?> template) {
        this.template = template;
        this.key = Objects.requireNonNull(((RedisSerializer<Object>) template.getKeySerializer())
                .serialize(request.getStreamOffset().getKey()));
        this.reader = request.getConsumer();
        this.acknowledgesAtRead = request.isAutoAcknowledge();
    }

    private Consumer consumerOf(String lease) {
        return Consumer.from(reader.getGroup(), "leasehold:" + lease);
    }

    /** @param ids in the order of the stream */
    void add(String lease, List<RecordId> ids) {
        String owner = consumerOf(lease).getName();
        if (acknowledgesAtRead) {
            claim(owner, XClaimOptions.minIdle(Duration.ZERO).ids(ids).force());
            return;
        }
        Set<RecordId> unhandled = new HashSet<>(ids);
        // During a freeze, the application's recovery may have claimed an entry, or read it again.
        List<RecordId> untouched = pending(reader, rangeOf(ids)).stream()
                .filter(entry -> unhandled.contains(entry.getId()) && entry.getTotalDeliveryCount() <= 1)
                .map(PendingMessage::getId)
                .toList();
        if (!untouched.isEmpty()) {
            claim(owner, XClaimOptions.minIdle(Duration.ZERO).ids(untouched));
        }
    }

    /**
     * Takes the oldest entry, and those that were returned with it. Afterwards they are pending or acknowledged, as after an
     * ordinary read. Returns an empty list if there are none, or if another thread is taking them.
     */
    List<ByteRecord> take(String lease) {
        Consumer owner = consumerOf(lease);
        List<Object> subject = List.of(HexFormat.of().formatHex(key), owner);
        if (!BEING_TAKEN.add(subject)) {
            return List.of();
        }
        try {
            List<PendingMessage> all = pending(owner, Range.unbounded());
            if (all.isEmpty()) {
                return List.of();
            }
            Duration idle = all.get(0).getElapsedTimeSinceLastDelivery();
            return take(
                    all.stream()
                            .takeWhile(entry ->
                                    entry.getElapsedTimeSinceLastDelivery().equals(idle))
                            .map(PendingMessage::getId)
                            .toList(),
                    idle);
        } finally {
            BEING_TAKEN.remove(subject);
        }
    }

    /** Another client's claim resets an entry's idle time, so only one of the two gets the entry. */
    private List<ByteRecord> take(List<RecordId> ids, Duration idle) {
        List<ByteRecord> stored = execute(redis -> redis.xRange(key, rangeOf(ids)));
        Set<RecordId> deleted = new HashSet<>(ids);
        stored.forEach(entry -> deleted.remove(entry.getId()));
        if (!deleted.isEmpty()) {
            LOG.warn("{} returned entries of {} were deleted before they were handled", deleted.size(), this);
            acknowledge(deleted);
        }
        Set<RecordId> claimed = new HashSet<>(
                claim(reader.getName(), XClaimOptions.minIdle(idle).ids(ids)));
        if (acknowledgesAtRead && !claimed.isEmpty()) {
            acknowledge(claimed);
        }
        return stored.stream().filter(entry -> claimed.contains(entry.getId())).toList();
    }

    private static Range<String> rangeOf(List<RecordId> ids) {
        return Range.closed(ids.getFirst().getValue(), ids.getLast().getValue());
    }

    /** Doesn't count as a delivery. */
    private List<RecordId> claim(String owner, XClaimOptions options) {
        return execute(redis -> redis.xClaimJustId(key, reader.getGroup(), owner, options));
    }

    private void acknowledge(Set<RecordId> ids) {
        execute(redis -> redis.xAck(key, reader.getGroup(), ids.toArray(RecordId[]::new)));
    }

    private List<PendingMessage> pending(Consumer owner, Range<String> range) {
        PendingMessages found = execute(redis -> redis.xPending(key, owner, range, (long) Integer.MAX_VALUE));
        return found.toList();
    }

    /** Lettuce's shared connection would hold a command during an outage. A pipeline fails at once, as a blocking read does. */
    @SuppressWarnings("unchecked")
    private <T> T execute(Function<RedisStreamCommands, @Nullable T> command) {
        return Objects.requireNonNull(template.execute((RedisCallback<T>) connection -> {
            if (!(template.getConnectionFactory() instanceof LettuceConnectionFactory)) {
                return command.apply(connection.streamCommands());
            }
            connection.openPipeline();
            var unused = command.apply(connection.streamCommands());
            return (T) connection.closePipeline().get(0);
        }));
    }

    @Override
    public String toString() {
        return "the group '" + reader.getGroup() + "'";
    }
}
