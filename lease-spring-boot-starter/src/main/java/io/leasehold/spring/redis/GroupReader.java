package io.leasehold.spring.redis;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.data.redis.connection.RedisStreamCommands;
import org.springframework.data.redis.connection.RedisStreamCommands.XClaimOptions;
import org.springframework.data.redis.connection.stream.ByteRecord;
import org.springframework.data.redis.connection.stream.Consumer;
import org.springframework.data.redis.connection.stream.ReadOffset;
import org.springframework.data.redis.connection.stream.RecordId;
import org.springframework.data.redis.connection.stream.StreamOffset;
import org.springframework.data.redis.connection.stream.StreamReadOptions;
import org.springframework.data.redis.core.RedisCallback;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.serializer.RedisSerializer;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.ConsumerStreamReadRequest;
import org.springframework.data.redis.stream.Subscription;

/**
 * Reads a group's new entries as the <em>lease's consumer</em>, whose name is the same on every instance. An entry stays
 * pending there until a listener has finished it. So each leader finds the entries that were refused, or left by a crash.
 *
 * <p>A finished entry goes where the application's request would have left it: it is acknowledged, or pending for the
 * request's consumer. No term repeats it, even if the listener never acknowledges entries.
 *
 * <p>Only the subscription's thread reads and finishes entries.
 */
final class GroupReader {
    private static final Logger LOG = LoggerFactory.getLogger(GroupReader.class);
    private static final String READ_FUNCTION = "task.readFunction";

    /** The open read of a frozen leader can take an entry at any time. */
    private static final Duration PENDING_INTERVAL = Duration.ofSeconds(1);

    /** Limits the finished entries that a crash repeats. */
    private static final int MOST_UNSETTLED = 100;

    private final ConsumerStreamReadRequest<?> request;
    private final int number;
    private final RedisTemplate<?, ?> template;
    private final StreamReadOptions options;
    private final byte[] key;
    private final Set<RecordId> unfinished = new HashSet<>();
    private final List<RecordId> unsettled = new ArrayList<>();
    private List<RecordId> readEarly = List.of();
    private volatile @Nullable Long nonePendingNs;

    @SuppressWarnings("unchecked")
    private GroupReader(
            ConsumerStreamReadRequest<?> request, int number, RedisTemplate<?, ?> template, StreamReadOptions options) {
        this.request = request;
        this.number = number;
        this.template = template;
        this.options = options;
        this.key = Objects.requireNonNull(((RedisSerializer<Object>) template.getKeySerializer())
                .serialize(request.getStreamOffset().getKey()));
    }

    /**
     * Returns null unless the request reads a group's new entries, and the container is Spring's.
     *
     * @param others the container's other readers
     */
    static @Nullable GroupReader of(
            Object request, StreamMessageListenerContainer<?, ?> container, List<GroupReader> others) {
        DirectFieldAccessor fields = new DirectFieldAccessor(container);
        if (request instanceof ConsumerStreamReadRequest<?> ofGroup
                && ofGroup.getStreamOffset().getOffset().equals(ReadOffset.lastConsumed())
                && valueOf(fields, "template") instanceof RedisTemplate<?, ?> template
                && valueOf(fields, "readOptions") instanceof StreamReadOptions options) {
            List<Integer> taken = others.stream()
                    .filter(other -> other.sharesGroup(ofGroup))
                    .map(other -> other.number)
                    .toList();
            int number = 1;
            while (taken.contains(number)) {
                number++;
            }
            return new GroupReader(ofGroup, number, template, options);
        }
        return null;
    }

    private static @Nullable Object valueOf(DirectFieldAccessor fields, String path) {
        return fields.isReadableProperty(path) ? fields.getPropertyValue(path) : null;
    }

    private boolean sharesGroup(ConsumerStreamReadRequest<?> other) {
        return group().equals(other.getConsumer().getGroup())
                && Objects.deepEquals(
                        request.getStreamOffset().getKey(),
                        other.getStreamOffset().getKey());
    }

    private String group() {
        return request.getConsumer().getGroup();
    }

