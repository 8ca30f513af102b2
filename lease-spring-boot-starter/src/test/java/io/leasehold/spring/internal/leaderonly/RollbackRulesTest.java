package io.leasehold.spring.internal.leaderonly;

import static io.leasehold.spring.support.SetupOutcome.problemsOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.internal.job.JobCluster;
import io.leasehold.spring.support.StarterAutoConfigurations;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Lazy;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.RollbackOn;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.DelegatingTransactionAttribute;
import org.springframework.transaction.interceptor.TransactionAttribute;
import org.springframework.transaction.interceptor.TransactionInterceptor;

/** After a checked exception, Spring commits half a run, and a job with {@code catchUp} never repeats it. */
@NullMarked
@Tag("slow")
class RollbackRulesTest {
    private static final String NIGHTLY = "0 0 2 * * *";

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withConfiguration(AutoConfigurations.of(
                    DataSourceAutoConfiguration.class, DataSourceTransactionManagerAutoConfiguration.class))
            .withPropertyValues(
                    "lease.name=orders", "lease.ttl=1h", "lease.store=jdbc", "lease.jdbc.initialize-schema=always");

    private List<String> problemsWith(Class<?>... beans) {
        return problemsOf(runner.withUserConfiguration(beans));
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                Plain.class,
                OnClass.class,
                OnInterface.class,
                CatchUpOnClass.class,
                OneTime.class,
                NewTransaction.class,
                OnlySubclassCovered.class,
                OneOfTwoCovered.class
            })
    void aCheckedExceptionWithoutARuleIsRefused(Class<?> job) {
        assertThat(problemsWith(Transactions.class, job))
                .singleElement()
                .asString()
                .contains(
                        job.getName() + ".run", " rollbackFor = IOException.class", "noRollbackFor = IOException.class")
                .doesNotContain("TimeoutException");
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                RollsBack.class,
                BothCovered.class,
                ByName.class,
                JakartaCovered.class,
                AbstractCovered.class,
                Unchecked.class,
                ReadOnly.class,
                Supports.class,
                NotSupported.class,
                NoTransaction.class,
                NoCatchUp.class,
                SwitchedOff.class
            })
    void aJobThatCannotCommitHalfARunByAccidentStarts(Class<?> job) {
        assertThat(problemsWith(Transactions.class, job)).isEmpty();
    }

    @Test
    void theRemedyFitsTheAnnotationAndTheException() {
        assertThat(problemsWith(Transactions.class, Jakarta.class, Abstract.class, AnyException.class))
                .satisfiesExactly(
                        problem -> assertThat(problem).contains(" rollbackOn = IO", "dontRollbackOn = IO"),
                        problem -> assertThat(problem).contains("noRollbackFor = QuotaException.class"),
                        problem -> assertThat(problem)
                                .contains("noRollbackFor = Exception.class, rollbackFor = RuntimeException.class"));
    }

    @Test
    void springsGlobalRuleCoversAllJobs() {
        assertThat(problemsWith(RollingBack.class, Plain.class, Jakarta.class, Abstract.class, AnyException.class))
                .isEmpty();
    }

    @Test
    void theSourceThatTheInterceptorUsesDecides() {
        assertThat(problemsWithSource(failure -> true, Plain.class)).isEmpty();
        assertThat(problemsWithSource(failure -> false, Plain.class)).hasSize(1);
        assertThat(problemsWithSource(failure -> false, BothCovered.class)).isEmpty();
    }

    @Test
    void aSourceThatNoInterceptorUsesCoversNothing() {
        assertThat(problemsOf(runner.withUserConfiguration(Transactions.class, Plain.class)
                        .withBean("unused", OwnSource.class, () -> new OwnSource(failure -> true))))
                .hasSize(1);
    }

    @Test
    void withoutTransactionManagementNoRuleIsMissing() {
        assertThat(problemsWith(Plain.class)).noneMatch(problem -> problem.contains("rollback rule"));
    }

    @Test
    void aLazyJobIsRefusedWhenItIsCreated() {
        runner.withUserConfiguration(Transactions.class, LazyJob.class)
                .run(context -> assertThatThrownBy(() -> context.getBean(LazyJob.class))
                        .hasStackTraceContaining("no rollback rule covers"));
    }

    @Test
    void withRollbackForTheNextTermRepeatsTheRun() {
        assertThat(rowsAfter(new IOException("halfway"), Repeated.class)).containsExactly(0, 1);
    }

    @Test
    void withNoRollbackForOnlyACheckedExceptionCompletesTheRun() {
        assertThat(rowsAfter(new IOException("quota"), Kept.class)).containsExactly(1, 1);
        assertThat(rowsAfter(new IllegalStateException("bug"), Kept.class)).containsExactly(0, 1);
    }

    /** The rows after a failed run, and after the start of the next term. */
    private static List<Integer> rowsAfter(Exception failure, Class<?> job) {
        try (JobCluster cluster = new JobCluster()) {
            cluster.inEachRun(() -> {
                throw failure;
            });
            cluster.lead("01 01:00", job).runUntil("01 02:10").stop();
            int afterFailure = cluster.runs().size();
            cluster.inEachRun(() -> {});
            cluster.lead("01 02:20", job).runUntil("01 02:30");
            return List.of(afterFailure, cluster.runs().size());
        }
    }

    private List<String> problemsWithSource(Predicate<Throwable> rollsBack, Class<?> job) {
        BeanPostProcessor replacing = new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object bean, String name) {
                if (bean instanceof TransactionInterceptor interceptor) {
                    interceptor.setTransactionAttributeSource(new OwnSource(rollsBack));
                }
                return bean;
            }
        };
        return problemsOf(runner.withUserConfiguration(Transactions.class, job)
                .withInitializer(context -> context.getBeanFactory().addBeanPostProcessor(replacing)));
    }

    @SuppressWarnings("serial")
    static class OwnSource extends AnnotationTransactionAttributeSource {
        private final Predicate<Throwable> rollsBack;

        OwnSource(Predicate<Throwable> rollsBack) {
            this.rollsBack = rollsBack;
        }

        @Override
        public @Nullable TransactionAttribute getTransactionAttribute(Method method, @Nullable Class<?> type) {
            TransactionAttribute declared = super.getTransactionAttribute(method, type);
            return declared == null
                    ? null
                    : new DelegatingTransactionAttribute(declared) {
                        @Override
                        public boolean rollbackOn(Throwable failure) {
                            return rollsBack.test(failure) || super.rollbackOn(failure);
                        }
                    };
        }
    }

    @EnableTransactionManagement(proxyTargetClass = true)
    static class Transactions {}

    @EnableTransactionManagement(rollbackOn = RollbackOn.ALL_EXCEPTIONS)
    static class RollingBack {}

    abstract static class QuotaException extends Exception {
        private static final long serialVersionUID = 1L;
    }

    interface Import {
        @Transactional
        void run() throws IOException;
    }

    @Lazy
    static class LazyJob extends Plain {}

    static class Plain {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @Transactional
        public void run() throws IOException {}
    }

    @Transactional
    static class OnClass {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        public void run() throws IOException {}
    }

    static class OnInterface implements Import {
        @Override
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        public void run() throws IOException {}
    }

    @LeaderOnly(catchUp = "6h")
    static class CatchUpOnClass {
        @Scheduled(cron = NIGHTLY)
        @Transactional
        public void run() throws IOException {}
    }

    static class OneTime {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(initialDelay = 0)
        @Transactional
        public void run() throws IOException {}
    }

    static class NewTransaction {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void run() throws IOException {}
    }

    static class OnlySubclassCovered {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @Transactional(rollbackFor = FileNotFoundException.class)
        public void run() throws IOException {}
    }

    static class OneOfTwoCovered {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @Transactional(noRollbackFor = TimeoutException.class)
        public void run() throws TimeoutException, IOException {}
    }

    static class RollsBack {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @Transactional(rollbackFor = Exception.class)
        public void run() throws Throwable {}
    }

    static class BothCovered {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @Transactional(rollbackFor = IOException.class, noRollbackFor = TimeoutException.class)
        public void run() throws TimeoutException, IOException {}
    }

    static class ByName {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @Transactional(noRollbackForClassName = "IOException")
        public void run() throws FileNotFoundException {}
    }

    static class JakartaCovered {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @jakarta.transaction.Transactional(dontRollbackOn = IOException.class)
        public void run() throws IOException {}
    }

    static class AbstractCovered {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @Transactional(noRollbackFor = QuotaException.class)
        public void run() throws QuotaException {}
    }

    static class Unchecked {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @Transactional
        public void run() throws IllegalStateException {}
    }

    static class ReadOnly {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @Transactional(readOnly = true)
        public void run() throws IOException {}
    }

    static class Supports {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @Transactional(propagation = Propagation.SUPPORTS)
        public void run() throws IOException {}
    }

    @Transactional
    static class NotSupported {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        public void run() throws IOException {}
    }

    static class NoTransaction {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        public void run() throws IOException {}
    }

    static class NoCatchUp {
        @LeaderOnly
        @Scheduled(cron = NIGHTLY)
        @Transactional
        public void run() throws IOException {}
    }

    static class SwitchedOff {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = "${cron:-}")
        @Transactional
        public void run() throws IOException {}
    }

    static class Jakarta {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @jakarta.transaction.Transactional
        public void run() throws IOException {}
    }

    static class Abstract {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @Transactional
        public void run() throws QuotaException {}
    }

    static class AnyException {
        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @Transactional(rollbackFor = IOException.class)
        public void run() throws Exception {}
    }

    static class Repeated {
        private final JobCluster.Work work;

        Repeated(JobCluster.Work work) {
            this.work = work;
        }

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @Transactional(rollbackFor = Exception.class)
        public void run() throws Exception {
            work.run();
        }
    }

    static class Kept {
        private final JobCluster.Work work;

        Kept(JobCluster.Work work) {
            this.work = work;
        }

        @LeaderOnly(catchUp = "6h")
        @Scheduled(cron = NIGHTLY)
        @Transactional(noRollbackFor = Exception.class, rollbackFor = RuntimeException.class)
        public void run() throws Exception {
            work.run();
        }
    }
}
