package io.leasehold.spring.health;

import io.leasehold.LeaderLease;
import io.leasehold.LeaseStatus;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.ListenersStatus;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.health.HealthReport.Status;
import io.leasehold.spring.internal.container.ManagedLease;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * Checks the health of a lease on this instance, without I/O. A working leader and a working standby are both UP. Any
 * other status comes with the detail {@code reason}. Thread-safe.
 *
 * <p>The status is DOWN if the state can't be opened, or if listeners haven't stopped in time. A leader is also DOWN if
 * its last commit failed, or if a listener has stopped and won't be retried.
 *
 * <p>The status is UNKNOWN if a standby can't read or claim the lease, if a call to the store has been blocked for a
 * ttl, or if this instance isn't in the election. A leader that retries a listener or a stream is also UNKNOWN, because
 * a restart by a probe would only interrupt its other work.
 *
 * <p>Failed renewals don't change the status until the leader begins to step down. Meanwhile, the detail
 * {@code confirmed} is false, and {@code failure} has the cause.
 *
 * <p>After a failed commit, the status is UP again when a commit succeeds or the term ends. If the commit failed in a
 * transaction, the leader's next successful check of its state is enough, because the next transaction may be hours
 * away. That doesn't apply if transactions have failed both before and after a successful renewal.
 */
final class LeaseHealth implements Supplier<HealthReport> {
    private final LeaderLease lease;
    private final LeaderLifecycle lifecycle;

    LeaseHealth(LeaderLifecycle lifecycle) {
        this.lease = lifecycle.lease();
        this.lifecycle = lifecycle;
    }

    @Override
    public HealthReport get() {
        HealthReport report = new HealthReport();
        LeaseStatus status = lease.status();
        ListenersStatus work = lifecycle.listeners();
        describe(report, status, work);
        switch (status.phase()) {
            case STANDBY -> reachability(report, status);
            case HOLDING -> holder(report, status, work);
            case DRAINING -> reachability(report.withDetail("draining", true), status);
            case CLOSED -> report.status(Status.UNKNOWN).withDetail("reason", "not taking part in the election");
        }
        if (work.stage() == Stage.STOP_NOT_CONFIRMED) {
            report.status(Status.DOWN)
                    .withDetail("reason", "stop not confirmed")
                    .withDetail("running", work.running());
        }
        if (status.stateFailure() != null) {
            report.status(Status.DOWN).withDetail("reason", status.stateFailure());
        }
        return report;
    }

    private void describe(HealthReport report, LeaseStatus status, ListenersStatus work) {
        report.withDetail("name", lease.settings().name())
                .withDetail("role", status.role())
                .withDetail("epoch", status.epoch())
                .withDetail("holder", status.holder())
                .withDetail("unconfirmedRenewals", status.unverifiedRenews())
                .withDetail("unconfirmedStreak", status.unverifiedStreak());
        if (status.currentHolder() != null) {
            report.withDetail("currentHolder", status.currentHolder());
        }
        if (status.lastConfirmed() != null) {
            report.withDetail("lastConfirmed", status.lastConfirmed().toString());
        }
        if (!status.resting().isZero()) {
            report.withDetail(
                    "resting", status.resting().truncatedTo(ChronoUnit.SECONDS).toString());
        }
        Map<String, Object> listening = new LinkedHashMap<>();
        listening.put("stage", text(work.stage()));
        listening.put("running", work.running().size());
        listening.put("stopped", work.stopped().size());
        listening.put("inFlight", work.inFlight());
        report.withDetail("listeners", listening);
    }

    private static void reachability(HealthReport report, LeaseStatus status) {
        if (status.reachable()) {
            report.status(Status.UP);
        } else {
            report.status(Status.UNKNOWN).withDetail("reason", reason(status));
        }
    }

    private void holder(HealthReport report, LeaseStatus status, ListenersStatus work) {
        boolean confirmed = status.reachable();
        report.status(Status.UP).withDetail("confirmed", confirmed);
        if (!confirmed) {
            report.withDetail("failure", reason(status));
        }
        Duration ttl = lease.settings().ttl();
        boolean starting = work.stage() != Stage.STARTED && work.since().compareTo(ttl) < 0;
        Status failing = !starting
                        && ManagedLease.ACCESSOR.get(lifecycle).group().report().isStalled()
                ? Status.DOWN
                : Status.UNKNOWN;
        if (work.startFailure() != null) {
            report.status(failing).withDetail("reason", work.startFailure());
        } else if (!starting && work.stage() == Stage.STARTING) {
            report.status(failing).withDetail("reason", "listeners have not been started within a ttl");
        } else if (!starting && !work.stopped().isEmpty()) {
            report.status(failing).withDetail("reason", "listeners do not run").withDetail("stopped", work.stopped());
        }
    }

    private static String reason(LeaseStatus status) {
        return Objects.requireNonNullElse(status.lastFailure(), "the lease could not be verified");
    }

    private static String text(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
