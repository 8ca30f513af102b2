package io.leasehold.spring.endpoint;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.partition.Partition;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.state.LeaderState;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateStoreException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.InvocationContext;
import org.springframework.boot.actuate.endpoint.OperationArgumentResolver;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.DeleteOperation;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvoker;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpoint;

/**
 * Reads and replaces the state of a lease. Only the leader serves these requests, because its term fences the write.
 * Any instance can read the checkpoints of a partition, but only the owner can replace them.
 *
 * <p>The state may be confidential, so access is off until {@code management.endpoint.leasestate.access} grants it.
 */
@WebEndpoint(id = LeaseStateEndpoint.ID, defaultAccess = Access.NONE)
final class LeaseStateEndpoint {
    static final String ID = "leasestate";

    private static final Selectors SELECTORS = new Selectors("nameOfTheLease", "numberOfThePartition");

    /** A body may take 1/16 of the heap, because it is copied several times before it is written. */
    private static final int HEAP_SHARE = 16;

    /** The bytes of heap to allow for each entry. Even the copies of a short entry take several hundred bytes. */
    private static final int HEAP_PER_ENTRY = 2048;

    private final List<LeaderLifecycle> lifecycles;
    private final List<Partitions> partitioned;

    LeaseStateEndpoint(List<LeaderLifecycle> lifecycles, List<Partitions> partitioned) {
        this.lifecycles = lifecycles;
        this.partitioned = partitioned;
    }

    /** The state as it is in one term. */
    record State(long epoch, Map<String, String> entries) {}

    /** The JSON that was posted. */
    record Posted(Map<String, String> entries) {}

    /** The rules for a request whose path names this lease. Needs no I/O. */
    RequestRules rulesFor(String name) {
        long heap = Runtime.getRuntime().maxMemory();
        long ofHeap = Math.min(heap / HEAP_SHARE, Integer.MAX_VALUE / 2);
        long ofStore = statesOf(name)
                .mapToLong(state -> ((TransactionalState) state).sizeLimit())
                .findAny()
                .orElse(Long.MAX_VALUE);
        String remedy = ofStore <= ofHeap
                ? "That is the limit of the store. Post fewer entries, and leave out whitespace"
                : "That is 1/" + HEAP_SHARE + " of the heap. Post fewer entries, or enlarge the heap";
        return new RequestRules(
                Set.of(), SELECTORS, false, heap / HEAP_PER_ENTRY, (int) Math.min(ofStore, ofHeap), remedy);
    }

    /** Returns the lease's open states, because only an open state knows its store's size limit. */
    private Stream<LeaderState> statesOf(String name) {
        Partitions partitions = partitionsOf(name);
        return partitions != null
                ? partitions.held().stream().map(Partition::state)
                : Stream.ofNullable(LeaseEndpoint.find(lifecycles, name))
                        .filter(LeaderLease::keepsState)
                        .flatMap(lease -> lease.current().stream())
                        .map(Lease::state);
    }

    /** Returns the epoch and the entries of each lease, by the lease's name. */
    @ReadOperation
    Map<String, Object> readAll() {
        return lifecycles.stream()
                .map(LeaderLifecycle::lease)
                .collect(Collectors.toMap(
                        lease -> lease.settings().name(),
                        lease -> readState(lease, state -> new State(state.epoch(), new TreeMap<>(state.entries())))
                                .getBody()));
    }

    /** Returns only the entries, in the format that {@link #write} accepts. */
    @ReadOperation
    WebEndpointResponse<?> read(@Selector String nameOfTheLease) {
        LeaderLease lease = LeaseEndpoint.find(lifecycles, nameOfTheLease);
        return lease == null
                ? withoutLeader(nameOfTheLease)
                : readState(lease, state -> new TreeMap<>(state.entries()));
    }

    /** Replaces all entries, which ends the term. Waits for the next leader, and returns the new entries. */
    @WriteOperation
    WebEndpointResponse<?> write(@Selector String nameOfTheLease, Posted posted) {
        LeaderLease lease = LeaseEndpoint.find(lifecycles, nameOfTheLease);
        if (lease == null) {
            return withoutLeader(nameOfTheLease);
        }
        Lease term = lease.current().orElse(null);
        if (term == null) {
            return Answer.notLeading(lease);
        }
        if (posted.entries().isEmpty()) {
            // curl posts an empty body if it can't find its input file.
            return Answer.refused(
                    WebEndpointResponse.STATUS_BAD_REQUEST, "Nothing was posted, so the state is left as it is");
        }
        try {
            lease.replaceState(posted.entries());
        } catch (NotHolderException | StateFenceException e) {
            return Answer.conflict(String.valueOf(e.getMessage()), lease);
        } catch (StateStoreException | IllegalStateException | IllegalArgumentException e) {
            return failed(e);
        }
        String unused = LeaseEndpoint.awaitSuccessor(lease, term.epoch());
        return new WebEndpointResponse<>(new TreeMap<>(posted.entries()));
    }

