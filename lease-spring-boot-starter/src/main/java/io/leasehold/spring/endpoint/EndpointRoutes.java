package io.leasehold.spring.endpoint;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.endpoint.EndpointId;
import org.springframework.boot.actuate.endpoint.OperationType;
import org.springframework.boot.actuate.endpoint.web.ExposableWebEndpoint;
import org.springframework.boot.actuate.endpoint.web.PathMappedEndpoints;
import org.springframework.http.server.PathContainer;
import org.springframework.http.server.PathContainer.PathSegment;
import org.springframework.util.function.SingletonSupplier;

/**
 * Recognizes the requests to Leasehold's endpoints. Resolves the endpoints lazily, because servlet filters are created
 * before them. Thread-safe.
 */
final class EndpointRoutes {
    /** The query of the live page's polls. Their connection is closed, so that a load balancer can choose another instance. */
    static final String RECONNECT = "reconnect";

    /** The page, as seen from its path with a trailing slash. It is relative, because a proxy may add a prefix. */
    static final String PAGE = "../ui";

    private static final EndpointId LEASE = EndpointId.of(LeaseEndpoint.ID);
    private static final EndpointId STATE = EndpointId.of(LeaseStateEndpoint.ID);

    /**
     * @param hasBody whether the operation uses the body; otherwise it isn't read
     * @param hasConditions whether the query has conditions, so that a misspelled one must not be ignored
     * @param redirects whether the answer is a redirect to {@link #PAGE}
     */
    record Route(RequestRules rules, boolean hasBody, boolean hasConditions, boolean redirects) {
        private static final Set<String> OF_SPRING_SECURITY = Set.of("_csrf", "access_token");

        void checkQuery(Set<String> names) throws RefusedRequestException {
            for (String name : names) {
                if (hasConditions && !rules.parameters().contains(name) && !OF_SPRING_SECURITY.contains(name)) {
                    throw RefusedRequestException.invalid("Unknown condition '" + name + "'. Use epoch or expected");
                }
            }
        }
    }

    private final SingletonSupplier<PathMappedEndpoints> mapped;
    private final ObjectProvider<LeaseStateEndpoint> state;

    EndpointRoutes(ObjectProvider<PathMappedEndpoints> endpoints, ObjectProvider<LeaseStateEndpoint> state) {
        this.mapped =
                SingletonSupplier.of(() -> endpoints.getIfAvailable(() -> new PathMappedEndpoints("", List.of())));
        this.state = state;
    }

    /** Decodes the path as Spring does to find a handler. */
    @Nullable
    Route find(String method, PathContainer path) {
        return find(
                method,
                path.elements().stream()
                        .map(element ->
                                element instanceof PathSegment segment ? segment.valueToMatch() : element.value())
                        .collect(Collectors.joining()));
    }

    /** Null if the request is for another handler. */
    @Nullable
    Route find(String method, String path) {
        if (leaseIn(path, LEASE) != null) {
            boolean redirects =
                    method.equals("GET") && path.equals(mapped.obtain().getPath(LEASE) + "/ui/");
            return new Route(LeaseEndpoint.RULES, isWrite(method, LEASE), false, redirects);
        }
        String lease = leaseIn(path, STATE);
        LeaseStateEndpoint endpoint = lease == null ? null : state.getIfAvailable();
        if (lease == null || endpoint == null) {
            return null;
        }
        boolean write = isWrite(method, STATE);
        return new Route(
                endpoint.rulesFor(lease), write, write && path.endsWith("/" + LeaseStateEndpoint.ENTRIES), false);
    }

    /**
     * Returns the path segment that names the lease. It is empty for the endpoint's root, and null for a path outside
     * the endpoint.
     */
    private @Nullable String leaseIn(String path, EndpointId id) {
        String root = mapped.obtain().getPath(id);
        if (root == null || !(path.equals(root) || path.startsWith(root + "/"))) {
            return null;
        }
        return path.equals(root) ? "" : path.substring(root.length() + 1).split("/", 2)[0];
    }

    private boolean isWrite(String method, EndpointId id) {
        return method.equals("POST")
                && mapped.obtain().getEndpoint(id) instanceof ExposableWebEndpoint endpoint
                && endpoint.getOperations().stream().anyMatch(operation -> operation.getType() == OperationType.WRITE);
    }
}
