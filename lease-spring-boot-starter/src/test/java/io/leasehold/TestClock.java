package io.leasehold;

import static org.awaitility.Awaitility.await;

import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.Workers;
import io.leasehold.internal.election.ListenerNotifier;
import io.leasehold.internal.election.Scheduler;
import io.leasehold.internal.partition.PartitionWiring;
import io.leasehold.partition.Partitions;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * The clock that the starter's tests move. It drives the leases and the starter of an application context. Scheduled
 * methods run on it with a {@code ManualScheduler}. This class needs package-private methods of the core.
 */
@NullMarked
public final class TestClock implements LeaseClock, BeanPostProcessor {
    private final LongSupplier elapsedNs;
    private final Instant start;
    private final Executor pool;
    private final AtomicLong skippedNs = new AtomicLong();
    private final Scheduler threads = new Scheduler(this, Workers.daemons("test-timer"), this::execute);

    private final Set<Alarm> alarms = ConcurrentHashMap.newKeySet();
    private final Set<Task> tasks = ConcurrentHashMap.newKeySet();
    private final AtomicLong submitted = new AtomicLong();
    private final boolean followsRealTime;

    private record Alarm(long dueNs, FutureTask<?> task) {}

    private TestClock(LongSupplier elapsedNs, boolean followsRealTime, Instant start, Executor pool) {
        this.start = start;
        this.pool = pool;
        this.followsRealTime = followsRealTime;
        this.elapsedNs = elapsedNs;
    }

    /** Follows real time, so renewals and retries need no help. Use it with a ttl of an hour. */
    public static TestClock running() {
        long startNs = System.nanoTime();
        return new TestClock(() -> System.nanoTime() - startNs, true, Instant.now(), Workers.SHARED);
    }

    /** Moves only when the test moves it. */
    public static TestClock stopped() {
        return stoppedAt(Instant.now());
    }

    public static TestClock stoppedAt(Instant start) {
        return stoppedAt(start, Workers.SHARED);
    }

    /** The pool must have a thread for every task. */
    public static TestClock stoppedAt(Instant start, Executor pool) {
        return new TestClock(() -> 0, false, start, pool);
    }

    public void applyTo(ConfigurableApplicationContext context) {
        context.getBeanFactory().addBeanPostProcessor(this);
    }

    public void drive(LeaderLease lease) {
        lease.runOn(threads);
    }

    /** Partitions keep the system's clock unless the test calls this. */
    public void drive(Partitions partitions) {
        partitions.prepareLeases(this::drive);
        PartitionWiring.of(partitions).runOn(threads);
    }

    /** Moves the clock, and makes each lease take a step. */
    public void advance(Duration time) {
        skip(time);
        threads.wakeAll();
        ringAlarms();
    }

    /** Moves the clock, and wakes no thread. */
    public void skip(Duration time) {
        skippedNs.addAndGet(time.toNanos());
    }

    /** Moves the clock to a time unless it has passed that time, and wakes no thread. */
    public void skipTo(Instant time) {
        skippedNs.accumulateAndGet(Duration.between(start, time).toNanos() - elapsedNs.getAsLong(), Math::max);
    }

    /** Runs the starter's timed tasks that are due, and returns whether there were any. */
    public boolean ringAlarms() {
        List<Alarm> due = alarms.stream()
                .filter(alarm -> !alarm.task().isDone() && nanoTime() - alarm.dueNs() >= 0)
                .toList();
        due.forEach(alarm -> alarm.task().run());
        return !due.isEmpty();
    }

    /** Whether the timer of the leases has slept long enough. */
    public boolean isTimerDue() {
        return nanoTime() - (long) Objects.requireNonNull(ReflectionTestUtils.getField(threads, "parkedUntilNs")) >= 0;
    }

    /**
     * Whether the workers have done all that is due. A listener of the lease counts as done while it waits for a future.
     *
     * @param others whether all other threads have done so, too
     */
    public boolean isAtRest(BooleanSupplier others) {
        long before = submitted.get();
        return tasks.stream().allMatch(Task::isWaitingListener) && others.getAsBoolean() && submitted.get() == before;
    }

    private void execute(Runnable body) {
        Task task = new Task(body);
        tasks.add(task);
        submitted.incrementAndGet();
        pool.execute(task);
    }

    public LeaseRuntime runtime(Executor workers) {
        return new LeaseRuntime(this, workers, this::schedule);
    }

    private Future<?> schedule(Runnable task, long delayNs) {
        alarms.removeIf(alarm -> alarm.task().isDone());
        Alarm alarm = new Alarm(nanoTime() + delayNs, new FutureTask<>(task, true));
        alarms.add(alarm);
        if (delayNs <= 0 || followsRealTime) {
            Future<?> unused = LeaseRuntime.SYSTEM.timer().schedule(alarm.task(), delayNs);
        }
        return alarm.task();
    }

    /** Skips a minute at a time until the condition holds. */
    public void advanceUntil(Callable<Boolean> condition) {
        advanceUntil(Duration.ofMinutes(1), condition);
    }

    /** Skips one step at a time until the condition holds. */
    public void advanceUntil(Duration step, Callable<Boolean> condition) {
        await().conditionEvaluationListener(poll -> {
                    if (!poll.isSatisfied()) {
                        advance(step);
                    }
                })
                .until(condition);
    }

    /** Skips renew intervals until a standby leads. On some stores, it only polls. */
    public void advanceUntilHeld(LeaderLease lease) {
        await().pollDelay(Duration.ZERO).pollInterval(Duration.ofMillis(200)).until(() -> {
            if (!lease.isHeld()) {
                advance(lease.settings().renewInterval());
            }
            return lease.isHeld();
        });
    }

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (bean instanceof LeaderLease lease) {
            drive(lease);
        }
        return bean instanceof LeaseRuntime ? runtime(this::execute) : bean;
    }

    @Override
    public long nanoTime() {
        return elapsedNs.getAsLong() + skippedNs.get();
    }

    @Override
    public long currentTimeMillis() {
        return start.toEpochMilli() + TimeUnit.NANOSECONDS.toMillis(nanoTime());
    }

    public Instant instant() {
        return start.plusNanos(nanoTime());
    }

    /** Returns a view of this clock for Spring and other libraries. */
    public Clock withZone(ZoneId zone) {
        InstantSource source = this::instant;
        return source.withZone(zone);
    }

    private final class Task implements Runnable {
        private final Runnable body;
        private volatile @Nullable Thread thread;

        Task(Runnable body) {
            this.body = body;
        }

        @Override
        public void run() {
            thread = Thread.currentThread();
            try {
                body.run();
            } finally {
                tasks.remove(this);
            }
        }

        boolean isWaitingListener() {
            Thread running = thread;
            return body instanceof ListenerNotifier.Call
                    && running != null
                    && LockSupport.getBlocker(running) instanceof ForkJoinPool.ManagedBlocker;
        }
    }
}
