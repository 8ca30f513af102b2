package io.leasehold.spring.health;

import io.leasehold.internal.partition.PartitionWiring;
import io.leasehold.partition.PartitionProblem;
import io.leasehold.partition.PartitionProblem.Kind;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.health.HealthReport.Status;
import io.leasehold.spring.internal.runtime.Candidacy;
import io.leasehold.spring.internal.stream.Streams;
import io.leasehold.spring.internal.work.ProblemGroup;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.Environment;

/**
 * Checks the health of a partitioned lease on this instance, without I/O.
 *
 * <p>The status is DOWN only if an operator has to act. It is UNKNOWN for other problems, for example if a stream fails
 * or this instance can't see the others. A slow or failing action must not take a working application out of its load balancer.
 *
 * <p>A lost or damaged state of a member lease makes the status DOWN. A spare instance, which has no partitions because
 * the others have them all, is UP. For each kind of problem, the detail {@code problems} has the count, the first 50
 * partitions and up to three descriptions.
 */
final class PartitionsHealth implements Supplier<HealthReport> {
    private final Partitions partitions;
    private final @Nullable Streams streams;
    private final String whyNotStarted;

    PartitionsHealth(Partitions partitions, @Nullable Streams streams, Environment environment) {
        this.partitions = partitions;
        this.streams = streams;
        this.whyNotStarted = whyNotStarted(environment);
    }

    @Override
    public HealthReport get() {
        HealthReport report = new HealthReport();
        Partitions.Status status = partitions.status();
        List<PartitionProblem> problems = partitions.problems();
        report.status(Status.UP)
                .withDetail("partitions", status.total())
                .withDetail("held", status.held())
                .withDetail("share", status.share())
                .withDetail("free", status.free())
                .withDetail("unconfirmedRenewals", partitions.unverifiedRenews())
                .withDetail("unconfirmedStreak", partitions.unverifiedStreak());
        if (!problems.isEmpty()) {
            report.status(Status.UNKNOWN)
                    .withDetail("problems", details(problems))
                    .withDetail("reason", "The work on some partitions fails or isn't running on this instance.");
        }
        String streamFailures = streamFailures();
        if (!streamFailures.isEmpty()) {
            report.status(Status.UNKNOWN).withDetail("reason", streamFailures);
        }
        String obstacle = obstacle();
        if (obstacle != null) {
            report.status(Status.UNKNOWN).withDetail("reason", obstacle);
        }
        String remedies = Stream.concat(partitions.stateFailure().stream(), remedies(problems))
                .collect(Collectors.joining(" "));
        if (!remedies.isEmpty()) {
            report.status(Status.DOWN).withDetail("reason", remedies);
        }
        return report;
    }

    /** Why this instance can't take free partitions; null if it can. */
    private @Nullable String obstacle() {
        PartitionWiring wiring = PartitionWiring.of(partitions);
        if (!wiring.isStarted()) {
            return "not taking part in the election" + whyNotStarted;
        }
        return wiring.failure();
    }

    private static String whyNotStarted(Environment environment) {
        if (!Candidacy.isCandidate(environment)) {
            return ", because lease.candidate is false";
        }
        return Candidacy.startsPaused(environment) ? " until a restart without lease.start-paused" : "";
    }

    /** Joins the failure messages of the lease's streams. The result is empty if no stream is failing. */
    private String streamFailures() {
        return Stream.ofNullable(streams)
                .flatMap(found -> found.all().stream())
                .filter(stream -> stream.leaseName().equals(partitions.name()))
                .flatMap(stream -> Stream.ofNullable(stream.failure()))
                .collect(Collectors.joining("; "));
    }

    /** Returns plain maps, which a native image can serialize without hints. */
    private static Map<String, Object> details(List<PartitionProblem> problems) {
        Map<String, Object> byKind = new LinkedHashMap<>();
        for (ProblemGroup group : ProblemGroup.of(problems)) {
            Map<String, Object> details = new LinkedHashMap<>();
            details.put("count", group.count());
            details.put("partitions", group.partitions());
            details.put("descriptions", group.descriptions());
            byKind.put(group.kind(), details);
        }
        return byKind;
    }

    private Stream<String> remedies(List<PartitionProblem> problems) {
        boolean works = works(problems);
        return problems.stream()
                .map(PartitionProblem::kind)
                .distinct()
                .map(kind -> remedy(kind, works))
                .filter(Objects::nonNull);
    }

    /**
     * Whether the work on any partition has begun. A partition already counts as held during {@code begin}, even if
     * that call hangs or keeps failing.
     */
    private boolean works(List<PartitionProblem> problems) {
        Set<Integer> notBegun = problems.stream()
                .filter(problem -> problem.kind() == Kind.BEGIN_FAILS || problem.kind() == Kind.BEGIN_HANGS)
                .map(PartitionProblem::partition)
                .collect(Collectors.toSet());
        return partitions.held().stream().anyMatch(partition -> !notBegun.contains(partition.number()));
    }

    /** Returns the advice for the operator, or null if this kind of problem doesn't make the instance DOWN. */
    private @Nullable String remedy(Kind kind, boolean works) {
        return switch (kind) {
            case CHECKPOINTS_LOST ->
                "The checkpoints of some partitions are lost. Restore their records from a backup, or accept the loss"
                        + " with a POST or DELETE to the endpoint leasestate/" + partitions.name()
                        + "/<partition> of this instance.";
            case END_FAILS ->
                "The work on some partitions can't be stopped, so they can't move. Fix the cause of the exception, or"
                        + " restart this instance.";
            case END_HANGS ->
                "The work on some partitions hasn't stopped, so they can't move. Take a thread dump, and restart this"
                        + " instance.";
            case BEGIN_FAILS ->
                works
                        ? null
                        : "This instance works on no partition, because the work fails to begin. Fix the cause of the"
                                + " exception; the instance retries by itself.";
            case BEGIN_HANGS ->
                works
                        ? null
                        : "This instance works on no partition, because the start of the work hangs. Take a thread dump,"
                                + " and restart this instance.";
            default -> null;
        };
    }
}
