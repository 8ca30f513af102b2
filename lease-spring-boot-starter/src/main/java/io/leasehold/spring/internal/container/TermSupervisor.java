package io.leasehold.spring.internal.container;

import io.leasehold.Lease;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.term.Term;
import io.leasehold.internal.term.TermHistory;
import io.leasehold.internal.term.Terms;
import io.leasehold.spring.ListenerStopPolicy;
import io.leasehold.spring.internal.FailureStreak;
import io.leasehold.spring.internal.LeaseRuntime;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supervises the containers and streams of one term, and offers the lease to other instances if one of them keeps failing. The
 * cause may be this host, and only another leader can find that out. Thread-safe.
 *
 * <p>An offer interrupts the healthy work too, so it waits until that is idle. If the previous term has also ended with an offer,
 * and this instance has made one before, the cause probably isn't the host. The next offer then waits for a long time.
 */
final class TermSupervisor {
    private static final Logger LOG = LoggerFactory.getLogger(ContainerSupervisor.class);
    private static final int TTLS_BETWEEN_OFFERS = 30;

    private final ContainerGroup group;
    private final Term term;
    private final LeaseRuntime runtime;
    private final ContainerSupervisor.Setup setup;
    private final Duration hold;
    private final long begunNs;
    private final Map<ManagedContainer, ContainerSupervisor> supervisors = new ConcurrentHashMap<>();
    private final AtomicBoolean warned = new AtomicBoolean();

    /** The epoch of the last term that this instance has ended with an offer; 0 if there is none. */
    private volatile long offeredEpoch;

    private volatile @Nullable Long dueSinceNs;
    private volatile boolean startsQueued;

    /** @param previous supervised the last term of this instance */
    TermSupervisor(
            ContainerGroup group,
            Lease term,
            ListenerStopPolicy onStop,
            LeaseRuntime runtime,
            @Nullable TermSupervisor previous) {
        this.group = group;
        this.term = Terms.of(term);
        this.runtime = runtime;
        this.setup = new ContainerSupervisor.Setup(group.lease(), term, onStop, runtime, this::containerFailed);
        this.begunNs = runtime.nowNs();
        this.offeredEpoch = previous == null ? 0 : previous.offeredEpoch;
        this.hold = offeredEpoch > 0 && followsAnOffer() ? ttl().multipliedBy(TTLS_BETWEEN_OFFERS) : Duration.ZERO;
    }

    /** The history names an offer only if the lease was released. */
    private boolean followsAnOffer() {
        String offer = TermHistory.describe(SurrenderReason.LISTENER_FAILED);
        long previous = term.epoch() - 1;
        return previous == offeredEpoch
                || group.lease().status().terms().stream()
                        .anyMatch(ended ->
                                ended.epoch() == previous && ended.reason().equals(offer));
    }

    /** Starts the containers, and waits until all of them have started. Returns false if the term began to end first. */
    boolean startAll(Collection<ManagedContainer> containers) {
        CompletableFuture<?>[] starts = containers.stream()
                .map(container -> supervisorOf(container).start())
                .toArray(CompletableFuture<?>[]::new);
        startsQueued = true;
        CompletableFuture.anyOf(CompletableFuture.allOf(starts), term.whenSurrendering())
                .join();
        return !term.isSurrendering();
    }

    private ContainerSupervisor supervisorOf(ManagedContainer container) {
        return supervisors.computeIfAbsent(container, added -> new ContainerSupervisor(added, setup));
    }

    /** Checks the containers, which may block. A container that was added during the term counts once it runs. */
    void poll(Collection<ManagedContainer> containers) {
        if (startsQueued) {
            supervisors.keySet().retainAll(Set.copyOf(containers));
            containers.forEach(container -> supervisorOf(container).poll());
        }
    }

    void cancel() {
        supervisors.values().forEach(ContainerSupervisor::cancel);
    }

    private void containerFailed() {
        group.countStartFailure();
        offerIfDue();
    }

    /** Doesn't block, and doesn't call the containers. */
    void offerIfDue() {
        if (term.isSurrendering() || group.streaks().noneMatch(FailureStreak::isExhausted)) {
            dueSinceNs = null;
            return;
        }
        failure().ifPresent(this::offerWhenIdle);
    }

    private void offerWhenIdle(String failure) {
        long nowNs = runtime.nowNs();
        if (Duration.ofNanos(nowNs - begunNs).compareTo(hold) < 0) {
            warnOnce(failure, "A change of leader hasn't helped, so this instance keeps the lease for up to " + hold);
            return;
        }
        Long since = dueSinceNs;
        if (since == null) {
            dueSinceNs = nowNs;
        }
        // A busy listener is never idle, and a hand-over lets its messages finish.
        if (!group.handlesMessages() || (since != null && nowNs - since >= ttl().toNanos())) {
            group.admission().whenNoCallRuns(() -> failure().ifPresent(this::offer));
        }
        if (!term.isSurrendering()) {
            warnOnce(failure, "Another instance can take over when no other work is running");
        }
    }

    private void offer(String failure) {
        if (term.isSurrendering()) {
            return;
        }
        // A start that hangs isn't work, and would delay the successor by the whole step-down timeout.
        if (supervisors.values().stream().anyMatch(ContainerSupervisor::hangs) && !group.handlesMessages()) {
            term.limitDrain(term.settings().drainTimeout());
        }
        offeredEpoch = term.epoch();
        if (term.offer()) {
            LOG.warn("Lease {}: offering the lease to other instances, because: {}", term.leaseName(), failure);
        }
    }

    private Optional<String> failure() {
        return group.streaks()
                .filter(FailureStreak::needsAnotherInstance)
                .flatMap(streak -> Stream.ofNullable(streak.failure()))
                .findFirst();
    }

    private void warnOnce(String failure, String consequence) {
        if (!warned.getAndSet(true)) {
            LOG.warn(
                    "Lease {}: the other work goes on, and this is retried: {}. {}",
                    term.leaseName(),
                    failure,
                    consequence);
        }
    }

    private Duration ttl() {
        return term.settings().ttl();
    }
}
