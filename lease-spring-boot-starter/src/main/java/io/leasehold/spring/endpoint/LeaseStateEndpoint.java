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
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.annotation.DeleteOperation;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpoint;

/**
 * Reads and replaces the state of a lease. Only the leader serves these requests, because its term fences the write.
 * Any instance can read the checkpoints of a partition, but only the owner can replace them.
 *
 * <p>The state may be confidential, so access is off until {@code management.endpoint.leasestate.access} grants it.
 *
 * <p>Requests and statuses follow the rules of {@link LeaseEndpoint}. A DELETE also needs the content type
 * {@code application/json}. A body has to fit the store's size limit, whitespace included, and 1/16 of the maximum
 * heap. Status 409 for a partition can also mean that its work didn't stop within a ttl, or that another replacement is
 * waiting. Status 503 can also mean that the state would exceed the store's limit, or that the requested checkpoints
 * are lost. The keys of checkpoints are logged, but posted values aren't.
 */
@WebEndpoint(id = LeaseStateEndpoint.ID, defaultAccess = Access.NONE)
final class LeaseStateEndpoint {
    static final String ID = "leasestate";

    /** The last segment of a path that sets only the posted entries. */
    static final String ENTRIES = "entries";

    /** The query parameters of that path. */
    static final Set<String> CONDITIONS = Set.of("epoch", "expected");

    static final Selectors SELECTORS =
            new Selectors("nameOfTheLease", "numberOfThePartition", "partOfTheState", "epoch", "expected");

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
                CONDITIONS, SELECTORS, false, heap / HEAP_PER_ENTRY, (int) Math.min(ofStore, ofHeap), remedy);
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
        return Answer.onLeader(lease, term -> {
            if (posted.entries().isEmpty()) {
                // curl posts an empty body if it can't find its input file.
                throw new IllegalArgumentException("Nothing was posted, so the state is left as it is");
            }
            lease.replaceState(wholeState(posted));
            String unused = LeaseEndpoint.awaitSuccessor(lease, term.epoch());
            return new WebEndpointResponse<>(new TreeMap<>(posted.entries()));
        });
    }

    /** A condition shows that the operator means to keep the other entries. */
    private static Map<String, String> wholeState(Posted posted) {
        if (CONDITIONS.stream().anyMatch(posted.selected()::containsKey)) {
            throw new IllegalArgumentException(
                    "This path replaces all checkpoints, and takes no condition. To set some, add /entries to it");
        }
        return posted.entries();
    }

    /** Sets the posted entries, which ends the term. Returns their previous values. */
    private WebEndpointResponse<?> set(String name, Posted posted) {
        LeaderLease lease = LeaseEndpoint.find(lifecycles, name);
        if (lease == null) {
            return withoutLeader(name);
        }
        String epoch = posted.selected().get("epoch");
        return Answer.onLeader(
                lease,
                term -> new WebEndpointResponse<>(lease.setCheckpoints(
                        epoch == null ? term.epoch() : Posted.epoch(epoch), posted.entries(), expected(posted))));
    }

    /** Sets the posted checkpoints of a partition that this instance owns. Returns their previous values. */
    @WriteOperation
    WebEndpointResponse<?> setInPartition(
            @Selector String nameOfTheLease,
            @Selector String numberOfThePartition,
            @Selector String partOfTheState,
            Posted posted) {
        if (!partOfTheState.equals(ENTRIES)) {
            return Answer.refused(
                    WebEndpointResponse.STATUS_NOT_FOUND, "Only /entries can follow a partition's number");
        }
        return onPartition(nameOfTheLease, numberOfThePartition, (partitions, number) -> {
            if (posted.selected().containsKey("epoch")) {
                throw new IllegalArgumentException("A partition takes only the condition 'expected'");
            }
            return new WebEndpointResponse<>(
                    new TreeMap<>(partitions.setCheckpoints(number, posted.entries(), expected(posted))));
        });
    }

    private static Map<String, String> expected(Posted posted) {
        String value = posted.selected().get("expected");
        if (value != null && posted.entries().size() != 1) {
            throw new IllegalArgumentException("With the condition 'expected', post exactly one entry");
        }
        return value == null
                ? Map.of()
                : Map.of(posted.entries().keySet().iterator().next(), value);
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
        // The actuator has no literal path segments.
        if (numberOfThePartition.equals(ENTRIES)) {
            return set(nameOfTheLease, posted);
        }
        return onPartition(
                nameOfTheLease,
                numberOfThePartition,
                (partitions, number) -> posted.entries().isEmpty()
                        ? Answer.refused(
                                WebEndpointResponse.STATUS_BAD_REQUEST,
                                "Nothing was posted, so the checkpoints are left as they are. To remove all, send DELETE")
                        : replace(partitions, number, wholeState(posted)));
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
            return Answer.unknown(name + " with partitions", lifecycles, partitioned);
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
        } catch (ConcurrentModificationException e) {
            return Answer.outdated(e);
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
                ? Answer.unknown(name, lifecycles, partitioned)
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
}
