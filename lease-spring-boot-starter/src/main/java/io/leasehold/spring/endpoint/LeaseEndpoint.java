package io.leasehold.spring.endpoint;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.internal.HolderIds;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.endpoint.LeaseView.Leader;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.spring.internal.runtime.LeaseInstances;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.Waits;
import io.leasehold.spring.internal.stream.StreamBean;
import io.leasehold.spring.internal.stream.Streams;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpoint;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.core.env.Environment;
import org.springframework.core.io.ClassPathResource;
import org.springframework.core.io.Resource;
import org.springframework.util.MimeType;

/**
 * Shows the leases of the application as JSON, and live on a page. With
 * {@code management.endpoint.lease.access=unrestricted} it also lets an operator make this instance step down, and
 * run or pause work. Reading costs no I/O.
 *
 * <p>A request's body is one JSON object whose values are strings, numbers or booleans. Status 400 means an invalid
 * request, 404 an unknown lease or work, 412 an unmet condition, and 413 a body that is too large. Nothing was written
 * in these cases. Status 409 means that this instance doesn't lead, or was replaced during the write. After such a
 * replacement and after status 503, the outcome is unknown, so the client should repeat the request.
 *
 * <p>The page polls once a second, and keeps the latest answer of each lease's leader. It shows a value as unknown if
 * the answering instance can't determine it. Its title begins with "Outdated" after three failed polls in a row, or if
 * a shown answer is older than 15 seconds. It needs only this endpoint's paths, and works under
 * {@code Content-Security-Policy: default-src 'self'}.
 */
@WebEndpoint(id = LeaseEndpoint.ID, defaultAccess = Access.READ_ONLY)
final class LeaseEndpoint {
    static final String ID = "lease";

    /** The body is small, because it has only a few short fields. {@code rest} may be null. */
    static final RequestRules RULES = new RequestRules(
            Set.of("rest", "file"),
            new Selectors("name", "target"),
            true,
            Long.MAX_VALUE,
            16 * 1024,
            "Post only the fields of the operation");

    /** How long a request waits for the next leader. */
    private static final Duration SUCCESSOR_TIMEOUT = Duration.ofSeconds(30);

    /** The media types of the page's files, by extension. */
    private static final Map<String, String> PAGE_FILES =
            Map.of("html", "text/html", "css", "text/css", "js", "text/javascript", "svg", "image/svg+xml");

    private final List<LeaderLifecycle> lifecycles;
    private final @Nullable LeaseInstances instances;
    private final List<Partitions> partitioned;
    private final @Nullable Streams streams;
    private final LeaseRuntime runtime;
    private final Environment environment;
    private final Instant started;
    private final String host = HolderIds.hostName();

    LeaseEndpoint(
            List<LeaderLifecycle> lifecycles,
            @Nullable LeaseInstances instances,
            List<Partitions> partitioned,
            @Nullable Streams streams,
            LeaseRuntime runtime,
            Environment environment) {
        this.lifecycles = lifecycles;
        this.instances = instances;
        this.partitioned = partitioned;
        this.streams = streams;
        this.runtime = runtime;
        this.environment = environment;
        this.started = runtime.now();
    }

    /**
     * All leases as this instance sees them.
     *
     * @param now this instance's current time, as a reference for the other timestamps
     * @param address this instance's host name and the actuator's port; null without an embedded web server
     * @param started when the application began to start. With the address, it lets the page recognize a restart
     * @param partitioned the partitioned leases, by name
     */
    record Leases(
            Instant now,
            @Nullable String address,
            Instant started,
            List<LeaseView> leases,
            Map<String, PartitionsView> partitioned) {}

    @ReadOperation
    Leases read() {
        Instant now = runtime.now();
        List<StreamBean> all = streams == null ? List.of() : streams.all();
        String port = environment.getProperty("local.management.port");
        return new Leases(
                now,
                port == null ? null : host + ":" + port,
                started,
                lifecycles.stream()
                        .map(lifecycle -> LeaseView.of(lifecycle, instances, all, now))
                        .toList(),
                partitioned.stream().collect(Collectors.toMap(Partitions::name, each -> PartitionsView.of(each, all))));
    }

