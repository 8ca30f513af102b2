package io.leasehold.spring.endpoint;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.NotHolderException;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.endpoint.LeaseView.Leader;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateStoreException;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

/**
 * The response body that reports an operation's result.
 *
 * @param leader the current leader; null if none is known
 */
record Answer(String message, @Nullable Leader leader) {
    static final int CONFLICT = 409;
    private static final int ACCEPTED = 202;
    private static final int PRECONDITION_FAILED = 412;

    static WebEndpointResponse<Answer> of(String message, LeaderLease lease) {
        return new WebEndpointResponse<>(new Answer(message, LeaseView.leader(lease.status())));
    }

    /** Reports an operation that has begun, but not finished. */
    static WebEndpointResponse<Answer> accepted(String message, LeaderLease lease) {
        return new WebEndpointResponse<>(new Answer(message, LeaseView.leader(lease.status())), ACCEPTED);
    }

    static WebEndpointResponse<Answer> outdated(ConcurrentModificationException cause) {
        return refused(
                PRECONDITION_FAILED,
                cause.getMessage() + ". If an earlier attempt has succeeded, the log says 'has set the checkpoints'");
    }

    /** Runs an operation that only the leader can serve, and turns its failure into an answer. */
    static WebEndpointResponse<?> onLeader(LeaderLease lease, Function<Lease, WebEndpointResponse<?>> operation) {
        try {
            Lease term = lease.current().orElse(null);
            return term == null ? notLeading(lease) : operation.apply(term);
        } catch (NotHolderException | StateFenceException e) {
            return conflict(String.valueOf(e.getMessage()), lease);
        } catch (ConcurrentModificationException e) {
            return outdated(e);
        } catch (NoSuchElementException e) {
            return refused(WebEndpointResponse.STATUS_NOT_FOUND, String.valueOf(e.getMessage()));
        } catch (StateStoreException | RejectedExecutionException e) {
            return refused(WebEndpointResponse.STATUS_SERVICE_UNAVAILABLE, String.valueOf(e.getMessage()));
        } catch (IllegalStateException | IllegalArgumentException e) {
            return refused(WebEndpointResponse.STATUS_BAD_REQUEST, String.valueOf(e.getMessage()));
        }
    }

    /** Rejects a request that only the leader can serve. */
    static WebEndpointResponse<Answer> notLeading(LeaderLease lease) {
        return conflict("This instance doesn't lead. Ask the leader", lease);
    }

    static WebEndpointResponse<Answer> conflict(String message, LeaderLease lease) {
        return new WebEndpointResponse<>(new Answer(message, LeaseView.leader(lease.status())), CONFLICT);
    }

    static WebEndpointResponse<Answer> conflict(String message) {
        return refused(CONFLICT, message);
    }

    static WebEndpointResponse<Answer> refused(int status, String message) {
        return new WebEndpointResponse<>(new Answer(message, null), status);
    }

    static WebEndpointResponse<Answer> unknown(
            String name, List<LeaderLifecycle> lifecycles, List<Partitions> partitioned) {
        List<String> known = Stream.concat(
                        lifecycles.stream().map(each -> each.lease().settings().name()),
                        partitioned.stream().map(each -> each.name() + " (with partitions)"))
                .sorted()
                .toList();
        return refused(WebEndpointResponse.STATUS_NOT_FOUND, "There is no lease " + name + ". The leases are " + known);
    }
}
