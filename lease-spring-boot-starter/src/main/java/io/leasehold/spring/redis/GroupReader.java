package io.leasehold.spring.redis;

import io.leasehold.spring.internal.setup.PrivateFields;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.core.convert.ConversionFailedException;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.data.redis.connection.stream.ByteRecord;
import org.springframework.data.redis.connection.stream.ReadOffset;
import org.springframework.data.redis.connection.stream.RecordId;
import org.springframework.data.redis.core.RedisTemplate;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.ConsumerStreamReadRequest;
import org.springframework.data.redis.stream.Subscription;

/**
 * The reads of one subscription to a group's new entries. It returns the entries that its listener doesn't get, and on the leader
 * it reads the {@link ReturnedEntries} first. Used by the subscription's thread.
 */
final class GroupReader {
    private static final Logger LOG = LoggerFactory.getLogger(GroupReader.class);
    private static final String READ_FUNCTION = "task.readFunction";

    /** A frozen leader returns its entries when it resumes, which can be at any time of the next term. */
    private static final Duration LOOKUP_INTERVAL = Duration.ofSeconds(1);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(5);
    private static final Duration RETRY_LIMIT = Duration.ofHours(1);

    private final ReturnedEntries entries;
    private final Supplier<@Nullable RedisStreamContainer> guard;

    /** The entries of the last read that the listener has yet to get, and those that were returned instead. */
    private final Deque<RecordId> waiting = new ArrayDeque<>();

    private final Set<RecordId> returned = new HashSet<>();
    private volatile @Nullable Long nextLookupNs;
    private boolean readsReturned;
    private boolean warned;

    private GroupReader(ReturnedEntries entries, Supplier<@Nullable RedisStreamContainer> guard) {
        this.entries = entries;
        this.guard = guard;
    }

    /**
     * Returns null unless the request reads a group's new entries, and the container is Spring's.
     *
     * @param guard returns null while the container follows no lease
     */
    static @Nullable GroupReader of(Object request, Object container, Supplier<@Nullable RedisStreamContainer> guard) {
        return request instanceof ConsumerStreamReadRequest<?> ofGroup
                        && ofGroup.getStreamOffset().getOffset().equals(ReadOffset.lastConsumed())
                        && PrivateFields.read(container, "template") instanceof RedisTemplate<?, ?> template
                ? new GroupReader(new ReturnedEntries(ofGroup, template), guard)
                : null;
    }

    /**
     * Wraps the subscription's read, so that a returned entry gets its thread, its conversion and its error handling. A running
     * container may have begun the first read already.
     */
    @SuppressWarnings("unchecked")
    void readFor(Subscription subscription) {
        if (PrivateFields.read(subscription, READ_FUNCTION) instanceof Function<?, ?> function) {
            var plain = (Function<ReadOffset, List<ByteRecord>>) function;
            Function<ReadOffset, List<ByteRecord>> wrapped = offset -> read(() -> plain.apply(offset));
            new DirectFieldAccessor(subscription).setPropertyValue(READ_FUNCTION, wrapped);
        }
    }

    private List<ByteRecord> read(Supplier<List<ByteRecord>> newEntries) {
        // An error handler that throws ends the previous read early.
        returnWaiting();
        returned.clear();
        readsReturned = false;
        List<ByteRecord> taken = takeReturned();
        List<ByteRecord> read = taken.isEmpty() ? newEntries.get() : taken;
        readsReturned = !taken.isEmpty();
        read.forEach(entry -> waiting.add(entry.getId()));
        return read;
    }

    /** An outage fails the read, which would otherwise wait for a second timeout. A missing permission doesn't. */
    private List<ByteRecord> takeReturned() {
        RedisStreamContainer follower = guard.get();
        if (follower == null || !follower.isAtWork()) {
            return List.of();
        }
        long nowNs = follower.runtime().nowNs();
        Long dueNs = nextLookupNs;
        if (dueNs != null && nowNs - dueNs < 0) {
            return List.of();
        }
        nextLookupNs = nowNs + LOOKUP_INTERVAL.toNanos();
        try {
            List<ByteRecord> taken = entries.take(follower.leaseName());
            if (!taken.isEmpty()) {
                lookNext();
            }
            return taken;
        } catch (RuntimeException e) {
            if (e instanceof DataAccessResourceFailureException || StreamSubscriber.isTimeout(e)) {
                throw e;
            }
            if (!warned) {
                warned = true;
                LOG.warn("Listener {} can't look for returned entries of {}; retrying", follower.name(), entries, e);
            }
            return List.of();
        }
    }

    /** Makes the next read begin with the returned entries. Any thread may call this. */
    void lookNext() {
        nextLookupNs = null;
    }

    /** True for returned entries. Each bad one would otherwise cancel the subscription, until the leader offers its lease. */
    boolean goesOnAfterFailure() {
        return readsReturned;
    }

    /** Notes that the container is at this entry. Returns false if the entry was returned. */
    boolean begin(RecordId entry) {
        waiting.remove(entry);
        return !returned.contains(entry);
    }

    /** Returns an entry that has begun, and the rest of its read. */
    void refuse(RecordId entry) {
        waiting.addFirst(entry);
        returnWaiting();
    }

    /** The entry that has failed stays with the application. The container drops the rest of the read if it cancels. */
    void failed(Throwable error, boolean cancels) {
        if (error instanceof ConversionFailedException failed && failed.getValue() instanceof ByteRecord entry) {
            waiting.remove(entry.getId());
        }
        if (cancels) {
            returnWaiting();
        }
    }

    private void returnWaiting() {
        RedisStreamContainer follower = guard.get();
        if (follower != null && !waiting.isEmpty()) {
            List<RecordId> ids = new ArrayList<>(waiting);
            returned.addAll(ids);
            lookNext();
            send(follower, ids, follower.runtime().nowNs(), true);
        }
        waiting.clear();
    }

    /** The outage that has ended the term may last. A connection factory that was stopped ends the retries. */
    private void send(RedisStreamContainer follower, List<RecordId> ids, long sinceNs, boolean isFirst) {
        try {
            entries.add(follower.leaseName(), ids);
        } catch (RuntimeException e) {
            boolean retries =
                    e instanceof DataAccessException && follower.runtime().nowNs() - sinceNs < RETRY_LIMIT.toNanos();
            if (isFirst || !retries) {
                LOG.warn(
                        "Listener {} can't return {} unhandled entries of {}, from {} to {}; {}",
                        follower.name(),
                        ids.size(),
                        entries,
                        ids.getFirst(),
                        ids.getLast(),
                        retries ? "retrying" : "recover them as after a crash",
                        e);
            }
            if (retries) {
                var unused = follower.runtime()
                        .runAfter(RETRY_INTERVAL.toNanos(), () -> send(follower, ids, sinceNs, false));
            }
        }
    }
}
