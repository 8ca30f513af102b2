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
import org.springframework.data.redis.connection.stream.ByteRecord;
import org.springframework.data.redis.connection.stream.Consumer;
import org.springframework.data.redis.connection.stream.PendingMessage;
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

    /** The idle time of an entry that was just returned is too short to decide between two subscriptions' claims. */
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
        Range<String> range =
                Range.closed(ids.get(0).getValue(), ids.get(ids.size() - 1).getValue());
        // During a freeze, the application's recovery may have claimed an entry, or read it again.
        List<RecordId> untouched = pending(reader, range, Integer.MAX_VALUE).stream()
                .filter(entry -> unhandled.contains(entry.getId()) && entry.getTotalDeliveryCount() <= 1)
                .map(PendingMessage::getId)
                .toList();
        if (!untouched.isEmpty()) {
            claim(owner, XClaimOptions.minIdle(Duration.ZERO).ids(untouched));
        }
    }

    /** Leaves the oldest entry as a read of the subscription would. Null if there is none, or another thread is taking one. */
    @Nullable
    ByteRecord take(String lease) {
        Consumer owner = consumerOf(lease);
        List<Object> taken = List.of(HexFormat.of().formatHex(key), owner);
        if (!BEING_TAKEN.add(taken)) {
            return null;
        }
        try {
            return takeOldest(owner);
        } finally {
            BEING_TAKEN.remove(taken);
        }
    }

    /** Each round removes an entry from the consumer, or finds that another client has. */
    private @Nullable ByteRecord takeOldest(Consumer owner) {
        while (true) {
            List<PendingMessage> oldest = pending(owner, Range.unbounded(), 1);
            if (oldest.isEmpty()) {
                return null;
            }
            RecordId id = oldest.get(0).getId();
            List<ByteRecord> found = execute(redis -> redis.xRange(key, Range.just(id.getValue())));
            if (found.isEmpty()) {
                LOG.warn("The entry {} was deleted from its stream while it was pending for {}", id, owner);
                acknowledge(id);
            } else if (acknowledgesAtRead ? acknowledge(id) : claimUnchanged(oldest.get(0))) {
                return found.get(0);
            }
        }
    }

    /** Another client's claim resets the idle time, so only one of the two succeeds. */
    private boolean claimUnchanged(PendingMessage entry) {
        return claim(
                reader.getName(),
                XClaimOptions.minIdle(entry.getElapsedTimeSinceLastDelivery()).ids(entry.getId()));
    }

    /** Doesn't count as a delivery. */
    private boolean claim(String owner, XClaimOptions options) {
        return !execute(redis -> redis.xClaimJustId(key, reader.getGroup(), owner, options))
                .isEmpty();
    }

    private boolean acknowledge(RecordId id) {
        return execute(redis -> redis.xAck(key, reader.getGroup(), id)) > 0;
    }

    private List<PendingMessage> pending(Consumer owner, Range<String> range, long count) {
        return execute(redis -> redis.xPending(key, owner, range, count)).toList();
    }

    private <T> T execute(Function<RedisStreamCommands, @Nullable T> command) {
        return Objects.requireNonNull(
                template.execute((RedisCallback<T>) connection -> command.apply(connection.streamCommands())));
    }

    @Override
    public String toString() {
        return "the group '" + reader.getGroup() + "'";
    }
}
