package io.leasehold.spring.internal.container;

import io.leasehold.spring.internal.runtime.Waits;
import io.leasehold.spring.internal.stream.StreamLifecycle;
import io.leasehold.spring.internal.work.FailureStreak;
import io.leasehold.spring.internal.work.MessageCounts;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queues the starts and stops of one container, and runs them on a worker thread. A start waits until the previous stop has
 * finished. Thread-safe.
 */
final class ManagedContainer {
    private static final Logger LOG = LoggerFactory.getLogger(ManagedContainer.class);

    private final ContainerAdapter container;
    private final Executor workers;
    private final FailureStreak streak;
    private volatile CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
    private CompletableFuture<Void> currentStop = CompletableFuture.completedFuture(null);
    private boolean stopping;

    /** True from a start until the end of the stop. */
    private volatile boolean started;

    /** Null if the container was connected at its last check. One that has counted as a failure lasts until a start succeeds. */
    private volatile @Nullable Outage outage;

    ManagedContainer(ContainerAdapter container, Executor workers, FailureStreak streak) {
        this.container = container;
        this.workers = workers;
        this.streak = streak;
    }

    String name() {
        return container.name();
    }

    @SuppressWarnings("ReferenceEquality")
    boolean isSameAs(ContainerAdapter other) {
        return container.lifecycle() == other.lifecycle();
    }

    /** Whether it reads a retry topic of the listener, or serves a further annotation of the same method. */
    boolean belongsTo(String listener) {
        return listener.equals(container.mainListener()) || name().startsWith(listener + "#");
    }

    Set<String> outsideSources() {
        return container.outsideSources();
    }

    void holdBack() {
        container.holdBack();
    }

    boolean startsByItself() {
        return container.startsByItself();
    }

    boolean isRunning() {
        return container.isRunning();
    }

    @Nullable
    String failure() {
        return container.failure();
    }

    boolean isDisconnected() {
        return container.isDisconnected();
    }

    /** Ignored once a stop is queued, because a client that closes says nothing about its connection. */
    synchronized void setOutage(@Nullable Outage current) {
        if (!stopping) {
            outage = container.isGuarded() ? current : null;
        }
    }

    /** Whether a stop or a start is waiting for a source that was lost. Doesn't block. */
    boolean awaitsLostSource() {
        return outage != null && !last.isDone();
    }

    @Nullable
    String handlerFailure() {
        return container.handlerFailure();
    }

    long handledMessages() {
        return container.gate().counts().handled();
    }

    long finishedMessages() {
        MessageCounts counts = container.gate().counts();
        return counts.handled() + counts.failed();
    }

    /** Whether it runs, and doesn't count as failed. */
    boolean consumes() {
        return isRunning() && streak.failure() == null;
    }

    /** Empty unless the container is a stream, which reconnects by itself. */
    Stream<StreamLifecycle> stream() {
        return container.lifecycle() instanceof StreamLifecycle stream ? Stream.of(stream) : Stream.empty();
    }

    FailureStreak streak() {
        return streak;
    }

    /** The failures of its starts, and those of its readings if it is a stream. */
    Stream<FailureStreak> streaks() {
        return Stream.concat(Stream.of(streak), stream().map(StreamLifecycle::streak));
    }

    /** Whether it has used up its attempts, and doesn't work now. */
    boolean keepsFailing() {
        return (streak.isExhausted() && !isRunning())
                || streaks().anyMatch(each -> each.isExhausted() && each.failure() != null);
    }

    boolean isHealthy() {
        return isRunning()
                && streak.failure() == null
                && stream().allMatch(stream -> stream.bean().failure() == null);
    }

    int inFlight() {
        return container.inFlight();
    }

    /** Whether a container that has begun to stop is still waiting for its consumers. */
    boolean awaitsConsumers() {
        return container.inFlight() > 0 && container.lifecycle().isRunning();
    }

    /** Queues a start. The start is skipped if it is no longer wanted when its turn comes. */
    synchronized CompletableFuture<Void> start(BooleanSupplier wanted) {
        stopping = false;
        last = then(() -> {
            if (!streak.isExhausted()) {
                outage = null;
            }
            if (wanted.getAsBoolean() && !container.isRunning()) {
                started = true;
                container.start();
            }
            return CompletableFuture.completedFuture(null);
        });
        return last;
    }

    /** Queues a stop, unless one is in progress. */
    synchronized void stop() {
        if (stopping && !last.isDone()) {
            if (currentStop.isDone() || !container.isRunning()) {
                return;
            }
            // Other code has restarted the container, so the callback of the previous stop may never come.
            currentStop.complete(null);
        }
        stopping = true;
        Outage current = outage;
        if (current != null) {
            current.allow(Outage.ORDINARY_STOP);
        }
        last = then(this::stopNow);
    }

    /** Waits until the container handles no message, and has stopped. An {@link Outage} limits the wait for the stop. */
    void awaitQuiet() {
        CompletableFuture<?> stopped = last.handle((done, failure) -> null);
        Outage current = outage;
        if (current != null && !current.awaitStop(stopped, this)) {
            return;
        }
        stopped.join();
        container.awaitQuiet();
        // Other code may have restarted the container. It is stopped again, but that stop doesn't notify this thread.
        Waits.pollWhile(() -> !isQuiet(), Waits.NO_TIMEOUT);
    }

    /** Whether the container has stopped, handles no message, and has no queued start or stop. */
    synchronized boolean isQuiet() {
        return last.isDone() && !container.isRunning() && container.inFlight() == 0;
    }

    /** Whether a stop or a message is unfinished. Doesn't call the container, which might block. */
    boolean isStopping() {
        return !last.isDone() || hasMessages();
    }

    boolean hasMessages() {
        return container.gate().messages().count() > 0;
    }

    /** Whether it may be handling messages that aren't counted. Doesn't call the container, whose stop may hold a lock. */
    boolean runsWithoutGuard() {
        return started && stream().findAny().isEmpty() && container.lacksGuard();
    }

    private CompletableFuture<Void> stopNow() {
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        boolean running = container.isRunning();
        started = running;
        // Not every container calls back if it has already stopped.
        if (!running) {
            stopped.complete(null);
            return stopped;
        }
        try {
            container.stop(() -> {
                started = false;
                stopped.complete(null);
            });
        } catch (RuntimeException e) {
            // The next poll of the registry stops it again.
            LOG.warn("Listener {} could not be stopped; retrying", container.name(), e);
            started = container.isRunning();
            stopped.complete(null);
        }
        // Only after the call, because a container that still runs during it hasn't been restarted.
        synchronized (this) {
            currentStop = stopped;
        }
        return stopped;
    }

    private CompletableFuture<Void> then(Supplier<CompletionStage<Void>> next) {
        return last.handle((done, failure) -> null).thenComposeAsync(ignored -> next.get(), workers);
    }
}
