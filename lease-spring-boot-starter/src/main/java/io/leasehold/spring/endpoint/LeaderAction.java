package io.leasehold.spring.endpoint;

import io.leasehold.LeaderLease;
import io.leasehold.spring.JobRun;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.spring.internal.container.WorkOperations;
import io.leasehold.spring.internal.runtime.Waits;
import io.leasehold.spring.internal.work.LeaseJobs.Reply;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.Set;
import java.util.TreeSet;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.convert.DurationStyle;

/**
 * One request to act on the leader or its work. {@link Answer#onLeader} reports its exceptions.
 *
 * @param target the last segment of the path
 */
record LeaderAction(LeaderLifecycle lifecycle, String target, Posted posted) {
    /** Short, because the takeover from a leader that hangs takes longer than a proxy may wait. */
    private static final Duration SUCCESSOR_TIMEOUT = Duration.ofSeconds(3);

    WebEndpointResponse<Answer> perform() {
        return switch (posted.entries().getOrDefault("action", "")) {
            case "run" -> run(work());
            case "pause" -> pause(work());
            case "resume" -> resume(work());
            case "step-down" -> stepDown(lifecycle.lease());
            default -> throw new IllegalArgumentException("Set the field 'action' to run, pause, resume or step-down");
        };
    }

    /** Servers and proxies refuse some characters in a path, even if they are encoded, so the body can have the name. */
    private String work() {
        if (posted.entries().containsKey("name") && !target.equals("-")) {
            throw new IllegalArgumentException("With the field 'name', end the path with /-");
        }
        return posted.entries().getOrDefault("name", target);
    }

    private WebEndpointResponse<Answer> run(String job) {
        posted.allowOnly("action", "name", "time");
        String time = posted.entries().get("time");
        Reply reply = operations().run(job, time == null ? null : parse(time));
        JobRun run = reply.run();
        return switch (run.outcome()) {
            case STARTED -> Answer.accepted(reply.withRemark(job + " runs for " + run.time()), lifecycle.lease());
            case ALREADY_RUNNING -> Answer.of(job + " is already running, so nothing was started", lifecycle.lease());
            case ALREADY_COMPLETED ->
                Answer.of(
                        reply.withRemark(job + " has already completed for " + run.time()
                                + " or a later time, so nothing was started"),
                        lifecycle.lease());
        };
    }

    private WorkOperations operations() {
        return ManagedLease.ACCESSOR.get(lifecycle).operations();
    }

    private static Instant parse(String time) {
        try {
            return Instant.parse(time);
        } catch (DateTimeParseException e) {
            throw new IllegalArgumentException("'" + time + "' isn't a time such as 2030-06-01T02:00:00Z", e);
        }
    }

    private WebEndpointResponse<Answer> pause(String work) {
        posted.allowOnly("action", "name");
        return lifecycle.pause(work)
                ? Answer.of(work + " is paused, and its running work has finished", lifecycle.lease())
                : Answer.accepted(
                        work + " is paused, but still running. Repeat the request to wait", lifecycle.lease());
    }

    private WebEndpointResponse<Answer> resume(String work) {
        posted.allowOnly("action", "name");
        String result = lifecycle.resume(work) ? " is resumed" : " stays paused until you resume *";
        Set<String> paused = new TreeSet<>(lifecycle.pauses().keySet());
        String message = work + result + (paused.isEmpty() ? "" : ". Still paused: " + paused);
        return operations()
                .delayedResume(work)
                .map(delay -> Answer.accepted(message + ". " + delay, lifecycle.lease()))
                .orElseGet(() -> Answer.of(message, lifecycle.lease()));
    }

    private WebEndpointResponse<Answer> stepDown(LeaderLease lease) {
        if (!target.equals("leader")) {
            throw new IllegalArgumentException("For a step-down, end the path with /leader");
        }
        posted.allowOnly("action", "epoch", "wait");
        long epoch = Posted.epoch(posted.entries().get("epoch"));
        String wait = posted.entries().get("wait");
        if (!lease.stepDown(
                epoch,
                wait == null
                        ? ChronoUnit.FOREVER.getDuration()
                        : DurationStyle.detectAndParse(wait, ChronoUnit.SECONDS))) {
            if (epoch > lease.requireEpoch()) {
                throw new IllegalArgumentException("Epoch " + epoch + " hasn't begun. Name the leader's epoch");
            }
            return Answer.of("Epoch " + epoch + " had already ended, so nothing was changed", lease);
        }
        Waits.pollWhile(() -> LeaseEndpoint.successor(lease, epoch) == null, SUCCESSOR_TIMEOUT);
        return LeaseEndpoint.successor(lease, epoch) != null
                ? Answer.of("Epoch " + epoch + " has ended", lease)
                : Answer.accepted(
                        "Epoch " + epoch + " ends. If its work outlasts the wait, the lease expires after another "
                                + lease.settings().ttl().toSeconds()
                                + " s, and work that isn't fenced can overlap with the next leader's",
                        lease);
    }
}
