package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.TestClock;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.container.ContextLeases;
import io.leasehold.spring.internal.job.CatchUpJobTest.InTransaction;
import io.leasehold.spring.internal.job.CatchUpJobTest.Nightly;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.Work;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;
import org.springframework.context.support.DefaultLifecycleProcessor;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTask;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.DefaultTransactionStatus;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The term and the record decide whether a run has completed, not the type of its exception. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class RunOutcomeTest {

    @AutoClose
    private final JobCluster cluster = new JobCluster();

    private void takeOverFrom(Instance leader, Class<?> job) {
        cluster.inEachRun(() -> {});
        leader.stop();
        cluster.lead("01 03:00", job).runUntil("01 04:00");
    }

    @ParameterizedTest
    @ValueSource(strings = {"interrupted", "checked", "flag"})
    void aRunThatIsCutOffRollsBackAndTheNextLeaderRunsIt(String how) {
        Instance leader = cluster.lead("01 01:00", InTransaction.class);
        cluster.inEachRun(() -> {
            leader.lease().rest(Duration.ofDays(1));
            if (!how.equals("flag")) {
                throw how.equals("checked") ? new IOException() : new InterruptedException();
            }
            Thread.currentThread().interrupt();
        });

        leader.runUntil("01 02:00");
        assertThat(Thread.interrupted()).isEqualTo(how.equals("flag"));
        assertThat(cluster.runs()).isEmpty();
        assertThat(leader.job().failures()).isOne();
        takeOverFrom(leader, InTransaction.class);

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    /** Spring stops waiting for the run, and its scheduler then interrupts it. */
    @Test
    void aRunThatAShutdownInterruptsRollsBack() throws Exception {
        CountDownLatch begun = new CountDownLatch(1);
        cluster.inEachRun(() -> {
            begun.countDown();
            new CountDownLatch(1).await();
        });
        cluster.set("cron=* * * * * *");
        AnnotationConfigApplicationContext context = cluster.prepare(InTransaction.class);
        context.registerBean("lifecycleProcessor", DefaultLifecycleProcessor.class, () -> {
            DefaultLifecycleProcessor processor = new DefaultLifecycleProcessor();
            processor.setTimeoutPerShutdownPhase(100);
            return processor;
        });
        context.registerBean(
                "taskScheduler",
                ThreadPoolTaskScheduler.class,
                () -> {
                    ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
                    scheduler.setAwaitTerminationSeconds(60);
                    return scheduler;
                },
                definition -> definition.setDependsOn("dataSource"));
        context.refresh();
        begun.await();

        context.close();

        assertThat(cluster.attempts()).hasSize(1);
        assertThat(cluster.runs()).isEmpty();
    }

    /** A child context cancels its jobs when it closes, and its parent's term goes on. */
    @Test
    void aCancelledRunThatThrowsRollsBack() {
        Instance leader = cluster.lead("01 01:00", InTransaction.class);
        cluster.inEachRun(() -> {
            for (ScheduledTask task :
                    leader.context().getBean(ScheduledTaskHolder.class).getScheduledTasks()) {
                task.cancel(false);
            }
            throw new InterruptedException();
        });

        leader.runUntil("01 02:00");

        assertThat(cluster.attempts()).hasSize(1);
        assertThat(cluster.runs()).isEmpty();
    }

    static class Retried {
        private final Work work;

        Retried(Work work) {
            this.work = work;
        }

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *")
        @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
        @Retryable(delay = 0)
        public void retried() throws Exception {
            work.run();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableResilientMethods
    static class SpringsRetry {}

    /** As those of other libraries, this aspect runs between the check of the lease and the transaction. */
    @Configuration(proxyBeanMethods = false)
    static class RetryAspect {
        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor retry() {
            NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor((MethodInterceptor) call -> {
                try {
                    return ((ProxyMethodInvocation) call).invocableClone().proceed();
                } catch (RuntimeException first) {
                    return call.proceed();
                }
            });
            advisor.setMappedName("retried");
            advisor.setOrder(0);
            return advisor;
        }
    }

    /** Loses the first request to commit, or its answer. */
    @SuppressWarnings("serial")
    static class UnreliableCommits extends JdbcTransactionManager {
        private volatile String fault = "";

        UnreliableCommits(DataSource database) {
            super(database);
        }

        @Override
        protected void doCommit(DefaultTransactionStatus status) {
            String lost = fault;
            fault = "";
            if (!lost.equals("request")) {
                super.doCommit(status);
            }
            if (lost.equals("request") || lost.equals("answer")) {
                throw translateException("JDBC commit", new SQLException("Connection reset", "08006"));
            }
        }
    }

    @ParameterizedTest
    @CsvSource({
        "answer, false, 1", "callback, false, 1", "request, false, 2",
        "answer, true, 1", "callback, true, 1", "request, true, 2"
    })
    void noAttemptFollowsOneThatHasCommitted(String fault, boolean aspect, int attempts, CapturedOutput log) {
        Instance leader = cluster.lead(
                "01 01:00", Retried.class, UnreliableCommits.class, aspect ? RetryAspect.class : SpringsRetry.class);
        leader.context().getBean(UnreliableCommits.class).fault = fault;
        AtomicBoolean throwing = new AtomicBoolean(fault.equals("callback"));
        cluster.inEachRun(() ->
                TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                    @Override
                    public void afterCommit() {
                        if (throwing.getAndSet(false)) {
                            throw new IllegalStateException("The callback has failed");
                        }
                    }
                }));

        leader.runUntil("01 02:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
        assertThat(cluster.attempts()).hasSize(attempts);
        assertThat(leader.job().successes()).isOne();
        assertThat(log.toString().contains("has completed despite an exception"))
                .isEqualTo(attempts == 1);
    }

    private static void rename(Instance leader, String from, String to) {
        new JdbcTemplate(leader.context().getBean(DataSource.class))
                .execute("alter table " + from + " rename to " + to);
    }

    private Instance endsARunDuringAnOutage(boolean polling) {
        Instance leader = cluster.lead("01 01:00", Nightly.class);
        if (!polling) {
            leader.context().getBean(ContextLeases.class).stop();
        }
        cluster.inEachRun(() -> rename(leader, "lease_state", "away"));
        leader.runUntil("01 02:00");
        cluster.inEachRun(() -> {});
        return leader;
    }

    @Test
    void aRecordIsWrittenOnceTheStoreIsBack() {
        Instance leader = endsARunDuringAnOutage(true);

        rename(leader, "away", "lease_state");

        await().until(() -> leader.stored().toString().contains("completed=2030-06-01T02:00:00Z"));
    }

    @Test
    void aRecordIsWrittenAtTheLatestBeforeTheRelease() {
        Instance leader = endsARunDuringAnOutage(false);
        rename(leader, "away", "lease_state");

        takeOverFrom(leader, Nightly.class);

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void anInstanceThatLeadsAgainAfterALongOutageRemembersItsRun() {
        Instance leader = endsARunDuringAnOutage(false);
        TestClock clock = leader.context().getBean(TestClock.class);
        clock.advance(Duration.ofHours(2));
        assertThat(leader.lease().isHeld()).isFalse();
        rename(leader, "away", "lease_state");

        clock.advanceUntil(leader.lease()::isHeld);
        leader.awaitLeading().runUntil("01 02:30");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
        assertThat(leader.stored().toString()).contains("completed=2030-06-01T02:00:00Z");
    }
}
