package io.leasehold.spring;

import io.leasehold.Lease;
import io.leasehold.LeaseSettings;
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
import org.springframework.util.backoff.ExponentialBackOff;

/**
 * Starts the containers for one term, all at once. One that fails is stopped and tried again after a pause, which begins at
 * the retry delay and doubles up to the ttl. Used by one thread.
 */
final class ListenersStart {
    private static final Logger LOG = LoggerFactory.getLogger(ListenersStart.class);

    private final Lease term;
    private final BooleanSupplier wanted;
    private final int attempts;
    private final Duration longest;
    private final BackOffExecution pauses;
    private final Consumer<String> onFailure;

    /**
     * @param wanted whether a container whose turn has come is still to be started
     * @param attempts after how many failures of one container the term is given up
     * @param onFailure told of each failed attempt
     */
    ListenersStart(
            Lease term, LeaseSettings settings, BooleanSupplier wanted, int attempts, Consumer<String> onFailure) {
        this.term = term;
        this.wanted = wanted;
        this.attempts = attempts;
        this.longest = settings.ttl();
        this.onFailure = onFailure;
        this.pauses = backOff(settings);
    }

    static BackOffExecution backOff(LeaseSettings settings) {
        ExponentialBackOff backOff =
                new ExponentialBackOff(settings.retryDelay().toMillis(), 2);
        backOff.setMaxInterval(settings.ttl().toMillis());
        return backOff.start();
    }

    /**
     * Returns when all have started, or as soon as the surrender has begun: it waits for this thread.
     *
     * @return false where the surrender began first
     * @throws IllegalStateException when one failed in every attempt, or did not return within a ttl
     */
    boolean start(Collection<FollowedContainer> containers) {
        Map<FollowedContainer, CompletableFuture<Void>> starts = begin(containers);
        for (int attempt = 1; ; attempt++) {
            Collection<CompletableFuture<Void>> returns = starts.values();
            if (surrendersWhile(() -> !returns.stream().allMatch(CompletableFuture::isDone), longest)) {
                return false;
            }
            requireReturned(starts);
            returns.removeIf(start -> !start.isCompletedExceptionally());
            if (starts.isEmpty()) {
                return true;
            }
            failed(starts, attempt);
            starts.keySet().forEach(FollowedContainer::stop);
            if (surrendersWhile(() -> true, Duration.ofMillis(pauses.nextBackOff()))) {
                return false;
            }
            starts = begin(starts.keySet());
        }
    }

    private Map<FollowedContainer, CompletableFuture<Void>> begin(Collection<FollowedContainer> containers) {
        Map<FollowedContainer, CompletableFuture<Void>> starts = new LinkedHashMap<>();
        containers.forEach(container -> starts.put(container, container.start(wanted)));
        return starts;
    }

    private void failed(Map<FollowedContainer, CompletableFuture<Void>> starts, int attempt) {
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

    private void requireReturned(Map<FollowedContainer, CompletableFuture<Void>> starts) {
        List<FollowedContainer> hanging = starts.entrySet().stream()
                .filter(start -> !start.getValue().isDone())
                .map(Map.Entry::getKey)
                .toList();
        if (!hanging.isEmpty()) {
            String failure = "Listeners did not start within a ttl: " + names(hanging);
            onFailure.accept(failure);
            throw new IllegalStateException(failure);
        }
    }

    /** Waits while the condition is true and the limit has not passed; whether the surrender began before that. */
    private boolean surrendersWhile(BooleanSupplier condition, Duration limit) {
        ListenerContainer.waitWhile(() -> condition.getAsBoolean() && !term.isSurrendering(), limit);
        return term.isSurrendering();
    }

    static Throwable causeOf(CompletableFuture<Void> failed) {
        Throwable failure = failed.handle((done, thrown) -> thrown).join();
        Throwable cause = failure.getCause();
        return cause == null ? failure : cause;
    }

    private static List<String> names(Collection<FollowedContainer> containers) {
        return containers.stream().map(FollowedContainer::name).sorted().toList();
    }
}
