package io.leasehold.spring.internal.stream;

import io.leasehold.spring.LeaderStream;
import java.time.Duration;
import java.util.Comparator;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/** One {@link LeaderStream} bean, its current runners and its counts. Thread-safe. */
final class StreamBean {
    static final String KEY_PREFIX = "stream.";

    /**
     * What the streams of an application share.
     *
     * @param names the names of all streams
     * @param readers creates the thread of each reading
     * @param workers runs what may block
     */
    record Setup(Set<String> names, LongSupplier nanoTime, ThreadFactory readers, Executor workers) {}

    final String name;
    final LeaderStream stream;
    final StreamLease lease;
    final EventTransactions transactions;
    final Setup setup;
    final LongAdder handled = new LongAdder();
    final LongAdder reconnects = new LongAdder();
    final LongAdder failures = new LongAdder();
    final LongAdder forgottenPositions = new LongAdder();
    private final Set<StreamRunner> runners = ConcurrentHashMap.newKeySet();

    StreamBean(String name, LeaderStream stream, StreamLease lease, EventTransactions transactions, Setup setup) {
        this.name = name;
        this.stream = stream;
        this.lease = lease;
        this.transactions = transactions;
        this.setup = setup;
    }

    /** {@link #stop} must follow. */
    StreamRunner start(StreamOwner owner) {
        StreamRunner runner = new StreamRunner(this, owner);
        runner.poll();
        runners.add(runner);
        return runner;
    }

    /** Returns when no event is running, and none can begin. */
    void stop(StreamRunner runner) {
        runners.remove(runner);
        runner.stop();
    }

    void poll() {
        runners.forEach(StreamRunner::poll);
    }

    long nowNs() {
        return setup.nanoTime().getAsLong();
    }

    StreamStatus status() {
        return new StreamStatus(
                lease.name(),
                name,
                (int) runners.stream().filter(StreamRunner::isReading).count(),
                handled.sum(),
                reconnects.sum(),
                failures.sum(),
                forgottenPositions.sum(),
                runners.stream()
                        .map(StreamRunner::silence)
                        .max(Comparator.<Duration>naturalOrder())
                        .orElse(null),
                runners.stream()
                        .map(StreamRunner::failure)
                        .filter(Objects::nonNull)
                        .min(Comparator.<String>naturalOrder())
                        .orElse(null));
    }
}
