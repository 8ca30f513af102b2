package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.AsyncRunSearchTest.Pool;
import io.leasehold.spring.internal.job.CatchUpJobTest.InTransaction;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.WithWork;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.transaction.annotation.Transactional;

/** A run with {@code catchUp} that a full executor rejects is retried, or reported as missed. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class RejectedRunTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    public static class Job extends WithWork {
        @LeaderOnly(catchUp = "10m")
        @Scheduled(cron = "0 0 2 * * *", zone = "UTC")
        @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
        @Async("pool")
        public void run() throws Exception {
            work.run();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableAsync
    static class SmallPool {
        @Bean
        ThreadPoolTaskExecutor pool() {
            ThreadPoolTaskExecutor pool = new ThreadPoolTaskExecutor();
            pool.setMaxPoolSize(1);
            pool.setQueueCapacity(1);
            return pool;
        }
    }

    /** Occupies the pool's thread and its queue, and returns the action that frees both. */
    private static Runnable fill(Instance leader) {
        Executor pool = leader.context().getBean("pool", Executor.class);
        CompletableFuture<Void> end = new CompletableFuture<>();
        pool.execute(end::join);
        CompletableFuture<Void> queued = CompletableFuture.runAsync(() -> {}, pool);
        return () -> {
            end.complete(null);
            queued.join();
        };
    }

    @Test
    void aRejectedRunIsRetriedWithABackOff(CapturedOutput log) {
        Instance leader = cluster.lead("01 01:00", Job.class, SmallPool.class);
        Runnable free = fill(leader);
        leader.runUntil("01 02:00:05");
        free.run();

        assertThat(leader.job().nextRun()).isEqualTo(at("01 02:00:07"));
        leader.runUntil("01 03:00");

        await().until(() -> leader.job().successes() == 1);
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
        assertThat(leader.job().missed()).isZero();
        assertThat(leader.job().nextRun()).isEqualTo(at("02 02:00"));
        assertThat(log).contains("the job job.run was rejected by its executor; retrying");
    }

    @Test
    void aRunThatIsRejectedForAllOfItsCatchUpIsMissed(CapturedOutput log) {
        Instance leader = cluster.lead("01 01:00", Job.class, SmallPool.class);
        Runnable free = fill(leader);
        leader.runUntil("01 03:00");
        free.run();

        assertThat(leader.job().missed()).isOne();
        assertThat(leader.job().nextRun()).isEqualTo(at("02 02:00"));
        assertThat(cluster.attempts()).isEmpty();
        assertThat(log).contains("It was rejected by its executor, and no time is left for a retry");
    }

    /** The queued run gives way to the later one, which therefore gets another chance. */
    @Test
    void aRunThatWasGivenUpTakesThePlaceOfAQueuedRunThatMeetsAPause() throws Exception {
        Instance leader = cluster.lead("01 01:30", LateAsyncRunTest.Job.class, Pool.class);
        Pool pool = leader.context().getBean(Pool.class);
        leader.runUntil("01 02:00");
        pool.isFull = true;
        assertThat(leader.runUntil("01 03:59").job().missed()).isOne();
        pool.isFull = false;

        leader.lifecycle().pause("job.run");
        pool.calls.remove(0).proceed();
        leader.lifecycle().resume("job.run");
        leader.runUntil("01 03:59:30");

        assertThat(pool.calls).hasSize(1);
        pool.calls.remove(0).proceed();
        assertThat(cluster.runs()).containsExactly(at("01 03:00"));
        assertThat(leader.job().nextRun()).isEqualTo(at("01 04:00"));
    }

    /** The method has begun by then, so a retry could repeat its work. */
    @Test
    void aRejectionWithinTheMethodIsAnOrdinaryFailure() {
        Instance leader = cluster.lead("01 01:00", InTransaction.class);
        cluster.inEachRun(() -> {
            throw new RejectedExecutionException();
        });

        leader.runUntil("01 03:00");

        assertThat(cluster.attempts()).hasSize(1);
        assertThat(leader.job().failures()).isOne();
    }
}
