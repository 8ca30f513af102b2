package io.leasehold.spring.autoconfigure;

import io.leasehold.internal.partition.PartitionWiring;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.internal.runtime.Candidacy;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.ShutdownRenewals;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ApplicationContextEvent;

/** Starts the partitions in the context's last lifecycle phase, and therefore stops them first. */
class PartitionsLifecycle implements SmartLifecycle, ApplicationListener<ApplicationContextEvent> {
    private static final Logger LOG = LoggerFactory.getLogger(PartitionsLifecycle.class);

    final Partitions partitions;
    final ShutdownRenewals renewals;
    private final LeaseRuntime runtime;
    private final boolean candidate;
    private final boolean startsPaused;
    private volatile CompletableFuture<Void> closed = CompletableFuture.completedFuture(null);
    private volatile boolean running;

    PartitionsLifecycle(Partitions partitions, ApplicationContext context) {
        this.partitions = partitions;
        this.candidate = Candidacy.isCandidate(context);
        this.startsPaused = Candidacy.startsPaused(context);
        this.runtime = LeaseRuntime.of(context);
        this.renewals = new ShutdownRenewals(
                context,
                ShutdownRenewals.phaseTimeout(context),
                () -> PartitionWiring.of(partitions).terms(),
                () -> closed);
    }

    /** Whether the application works on the partitions. */
    boolean hasWork() {
        return true;
    }

    @Override
    public void start() {
        if (!closed.isDone()) {
            // The previous stop has outlasted the phase's timeout. Without renewals, it returns within a ttl.
            renewals.end();
            closed.join();
        }
        if (startsPaused && hasWork()) {
            LOG.warn(
                    "Lease {}: partitions can't be resumed, so this instance takes none until it is restarted without"
                            + " lease.start-paused",
                    partitions.name());
        } else if (candidate) {
            partitions.start();
        }
        running = true;
    }

    @Override
    public void stop() {
        stop(() -> {});
        closed.join();
    }

    /** Doesn't block, so that the timeout of the phase applies. */
    @Override
    public void stop(Runnable callback) {
        if (running) {
            running = false;
            CompletableFuture<Void> done = new CompletableFuture<>();
            closed = done;
            renewals.begin();
            if (!runtime.tryRun(() -> close(done))) {
                close(done);
            }
        }
        CompletableFuture<Void> unused = closed.thenRun(callback);
    }

    private void close(CompletableFuture<Void> done) {
        try {
            partitions.close();
        } finally {
            done.complete(null);
        }
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    @Override
    public void onApplicationEvent(ApplicationContextEvent event) {
        renewals.onContextEvent(event);
    }

    @Override
    public boolean supportsAsyncExecution() {
        return false;
    }
}
