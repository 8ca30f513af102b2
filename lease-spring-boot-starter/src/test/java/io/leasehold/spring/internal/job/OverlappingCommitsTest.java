package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static java.time.temporal.ChronoUnit.HOURS;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.JobStatus;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.WithWork;
import io.leasehold.spring.internal.job.LateAsyncRunTest.Call;
import io.leasehold.spring.internal.job.LateAsyncRunTest.Retries;
import io.leasehold.spring.internal.job.StoreFailureTest.Queued;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.Advisor;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;
import org.springframework.core.Ordered;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** With {@code allowOverlap}, runs commit in any order. The record never moves back, and each run knows its own outcome. */
@NullMarked
@Tag("slow")
class OverlappingCommitsTest {
    private static final String KEY = RecordEntry.keyOf("job.overlap");

    /** A run returns from its method, commits, and ends. */
    private static final int STEPS = 3;

    @AutoClose
    private final JobCluster cluster = new JobCluster();

    private Instant now = at("01 01:00");

    private enum Commit {
        SUCCEEDS,
        FAILS,
        LOSES_ITS_REPLY
    }

    public static class Job extends WithWork {
        @LeaderOnly(catchUp = "6h", allowOverlap = true)
        @Scheduled(cron = "0 0 * * * *", zone = "UTC")
        @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
        @Async
        @Retryable(delay = 0)
        public void overlap() throws Exception {
            work.run();
        }
    }

    /** Stops each run after its method, and again after its transaction. */
    @Configuration(proxyBeanMethods = false)
    static class Stops {
        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor afterTransaction() {
            NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor((MethodInterceptor) call -> {
                try {
                    return call.proceed();
                } finally {
                    Call.park();
                }
            });
            advisor.setMappedName("overlap");
            advisor.setOrder(0);
            return advisor;
        }

        static void beforeCommit() {
            TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                @Override
                public int getOrder() {
                    return Ordered.HIGHEST_PRECEDENCE;
                }

                @Override
                public void beforeCommit(boolean readOnly) {
                    Call.park();
                }
            });
        }
    }

    /** Applies a fault to the first commit of a thread. */
    @SuppressWarnings("serial")
    static class Commits extends JdbcTransactionManager {
        private final Map<Thread, Commit> faults = new ConcurrentHashMap<>();

        Commits(DataSource database) {
            super(database);
        }

        @Override
        protected void doCommit(DefaultTransactionStatus status) {
            Commit commit = Objects.requireNonNullElse(faults.remove(Thread.currentThread()), Commit.SUCCEEDS);
            if (commit != Commit.FAILS) {
                super.doCommit(status);
            }
            if (commit != Commit.SUCCEEDS) {
                throw translateException("JDBC commit", new SQLException("Connection reset", "08006"));
            }
        }
    }

    private Instance lead(String time, Class<?>... more) {
        List<Class<?>> beans = new ArrayList<>(List.of(Job.class, Stops.class, Commits.class));
        beans.addAll(List.of(more));
        cluster.inEachRun(Stops::beforeCommit);
        return cluster.lead(time, beans.toArray(Class<?>[]::new));
    }

    @Test
    void inEveryOrderAndWithEveryOutcomeEachTimeCommitsOnce() throws Exception {
        Instance leader = lead("01 01:30", Queued.class, Retries.class);
        for (Commit earlier : Commit.values()) {
            for (Commit later : Commit.values()) {
                playEveryOrder(leader, List.of(earlier, later));
            }
        }
    }

    @Test
    void aRecordInAnotherStoreNeverMovesBackEither(@TempDir Path directory) throws Exception {
        cluster.set("lease.store=file", "lease.file.path=" + directory);
        playEveryOrder(lead("01 01:30", Queued.class), List.of(Commit.SUCCEEDS, Commit.SUCCEEDS));
    }

    /** Each bit of an order says which of the two runs takes the next step. */
    private void playEveryOrder(Instance leader, List<Commit> commits) throws InterruptedException {
        for (int order : IntStream.range(0, 1 << (2 * STEPS))
                .filter(bits -> Integer.bitCount(bits) == STEPS)
                .toArray()) {
            String name = commits + " in the order " + Integer.toBinaryString(order);
            cluster.jdbc().execute("delete from runs");
            JobStatus before = leader.job();
            List<Call> calls = List.of(nextCall(leader, commits.get(0)), nextCall(leader, commits.get(1)));
            for (int step = 0; step < 2 * STEPS; step++) {
                proceed(leader, calls.get((order >> step) & 1), name);
            }
            for (Call retried : calls) {
                finish(leader, retried, name);
            }
            // The starter plans a retry of its own after a failed commit.
            leader.scheduler().runUntil(now.plusSeconds(60));
            while (!queue(leader).isEmpty()) {
                finish(leader, new Call(queue(leader).remove()), name);
            }

            assertThat(cluster.runs()).as(name).containsExactlyInAnyOrder(now.minus(1, HOURS), now);
            assertThat(stored(leader).completed()).as(name).isEqualTo(now);
            assertThat(leader.job().successes() - before.successes()).as(name).isEqualTo(2);
        }
    }

    private Call nextCall(Instance leader, Commit commit) {
        now = now.plus(1, HOURS);
        leader.scheduler().runUntil(now);
        Call call = new Call(queue(leader).remove());
        leader.context().getBean(Commits.class).faults.put(call, commit);
        return call;
    }

    private static Queue<Runnable> queue(Instance leader) {
        return leader.context().getBean(Queued.class).calls;
    }

    private static void finish(Instance leader, Call call, String name) throws InterruptedException {
        while (!call.ended) {
            proceed(leader, call, name);
        }
    }

    /** A crash can follow any step, and the next leader then continues from the stored record. */
    private static void proceed(Instance leader, Call call, String name) throws InterruptedException {
        JobRecord before = stored(leader);
        // No two records may have the same text.
        leader.scheduler().clock().skipTo(leader.scheduler().clock().instant().plusMillis(1));
        call.proceed();
        assertThat(before.isAheadOf(stored(leader))).as(name).isFalse();
    }

    private static JobRecord stored(Instance leader) {
        return Objects.requireNonNull(
                JobRecord.parse(Objects.requireNonNull(leader.stored().get(KEY))));
    }

    /** Without {@code @EnableAsync}, the scheduler's threads run the job. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theNextLeaderRepeatsNoRunThatHasOverlappedARequestedOne(boolean requestCommitsFirst) throws Exception {
        Instance leader = lead("01 01:30");
        leader.lifecycle().runJob("job.overlap");
        Call requested = dispatch(leader).proceed();
        leader.scheduler().clock().skipTo(at("01 02:00"));
        Call scheduled = dispatch(leader).proceed();

        (requestCommitsFirst ? requested : scheduled).proceed();
        (requestCommitsFirst ? scheduled : requested).proceed();
        requested.proceed();
        scheduled.proceed();
        assertThat(leader.job().failures()).isZero();
        leader.stop();

        assertThat(cluster.runs()).containsExactly(at("01 01:30"), at("01 02:00"));
        assertThat(lead("01 02:10").job().nextRun()).isEqualTo(at("01 03:00"));
    }

    private static Call dispatch(Instance leader) {
        List<Call> calls = new ArrayList<>();
        leader.scheduler().dispatchNext(task -> calls.add(new Call(task)));
        return calls.get(0);
    }
}
