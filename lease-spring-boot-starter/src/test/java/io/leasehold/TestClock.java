package io.leasehold;

import static org.awaitility.Awaitility.await;

import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.Workers;
import io.leasehold.internal.election.Scheduler;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.NullMarked;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.ConfigurableApplicationContext;

/** A clock for the leases of an application context that a test can move forward. It needs the core's package. */
@NullMarked
public final class TestClock implements LeaseClock, BeanPostProcessor {
    private final LongSupplier elapsedNs;
    private final long startMs = System.currentTimeMillis();
    private final AtomicLong skippedNs = new AtomicLong();
    private final Scheduler threads = new Scheduler(this, Workers.daemons("test-timer"), Workers.SHARED);

    private TestClock(LongSupplier elapsedNs) {
        this.elapsedNs = elapsedNs;
    }

    /** Follows real time, so renewals and retries need no help. Use it with a ttl of an hour. */
    public static TestClock running() {
        long startNs = System.nanoTime();
        return new TestClock(() -> System.nanoTime() - startNs);
    }

    /** Moves only when the test moves it. */
    public static TestClock stopped() {
        return new TestClock(() -> 0);
    }

    public void applyTo(ConfigurableApplicationContext context) {
        context.getBeanFactory().addBeanPostProcessor(this);
    }

    public void drive(LeaderLease lease) {
        lease.runOn(threads);
    }

    public void advance(Duration time) {
        skippedNs.addAndGet(time.toNanos());
        threads.wakeAll();
    }

    /** Skips a minute at a time until the condition holds. */
    public void advanceUntil(Callable<Boolean> condition) {
        await().conditionEvaluationListener(poll -> {
                    if (!poll.isSatisfied()) {
                        advance(Duration.ofMinutes(1));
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
        return bean;
    }

    @Override
    public long nanoTime() {
        return elapsedNs.getAsLong() + skippedNs.get();
    }

    @Override
    public long currentTimeMillis() {
        return startMs + TimeUnit.NANOSECONDS.toMillis(nanoTime());
    }
}
