package io.leasehold.spring.internal.job;

import static io.leasehold.spring.internal.job.JobCluster.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster.Instance;
import io.leasehold.spring.internal.job.JobCluster.WithWork;
import io.leasehold.spring.internal.job.JobCluster.Work;
import io.leasehold.spring.internal.job.NightlyJobs.CaughtUpCron;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.aop.support.annotation.AnnotationMatchingPointcut;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.CannotCreateTransactionException;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionSystemException;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.DefaultTransactionStatus;

/** An aspect swallows the exceptions of scheduled methods. */
@NullMarked
@Tag("slow")
class SwallowedFailureTest {
    @AutoClose
    private final JobCluster cluster = new JobCluster();

    /** The aspect is outside the transaction, unless its order is positive. */
    @Configuration(proxyBeanMethods = false)
    @EnableTransactionManagement(proxyTargetClass = true, order = 0)
    static class Swallowing {
        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor swallow(Environment environment) {
            DefaultPointcutAdvisor advisor = new DefaultPointcutAdvisor(
                    AnnotationMatchingPointcut.forMethodAnnotation(Scheduled.class), (MethodInterceptor) call -> {
                        try {
                            return call.proceed();
                        } catch (RuntimeException logged) {
                            return null;
                        }
                    });
            advisor.setOrder(environment.getProperty("order", int.class, -1));
            return advisor;
        }
    }

    static class Service {
        @Transactional
        public void store(Work work) throws Exception {
            work.run();
        }
    }

    static class WithService extends WithWork {
        private final Service service;

        WithService(Service service) {
            this.service = service;
        }

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "0 0 2 * * *")
        public void run() throws Exception {
            service.store(work);
        }
    }

    /** An aspect inside the one that swallows. */
    @Configuration(proxyBeanMethods = false)
    static class Retrying {
        @Bean
        @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
        static Advisor retry() {
            return new DefaultPointcutAdvisor(
                    AnnotationMatchingPointcut.forMethodAnnotation(Scheduled.class), (MethodInterceptor) call -> {
                        try {
                            return ((ProxyMethodInvocation) call)
                                    .invocableClone()
                                    .proceed();
                        } catch (IllegalStateException first) {
                            return call.proceed();
                        }
                    });
        }
    }

    private Instance failOnce(Class<?> job, Class<?>... more) {
        cluster.inEachRun(() -> {
            cluster.inEachRun(() -> {});
            throw new IllegalStateException();
        });
        return cluster.lead(
                        "01 01:00",
                        Stream.concat(Stream.of(job, Service.class, Swallowing.class), Stream.of(more))
                                .toArray(Class<?>[]::new))
                .runUntil("01 02:00");
    }

    @ParameterizedTest
    @ValueSource(classes = {WithService.class, CaughtUpCron.class})
    void aRunThatRolledBackIsRepeated(Class<?> job) {
        Instance leader = failOnce(job);
        assertThat(leader.scheduler().failures()).isEmpty();
        assertThat(leader.job().lastRunFailed()).isTrue();

        leader.rest().resume().runUntil("01 03:00");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @SuppressWarnings("serial")
    static class NoConnectionAtFirst extends JdbcTransactionManager {
        private final AtomicBoolean refuses = new AtomicBoolean();

        NoConnectionAtFirst(DataSource database) {
            super(database);
        }

        @Override
        protected void doBegin(Object transaction, TransactionDefinition definition) {
            if (refuses.getAndSet(false)) {
                throw new CannotCreateTransactionException("The pool has no connection");
            }
            super.doBegin(transaction, definition);
        }
    }

    @Test
    void aRunWhoseTransactionCouldNotBeginIsRetried() {
        Instance leader = cluster.lead("01 01:00", CaughtUpCron.class, Swallowing.class, NoConnectionAtFirst.class);
        leader.context().getBean(NoConnectionAtFirst.class).refuses.set(true);

        leader.runUntil("01 02:01");

        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
        assertThat(leader.job().failures()).isOne();
    }

    /** Like a broker's manager, it doesn't synchronize, so the job's record isn't part of its transactions. */
    @SuppressWarnings("serial")
    static class LosesACommit extends JdbcTransactionManager {
        private final AtomicBoolean loses = new AtomicBoolean();

        LosesACommit(DataSource database) {
            super(database);
            setTransactionSynchronization(SYNCHRONIZATION_NEVER);
        }

        @Override
        protected void doCommit(DefaultTransactionStatus status) {
            if (loses.getAndSet(false)) {
                doRollback(status);
                throw new TransactionSystemException("The connection is lost");
            }
            super.doCommit(status);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aTransactionWithoutTheRecordDecidesToo(boolean commitFails) {
        Instance leader = cluster.lead("01 01:00", CaughtUpCron.class, Swallowing.class, LosesACommit.class);
        leader.context().getBean(LosesACommit.class).loses.set(commitFails);

        leader.runUntil("01 02:01").rest().resume().runUntil("01 03:00");

        assertThat(cluster.attempts()).hasSize(commitFails ? 2 : 1);
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void aRunWhoseTransactionCommittedIsNotRepeated() {
        cluster.set("order=1");

        failOnce(CaughtUpCron.class).rest().resume().runUntil("01 03:00");

        assertThat(cluster.attempts()).containsExactly(at("01 02:00"));
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }

    @Test
    void aRunWhoseRetrySucceededIsNotRepeated() {
        failOnce(WithService.class, Retrying.class).rest().resume().runUntil("01 03:00");

        assertThat(cluster.attempts()).hasSize(2);
        assertThat(cluster.runs()).containsExactly(at("01 02:00"));
    }
}