    /**
     * Serves the live page, which polls the JSON. Its script and styles are separate files, because a content security
     * policy may forbid inline ones. All files share the page's path, so the same access rules and proxy routes apply
     * to them.
     */
    @ReadOperation(produces = "text/html;charset=UTF-8")
    // Spring Boot 3 recognizes an optional parameter only by Spring's deprecated @Nullable.
    @SuppressWarnings({"deprecation", "MultipleNullnessAnnotations"})
    WebEndpointResponse<Resource> page(
            @Selector String view, @org.springframework.lang.Nullable @Nullable String file) {
        String extension = file == null ? "html" : file;
        String type = PAGE_FILES.get(extension);
        if (!view.equals("ui") || type == null) {
            return new WebEndpointResponse<>(WebEndpointResponse.STATUS_NOT_FOUND);
        }
        return new WebEndpointResponse<>(
                new ClassPathResource("lease." + extension, LeaseEndpoint.class),
                MimeType.valueOf(type + ";charset=UTF-8"));
    }

    /**
     * Makes this instance step down, and waits for the next leader.
     *
     * @param posted may have {@code rest}: how long this instance stays out of the election, such as {@code 2h}. It also
     *     applies to a standby. {@code 0s} ends the rest.
     */
    @WriteOperation
    WebEndpointResponse<Answer> stepDown(@Selector String name, Posted posted) {
        LeaderLifecycle lifecycle = lifecycleOf(lifecycles, name);
        if (lifecycle == null) {
            return Answer.unknown(name, lifecycles, partitioned);
        }
        LeaderLease lease = lifecycle.lease();
        String rest = posted.entries().getOrDefault("rest", "");
        long epoch = lease.current().map(Lease::epoch).orElse(0L);
        String rests = "";
        try {
            posted.allowOnly("rest");
            if (rest.isEmpty()) {
                lease.stepDown();
            } else {
                Duration time = DurationStyle.detectAndParse(rest);
                if (!ManagedLease.ACCESSOR.get(lifecycle).isCandidate()) {
                    String reason = "This instance never leads, because lease.candidate is false";
                    return time.isZero() || time.isNegative()
                            ? Answer.refused(WebEndpointResponse.STATUS_BAD_REQUEST, reason)
                            : Answer.of(reason, lease);
                }
                lease.rest(time);
                if (time.isZero()) {
                    return Answer.of("This instance takes part again", lease);
                }
                rests = ". This instance rests for " + rest + (rest.matches("[+]?[0-9]+") ? "ms" : "");
            }
        } catch (IllegalArgumentException e) {
            return Answer.refused(WebEndpointResponse.STATUS_BAD_REQUEST, String.valueOf(e.getMessage()));
        }
        return Answer.of((epoch == 0 ? "This instance didn't lead" : awaitSuccessor(lease, epoch)) + rests, lease);
    }

    /** Runs, pauses or resumes work, or ends one term. */
    @WriteOperation
    WebEndpointResponse<?> act(@Selector String name, @Selector String target, Posted posted) {
        LeaderLifecycle lifecycle = lifecycleOf(lifecycles, name);
        if (lifecycle != null) {
            return Answer.onLeader(lifecycle.lease(), term -> new LeaderAction(lifecycle, target, posted).perform());
        }
        return partitioned.stream().anyMatch(each -> each.name().equals(name))
                ? Answer.refused(
                        WebEndpointResponse.STATUS_BAD_REQUEST,
                        "The lease " + name + " has partitions, so it has no leader that could run or pause its work")
                : Answer.unknown(name, lifecycles, partitioned);
    }

    static String awaitSuccessor(LeaderLease lease, long epoch) {
        Waits.pollWhile(() -> successor(lease, epoch) == null, SUCCESSOR_TIMEOUT);
        Leader next = successor(lease, epoch);
        return next == null
                ? "Epoch " + epoch + " ends, but no instance has taken over within " + SUCCESSOR_TIMEOUT.toSeconds()
                        + " s"
                : "Epoch " + epoch + " has ended, and " + next.holder() + " leads with epoch " + next.epoch();
    }

    static @Nullable Leader successor(LeaderLease lease, long epoch) {
        Leader current = LeaseView.leader(lease.status());
        return current != null && current.epoch() > epoch ? current : null;
    }

    /** The lease of that name; null if there is none. */
    static @Nullable LeaderLease find(List<LeaderLifecycle> lifecycles, String name) {
        LeaderLifecycle lifecycle = lifecycleOf(lifecycles, name);
        return lifecycle == null ? null : lifecycle.lease();
    }

    private static @Nullable LeaderLifecycle lifecycleOf(List<LeaderLifecycle> lifecycles, String name) {
        return lifecycles.stream()
                .filter(each -> each.lease().settings().name().equals(name))
                .findFirst()
                .orElse(null);
    }
}
