package io.leasehold.spring.internal.stream;

import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.work.FailureStreak;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * One {@link LeaderStream} bean on this instance, its current runners and its counts. The counts begin with the
 * application, and are summed over the partitions. Reading them needs no I/O. Thread-safe.
 */
public final class StreamBean {
    static final String KEY_PREFIX = "stream.";

    /**
     * What the streams of an application share.
     *
     * @param readers creates the thread of each reading
     */
    record Setup(LeaseRuntime runtime, ThreadFactory readers, EventObserver observer) {}

    final String name;
    final String key;
    final LeaderStream stream;
    final StreamLease lease;
    final EventTransactions transactions;
    final Setup setup;
    final LongAdder handled = new LongAdder();
    final LongAdder reconnects = new LongAdder();
    final LongAdder failures = new LongAdder();
    final LongAdder forgottenPositions = new LongAdder();
    private final Set<StreamRunner> runners = ConcurrentHashMap.newKeySet();
    private final Map<Integer, StreamFailures> failuresByPartition = new ConcurrentHashMap<>();

    StreamBean(String name, LeaderStream stream, StreamLease lease, EventTransactions transactions, Setup setup) {
        this.name = name;
        this.key = KEY_PREFIX + name;
        this.stream = stream;
        this.lease = lease;
        this.transactions = transactions;
        this.setup = setup;
    }

    /** {@link #stop} must follow. */
    StreamRunner start(StreamOwner owner) {
        StreamRunner runner = new StreamRunner(this, owner);
        runners.add(runner);
        runner.poll();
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

    /** @param partition null if the lease has no partitions */
    StreamFailures failuresOf(@Nullable Integer partition) {
        return failuresByPartition.computeIfAbsent(
                Objects.requireNonNullElse(partition, 0),
                first -> new StreamFailures(new FailureStreak(
                        lease.settings(), lease.attempts(), setup.runtime().clock())));
    }

    long nowNs() {
        return setup.runtime().nowNs();
    }

    public String name() {
        return name;
    }

    public String leaseName() {
        return lease.name();
    }

    /** How many connections are open: at most one, or one for each partition. */
    public int readings() {
        return (int) runners.stream().filter(StreamRunner::isReading).count();
    }

    /** The events or batches that have committed. */
    public long handled() {
        return handled.sum();
    }

    /** The readings that ended while the term went on. */
    public long reconnects() {
        return reconnects.sum();
    }

    /** The reconnects that count as failed. */
    public long failures() {
        return failures.sum();
    }

    /** The positions that the application has given up. */
    public long forgottenPositions() {
        return forgottenPositions.sum();
    }

    /** The longest time since an event or a keep-alive; null if the stream doesn't run here. */
    public @Nullable Duration silence() {
        return runners.stream()
                .map(StreamRunner::silence)
                .max(Comparator.<Duration>naturalOrder())
                .orElse(null);
    }

    /** Why the stream doesn't go on, without message contents; null if it does. */
    public @Nullable String failure() {
        return runners.stream()
                .map(StreamRunner::failure)
                .filter(Objects::nonNull)
                .min(Comparator.<String>naturalOrder())
                .orElse(null);
    }
}
