package io.leasehold.spring.endpoint;

import io.leasehold.LeaderLease;
import io.leasehold.spring.endpoint.LeaseView.Leader;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;

/**
 * The response body that reports an operation's result.
 *
 * @param leader the current leader; null if none is known
 */
record Answer(String message, @Nullable Leader leader) {
    private static final int CONFLICT = 409;

    static WebEndpointResponse<Answer> of(String message, LeaderLease lease) {
        return new WebEndpointResponse<>(new Answer(message, LeaseView.leader(lease.status())));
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

    static WebEndpointResponse<Answer> unknown(String name) {
        return refused(WebEndpointResponse.STATUS_NOT_FOUND, "There is no lease " + name);
    }
}
