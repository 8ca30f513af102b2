package io.leasehold.spring.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.runtime.Waits;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.ApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.task.SimpleAsyncTaskExecutor;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Runs the {@link Bystanders} in the applications of one test, on virtual threads if a property asks. The brokers' clients run
 * in real time, so the limits do too. They are counted in the ticks of a thread, so that a pause of the process doesn't count.
 */
@NullMarked
final class BystanderWork implements Bystanders.Limits, AutoCloseable {
    private static final boolean VIRTUAL = Boolean.getBoolean("leasehold.virtual-threads");
    private static final long TICK_MS = 20;

    private final AtomicLong nowMs = new AtomicLong();
    private final Bystanders bystanders = new Bystanders(() -> Instant.ofEpochMilli(nowMs.get()));
    private final ScheduledExecutorService ticker = Executors.newSingleThreadScheduledExecutor();
    private final SimpleAsyncTaskExecutor requests = new SimpleAsyncTaskExecutor("request-");
    private final HikariDataSource pool = new HikariDataSource();
    private final AtomicInteger cronRuns = new AtomicInteger();
    private final AtomicBoolean begun = new AtomicBoolean();

    BystanderWork() {
        pool.setJdbcUrl("jdbc:h2:mem:");
        pool.setMaximumPoolSize(2);
        requests.setVirtualThreads(VIRTUAL);
        Future<?> unused =
                ticker.scheduleWithFixedDelay(() -> nowMs.addAndGet(TICK_MS), 0, TICK_MS, TimeUnit.MILLISECONDS);
    }

    /** The shortest wait for a client that has lost its broker is the 20 seconds of SQS. */
    @Override
    public int maxPause() {
        return 15;
    }

    @Override
    public int maxRequest() {
        return 10;
    }

    void addTo(GenericApplicationContext context) {
        TestPropertyValues.of("spring.task.scheduling.pool.size=2", "spring.threads.virtual.enabled=" + VIRTUAL)
                .applyTo(context);
        context.registerBean(Jobs.class, () -> new Jobs(this, context));
    }

    void awaitBegun() {
        await().untilTrue(begun);
    }

    void awaitCronRun() {
        int before = cronRuns.get();
        await().until(() -> cronRuns.get() > before);
    }

    void assertThatTheyWereLeftAlone() {
        awaitBegun();
        assertThat(bystanders.violations(this)).isEmpty();
    }

    @Override
    public void close() {
        ticker.shutdownNow();
        pool.close();
    }

    private void request(Object instance, Runnable job) {
        new TransactionTemplate(new DataSourceTransactionManager(pool)).executeWithoutResult(transaction -> {
            Bystanders.Activity request = bystanders.requestBegins(instance);
            if (!begun.get()) {
                // The first pause counts from here, so a short test needn't wait for a full second.
                bystanders.cronRuns();
                begun.set(true);
            }
            try {
                job.run();
            } finally {
                request.end();
            }
        });
    }

    private void workUntil(BooleanSupplier done, Duration limit) {
        long endMs = nowMs.get() + limit.toMillis();
        Waits.pollWhile(() -> !done.getAsBoolean() && nowMs.get() < endMs && !ticker.isShutdown(), Waits.NO_TIMEOUT);
    }

    @EnableScheduling
    static class Jobs {
        private final BystanderWork work;
        private final ApplicationContext context;

        Jobs(BystanderWork work, ApplicationContext context) {
            this.work = work;
            this.context = context;
        }

        @LeaderOnly
        @Scheduled(cron = "* * * * * *")
        public void frequent() {
            work.bystanders.cronRuns();
            work.cronRuns.incrementAndGet();
        }

        /** A scheduled run lasts until a request has given up waiting for it, or until shortly after a hand-over has begun. */
        @LeaderOnly
        @Scheduled(fixedDelay = 50)
        public void lengthy() {
            Lease term = context.getBean(LeaderLease.class).current().orElseThrow();
            Bystanders.Activity run = work.bystanders.longJobBegins(term);
            try {
                if (!TransactionSynchronizationManager.isActualTransactionActive()) {
                    Jobs proxy = context.getBean(Jobs.class);
                    Future<?> request = work.requests.submit(() -> work.request(term, proxy::lengthy));
                    work.workUntil(
                            () -> request.isDone() || term.isSurrendering(), Duration.ofSeconds(work.maxRequest() + 3));
                    work.workUntil(() -> false, Duration.ofMillis(100));
                }
            } finally {
                run.end();
            }
        }
    }
}