    /** Reads a partition's checkpoints from the store. This instance needn't own the partition. */
    @ReadOperation
    WebEndpointResponse<?> readPartition(@Selector String nameOfTheLease, @Selector String numberOfThePartition) {
        return onPartition(
                nameOfTheLease,
                numberOfThePartition,
                (partitions, number) -> new WebEndpointResponse<>(new TreeMap<>(partitions.checkpoints(number))));
    }

    /** Replaces all checkpoints of a partition that this instance owns, and restarts its work. */
    @WriteOperation
    WebEndpointResponse<?> writePartition(
            @Selector String nameOfTheLease, @Selector String numberOfThePartition, Posted posted) {
        return onPartition(
                nameOfTheLease,
                numberOfThePartition,
                (partitions, number) -> posted.entries().isEmpty()
                        ? Answer.refused(
                                WebEndpointResponse.STATUS_BAD_REQUEST,
                                "Nothing was posted, so the checkpoints are left as they are. To remove all, send DELETE")
                        : replace(partitions, number, posted.entries()));
    }

    /** Removes all checkpoints of a partition that this instance owns, and restarts its work. */
    @DeleteOperation
    WebEndpointResponse<?> clearPartition(@Selector String nameOfTheLease, @Selector String numberOfThePartition) {
        return onPartition(
                nameOfTheLease, numberOfThePartition, (partitions, number) -> replace(partitions, number, Map.of()));
    }

    private static WebEndpointResponse<?> replace(Partitions partitions, int number, Map<String, String> entries) {
        partitions.replaceCheckpoints(number, entries);
        return new WebEndpointResponse<>(new TreeMap<>(entries));
    }

    private WebEndpointResponse<?> onPartition(
            String name, String number, BiFunction<Partitions, Integer, WebEndpointResponse<?>> operation) {
        Partitions partitions = partitionsOf(name);
        if (partitions == null) {
            return Answer.refused(
                    WebEndpointResponse.STATUS_NOT_FOUND, "There is no lease " + name + " with partitions");
        }
        int total = partitions.status().total();
        if (!number.matches("[0-9]{1,9}") || Integer.parseInt(number) >= total) {
            return Answer.refused(
                    WebEndpointResponse.STATUS_NOT_FOUND,
                    name + " has no partition " + number + ". Choose a number from 0 to " + (total - 1));
        }
        try {
            return operation.apply(partitions, Integer.parseInt(number));
        } catch (NotHolderException | StateFenceException e) {
            return Answer.conflict(String.valueOf(e.getMessage()));
        } catch (StateStoreException | IllegalArgumentException e) {
            return failed(e);
        } catch (IllegalStateException e) {
            // The instance is starting or stopping, so the request itself is fine.
            return Answer.refused(WebEndpointResponse.STATUS_SERVICE_UNAVAILABLE, String.valueOf(e.getMessage()));
        }
    }

    private @Nullable Partitions partitionsOf(String name) {
        return partitioned.stream()
                .filter(partitions -> partitions.name().equals(name))
                .findFirst()
                .orElse(null);
    }

    private WebEndpointResponse<Answer> withoutLeader(String name) {
        return partitionsOf(name) == null
                ? Answer.unknown(name)
                : Answer.refused(
                        WebEndpointResponse.STATUS_NOT_FOUND,
                        "The lease " + name + " has partitions. Add the number of one to the path");
    }

    private static WebEndpointResponse<?> readState(LeaderLease lease, Function<LeaderState, ?> reader) {
        try {
            return new WebEndpointResponse<>(reader.apply(lease.state()));
        } catch (NotHolderException | StateFenceException e) {
            return Answer.notLeading(lease);
        } catch (StateStoreException | IllegalStateException | IllegalArgumentException e) {
            return failed(e);
        }
    }

    private static WebEndpointResponse<Answer> failed(RuntimeException e) {
        int status = e instanceof StateStoreException
                ? WebEndpointResponse.STATUS_SERVICE_UNAVAILABLE
                : WebEndpointResponse.STATUS_BAD_REQUEST;
        return Answer.refused(status, String.valueOf(e.getMessage()));
    }

    /** Passes all posted fields as a {@link Posted}. The actuator alone binds only fields that match a parameter. */
    static OperationInvoker withAllPosted(OperationInvoker invoker) {
        return context -> {
            Map<String, String> posted = new HashMap<>();
            context.getArguments().forEach((key, value) -> {
                if (!(value instanceof String text)) {
                    throw new InvalidEndpointRequestException(
                            "The entry " + key + " isn't a string", "Post only strings");
                }
                if (!SELECTORS.contains(key)) {
                    posted.put(SELECTORS.unescape(key), text);
                }
            });
            SecurityContext security = Objects.requireNonNull(context.resolveArgument(SecurityContext.class));
            return invoker.invoke(new InvocationContext(
                    security,
                    context.getArguments(),
                    OperationArgumentResolver.of(Posted.class, () -> new Posted(posted))));
        };
    }
}