    /**
     * Replaces the subscription's read, so that pending entries get its thread, its conversion and its error handling.
     *
     * @param guard returns null while the container follows no lease
     */
    @SuppressWarnings("unchecked")
    void readFor(Subscription subscription, Supplier<@Nullable RedisStreamContainer> guard) {
        DirectFieldAccessor fields = new DirectFieldAccessor(subscription);
        if (valueOf(fields, READ_FUNCTION) instanceof Function<?, ?> function) {
            var plain = (Function<ReadOffset, List<ByteRecord>>) function;
            fields.setPropertyValue(READ_FUNCTION, (Function<ReadOffset, List<ByteRecord>>) offset -> {
                RedisStreamContainer follower = guard.get();
                if (follower != null) {
                    return read(follower);
                }
                List<ByteRecord> entries = plain.apply(offset);
                readEarly = entries.stream().map(ByteRecord::getId).toList();
                return entries;
            });
        }
    }

    /** Gives the rest of a read to the lease's consumer, if the application had started it before the guard existed. */
    void adoptFrom(RecordId entry, RedisStreamContainer follower) {
        int first = readEarly.indexOf(entry);
        if (first >= 0) {
            List<RecordId> rest = readEarly.subList(first, readEarly.size());
            // The force also covers entries that were read with automatic acknowledgement.
            XClaimOptions claim = XClaimOptions.minIdle(Duration.ZERO).ids(rest).force();
            execute(redis ->
                    redis.xClaimJustId(key, group(), consumerOf(follower).getName(), claim));
            unfinished.addAll(rest);
        }
        readEarly = List.of();
    }

    private Consumer consumerOf(RedisStreamContainer follower) {
        return Consumer.from(group(), follower.consumerName() + ":" + number);
    }

    /** Makes the next read begin with the pending entries. */
    void reset() {
        nonePendingNs = null;
    }

    private List<ByteRecord> read(RedisStreamContainer follower) {
        Long checkedNs = nonePendingNs;
        // If this read fails, its entries may be pending.
        reset();
        settle();
        Consumer consumer = consumerOf(follower);
        List<ByteRecord> entries = List.of();
        if (checkedNs == null || follower.nowNs() - checkedNs >= PENDING_INTERVAL.toNanos()) {
            checkedNs = follower.nowNs();
            entries = readPending(consumer);
        }
        if (entries.isEmpty()) {
            entries = read(consumer, ReadOffset.lastConsumed());
            nonePendingNs = checkedNs;
        }
        unfinished.clear();
        entries.forEach(entry -> unfinished.add(entry.getId()));
        return entries;
    }

    /** Redis returns a pending entry without its fields if the stream no longer has it. */
    private List<ByteRecord> readPending(Consumer consumer) {
        while (true) {
            List<ByteRecord> entries = read(consumer, ReadOffset.from("0"));
            RecordId[] deleted = entries.stream()
                    .filter(entry -> entry.getValue().isEmpty())
                    .map(ByteRecord::getId)
                    .toArray(RecordId[]::new);
            if (deleted.length == 0) {
                return entries;
            }
            LOG.warn("{} pending entries of {} were deleted before they were handled", deleted.length, consumer);
            execute(redis -> redis.xAck(key, group(), deleted));
        }
    }

    @SuppressWarnings("unchecked")
    private List<ByteRecord> read(Consumer consumer, ReadOffset offset) {
        return Objects.requireNonNullElse(
                execute(redis -> redis.xReadGroup(consumer, options, StreamOffset.create(key, offset))), List.of());
    }

    /** Notes that an entry was handled, or has failed without being refused. */
    void finished(RecordId entry) {
        if (unfinished.remove(entry)) {
            unsettled.add(entry);
            if (unfinished.isEmpty() || unsettled.size() % MOST_UNSETTLED == 0) {
                trySettle();
            }
        }
    }

    /** For when no read may follow. */
    void trySettle() {
        try {
            settle();
        } catch (RuntimeException e) {
            LOG.warn("Can't mark {} entries as finished, so another leader may repeat them", unsettled.size(), e);
        }
    }

    /** A claim ignores the entries that the listener has acknowledged. */
    private void settle() {
        if (!unsettled.isEmpty()) {
            RecordId[] ids = unsettled.toArray(RecordId[]::new);
            execute(redis -> request.isAutoAcknowledge()
                    ? redis.xAck(key, group(), ids)
                    : redis.xClaimJustId(
                            key,
                            group(),
                            request.getConsumer().getName(),
                            XClaimOptions.minIdle(Duration.ZERO).ids(ids)));
            unsettled.clear();
        }
    }

    private <T> @Nullable T execute(Function<RedisStreamCommands, @Nullable T> command) {
        return template.execute((RedisCallback<T>) connection -> command.apply(connection.streamCommands()));
    }
}
