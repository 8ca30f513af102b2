package io.leasehold.spring.internal.container;

import io.leasehold.Lease;
import io.leasehold.LeaseSettings;
import io.leasehold.internal.InFlight;
import io.leasehold.spring.internal.Waits;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.backoff.BackOffExecution;

/**
 * Starts the containers for one term, in parallel. A container that fails is stopped and retried. The back-off begins at the
 * retry delay and doubles up to the ttl. Used by one thread.
 */
final class ContainerStarter {
    private static final Logger LOG = LoggerFactory.getLogger(ContainerStarter.class);

    private final Lease term;
    private final BooleanSupplier wanted;
    private final int attempts;
    private final Duration timeout;
    private final BackOffExecution pauses;
    private final Consumer<String> onFailure;
    private final InFlight starting = new InFlight();

    /**
     * @param wanted whether a queued start should still run
     * @param attempts how often a container may fail before the leader steps down
     * @param onFailure called for each failed attempt
     */
    ContainerStarter(
            Lease term, LeaseSettings settings, BooleanSupplier wanted, int attempts, Consumer<String> onFailure) {
        this.term = term;
        this.wanted = wanted;
        this.attempts = attempts;
        this.timeout = settings.ttl();
        this.onFailure = onFailure;
        this.pauses = Waits.backOff(settings);
    }

    /**
     * Waits until all containers have started. Returns early if the leader steps down, because the step-down waits for this thread.
     *
     * @return false if the leader began to step down first
     * @throws IllegalStateException if a container failed in every attempt, or its start did not return within a ttl
     */
    boolean start(Collection<ManagedContainer> containers) {
        Map<ManagedContainer, CompletableFuture<Void>> starts = begin(containers);
        for (int attempt = 1; ; attempt++) {
            Waits.awaitNone(starting, () -> !term.isSurrendering(), timeout);
            if (term.isSurrendering()) {
                return false;
            }
            requireReturned(starts);
            starts.values().removeIf(start -> !start.isCompletedExceptionally());
            if (starts.isEmpty()) {
                return true;
            }
            failed(starts, attempt);
            starts.keySet().forEach(ManagedContainer::stop);
            Waits.pollWhile(() -> !term.isSurrendering(), Duration.ofMillis(pauses.nextBackOff()));
            if (term.isSurrendering()) {
                return false;
            }
            starts = begin(starts.keySet());
        }
    }

    private Map<ManagedContainer, CompletableFuture<Void>> begin(Collection<ManagedContainer> containers) {
        Map<ManagedContainer, CompletableFuture<Void>> starts = new LinkedHashMap<>();
        for (ManagedContainer container : containers) {
            CompletableFuture<Void> start = container.start(wanted);
            starts.put(container, start);
            starting.begin();
            CompletableFuture<Void> unused = start.whenComplete((done, failure) -> starting.end());
        }
        return starts;
    }

    private void failed(Map<ManagedContainer, CompletableFuture<Void>> starts, int attempt) {
        Throwable cause = causeOf(starts.values().iterator().next());
        String failure = "Listeners could not be started: " + names(starts.keySet()) + ", attempt " + attempt + " of "
                + attempts;
        onFailure.accept(failure + ": " + cause);
        if (attempt == attempts) {
            throw new IllegalStateException(failure, cause);
        }
        if (attempt == 1) {
            LOG.warn("{}: {}; trying again", term, failure, cause);
        } else {
            LOG.debug("{}: {}; trying again", term, failure, cause);
        }
    }

    private void requireReturned(Map<ManagedContainer, CompletableFuture<Void>> starts) {
        List<ManagedContainer> hanging = starts.entrySet().stream()
                .filter(start -> !start.getValue().isDone())
                .map(Map.Entry::getKey)
                .toList();
        if (!hanging.isEmpty()) {
            String failure = "Listeners did not start within a ttl: " + names(hanging);
            onFailure.accept(failure);
            throw new IllegalStateException(failure);
        }
    }

    static Throwable causeOf(CompletableFuture<Void> failed) {
        Throwable failure = failed.handle((done, thrown) -> thrown).join();
        Throwable cause = failure.getCause();
        return cause == null ? failure : cause;
    }

    private static List<String> names(Collection<ManagedContainer> containers) {
        return containers.stream().map(ManagedContainer::name).sorted().toList();
    }
}
