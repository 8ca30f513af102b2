package io.leasehold.internal.partition.work;

import io.leasehold.NotHolderException;
import io.leasehold.internal.partition.member.PartitionContext;
import io.leasehold.internal.state.CheckpointEdit;
import io.leasehold.state.StateStoreException;
import java.nio.charset.CharsetEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Requests to replace a partition's checkpoints. Each is written between the end of the work and its next start. Thread-safe. */
public final class Replacements {
    /**
     * Has either all new checkpoints, or an edit of some.
     *
     * @param done completes with the values that an edit has overwritten
     */
    public record Request(
            @Nullable Map<String, String> entries,
            @Nullable CheckpointEdit edit,
            CompletableFuture<Map<String, String>> done) {}

    private final PartitionContext context;
    private final Map<Integer, Request> waiting = new ConcurrentHashMap<>();

    public Replacements(PartitionContext context) {
        this.context = context;
    }

    public Request submit(int partition, Map<String, String> entries) {
        // Checked before the work stops.
        CharsetEncoder utf8 = StandardCharsets.UTF_8.newEncoder();
        if (!entries.entrySet().stream()
                .allMatch(entry -> utf8.canEncode(entry.getKey()) && utf8.canEncode(entry.getValue()))) {
            throw new IllegalArgumentException("A key or value holds an unpaired surrogate and has no UTF-8 form");
        }
        return enqueue(partition, new Request(Map.copyOf(entries), null, new CompletableFuture<>()));
    }

    private Request enqueue(int partition, Request request) {
        if (waiting.putIfAbsent(partition, request) != null) {
            throw refused(partition, "another replacement is waiting. Try again when it has finished");
        }
        context.requestPoll().run();
        return request;
    }

    /** Blocks until the entries are durable, at most for a ttl. */
    public void replace(int partition, Map<String, String> entries) {
        await(partition, submit(partition, entries));
    }

    /** Like {@link #replace}, and returns the previous values. */
    public Map<String, String> set(int partition, CheckpointEdit edit) {
        return await(partition, enqueue(partition, new Request(null, edit, new CompletableFuture<>())));
    }

    private Map<String, String> await(int partition, Request request) {
        try {
            return request.done.get(context.ttlNs(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw withdraw(partition, request, "the thread was interrupted");
        } catch (TimeoutException e) {
            throw withdraw(partition, request, "its work couldn't be restarted within a ttl");
        }
    }

    private RuntimeException withdraw(int partition, Request request, String reason) {
        return waiting.remove(partition, request)
                ? refused(partition, reason)
                : new StateStoreException(context.name() + ", partition " + partition
                        + ": the new checkpoints are still being written; the outcome is unknown");
    }

    public Set<Integer> partitions() {
        return waiting.keySet();
    }

    /** The caller has to complete the request. */
    @Nullable
    Request take(int partition) {
        return waiting.remove(partition);
    }

    public void refuse(int partition, String reason) {
        Request request = take(partition);
        if (request != null) {
            request.done.completeExceptionally(refused(partition, reason));
        }
    }

    private NotHolderException refused(int partition, String reason) {
        return new NotHolderException(
                context.name() + ", partition " + partition + ": the checkpoints were not replaced, because " + reason);
    }
}
