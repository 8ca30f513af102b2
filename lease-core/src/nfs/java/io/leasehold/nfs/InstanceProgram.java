package io.leasehold.nfs;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.LeaseCounts.RenewOutcome;
import io.leasehold.LeaseListener;
import io.leasehold.LeaseSettings;
import io.leasehold.LeaseStatus;
import io.leasehold.SurrenderReason;
import io.leasehold.file.SlowReads;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseStore;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.LoggerFactory;

/** One instance. Increments a checkpoint while it leads, reads commands, and prints events for {@link History}. */
final class InstanceProgram implements LeaseListener {
    static final LeaseSettings SETTINGS = LeaseSettings.builder("nfs")
            .ttl(Duration.ofSeconds(30))
            .renewInterval(Duration.ofSeconds(2))
            .drainTimeout(Duration.ofSeconds(5))
            .build();

    private static final long PAUSE_NS = 50_000_000;
    private static final Duration SLOW_READ = SETTINGS.renewInterval().multipliedBy(2);

    private final SlowReads leaseReads = new SlowReads(SLOW_READ);
    private final SlowReads stateReads = new SlowReads(SLOW_READ);
    private final AtomicLong counter = new AtomicLong();
    private final StateStore stateStore;
    private final LeaderLease lease;
    private volatile boolean working;
    private volatile CompletableFuture<Void> work = CompletableFuture.completedFuture(null);

    private InstanceProgram(Path directory) {
        LeaseStore leaseStore = leaseReads.lease(directory, SETTINGS.name());
        stateStore = stateReads.state(directory.resolve("state"), SETTINGS.name());
        lease = new LeaderLease(SETTINGS, leaseStore, stateStore);
    }

    public static void main(String[] args) throws IOException {
        reportWarnings();
        new InstanceProgram(Path.of(args[0])).run();
    }

    private void run() throws IOException {
        lease.addListener(this);
        lease.start();
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String command = commands.readLine(); command != null; command = commands.readLine()) {
            System.out.println("reply " + execute(command));
        }
    }

    private String execute(String command) {
        LeaseStatus status = lease.status();
        return switch (command) {
            case "phase" -> status.phase().name();
            case "reachable" -> Boolean.toString(status.reachable());
            case "epoch" -> Long.toString(status.epoch());
            case "unverified" -> Long.toString(status.unverifiedRenews());
            case "confirmed" -> String.valueOf(lease.counts().renewals().get(RenewOutcome.CONFIRMED));
            // The election reads the lease by itself.
            case "stale-lease" ->
                Boolean.toString(leaseReads.provokeStaleHandle(() -> LockSupport.parkNanos(PAUSE_NS)));
            case "stale-state" -> Boolean.toString(stateReads.provokeStaleHandle(this::readState));
            case "step-down" -> {
                lease.stepDown();
                yield "done";
            }
            default -> throw new IllegalArgumentException("Unknown command: " + command);
        };
    }

    @Override
    public void onAcquired(Lease term) {
        long nowNs = System.nanoTime();
        counter.set(term.state().get("counter").map(Long::parseLong).orElse(0L));
        System.out.println("acquired " + term.epoch() + " " + nowNs + " " + counter.get());
        new Thread(() -> sampleLeadership(term)).start();
        working = true;
        work = CompletableFuture.runAsync(
                () -> {
                    while (working) {
                        increment(term);
                        LockSupport.parkNanos(PAUSE_NS);
                    }
                },
                task -> new Thread(task).start());
    }

    @Override
    public void onSurrendered(Lease term, SurrenderReason reason) {
        working = false;
        work.join();
        // This last commit must either fail or reach the successor, even after a freeze.
        increment(term);
    }

    /** Takes the time before the check, so that a pause can't make the term look longer than it was. */
    private static void sampleLeadership(Lease term) {
        for (long nowNs = System.nanoTime(); term.isHeld(); nowNs = System.nanoTime()) {
            System.out.println("held " + term.epoch() + " " + nowNs);
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    private void increment(Lease term) {
        try {
            long next = counter.incrementAndGet();
            term.state().commit("counter", Long.toString(next));
            System.out.println("committed " + term.epoch() + " " + next);
        } catch (RuntimeException e) {
            System.out.println("warning A commit failed: " + e);
        }
    }

    private void readState() {
        try {
            stateStore.snapshot();
        } catch (StateStoreException e) {
            System.out.println("warning A read failed: " + e);
        }
    }

    static void reportWarnings() {
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                System.out.println("warning " + event.getFormattedMessage());
            }
        };
        appender.start();
        Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
        root.detachAndStopAllAppenders();
        root.setLevel(Level.WARN);
        root.addAppender(appender);
    }
}
