package io.leasehold.spring.internal.leaderonly;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.spring.Internals;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.Poller;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.test.LeasesInMemory;
import io.leasehold.spring.test.TestLease;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.Advisor;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.framework.autoproxy.DefaultAdvisorAutoProxyCreator;
import org.springframework.aop.support.NameMatchMethodPointcutAdvisor;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.resilience.annotation.ConcurrencyLimit;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Advice that repeats or defers a call must not carry it past the end of the term. */
@Tag("slow")
class OtherAdviceTest {
    private final AtomicInteger attempts = new AtomicInteger();
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
            .withPropertyValues(Replica.properties())
            .withUserConfiguration(LeasesInMemory.class, Resilience.class)
            .withBean(Work.class);

    @Test
    void theLeaderRetries() {
        runner.run(context -> {
            context.getBean(TestLease.class).grant();
            context.getBean(Work.class).retried(failingOnce(() -> {}));
            assertThat(attempts).hasValue(2);
        });
    }

    @Test
    void aRetryIsSkippedAfterTheTerm() {
        runner.run(context -> {
            context.getBean(TestLease.class).grant();
            context.getBean(Work.class).retried(failingOnce(() -> endTerm(context)));
            assertThat(attempts).hasValue(1);
        });
    }

    @ParameterizedTest
    @ValueSource(classes = {Listener.class, ListenerWithOtherWork.class})
    void aListenerIsNotRetriedAfterTheTerm(Class<?> type) {
        runner.withBean(type).withBean("prices", Poller.class).run(context -> {
            context.getBean(TestLease.class).grant();
            ListenerContainer container = new ListenerContainer("prices", new FakeContainer("prices"));
            Internals.adapterOf(container)
                    .gate()
                    .join(Internals.managedLeaseOf(context.getBean(LeaderLifecycle.class))
                            .group());
            container.enter();
            try {
                assertThatThrownBy(() -> context.getBean(Listener.class).receive(failingOnce(() -> endTerm(context))))
                        .isInstanceOf(NotHolderException.class);
            } finally {
                container.leave();
            }
            assertThat(attempts).hasValue(1);
        });
    }

    @Test
    void anAsyncListenerIsRefusedEvenIfItsContainerHidesItsMethod() {
        runner.withUserConfiguration(WithAsync.class)
                .withBean(AsyncListener.class)
                .withBean("prices", Poller.class)
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("AsyncListener.receive is @Async"));
    }

    @Test
    void aCallThatWaitedForTheConcurrencyLimitIsSkippedAfterTheTerm() {
        runner.run(context -> {
            context.getBean(TestLease.class).grant();
            Work work = context.getBean(Work.class);
            FutureTask<Boolean> second = new FutureTask<>(() -> work.limited(attempts::incrementAndGet), true);
            Thread thread = new Thread(second);
            work.limited(() -> {
                thread.start();
                await().until(() -> thread.getState() == Thread.State.WAITING);
                endTerm(context);
            });
            second.get();
            assertThat(attempts).hasValue(0);
        });
    }

    @Test
    void aQueuedAsynchronousCallIsSkippedAfterTheTerm() {
        List<Runnable> queue = new ArrayList<>();
        runner.withUserConfiguration(LeaderOnlyTest.Asynchronous.class)
                .withBean("taskExecutor", Executor.class, () -> queue::add)
                .run(context -> {
                    context.getBean(TestLease.class).grant();
                    context.getBean(Work.class).asynchronous(attempts::incrementAndGet);
                    endTerm(context);
                    queue.get(0).run();
                    assertThat(attempts).hasValue(0);
                });
    }

    @Test
    void anAspectCannotRepeatACallAfterTheTerm() {
        withAspect(call -> {
                    ((ProxyMethodInvocation) call).invocableClone().proceed();
                    return call.proceed();
                })
                .run(context -> {
                    context.getBean(TestLease.class).grant();
                    assertThatThrownBy(() -> context.getBean(Work.class).advised(() -> {
                                attempts.incrementAndGet();
                                endTerm(context);
                            }))
                            .isInstanceOf(NotHolderException.class);
                    assertThat(attempts).hasValue(1);
                });
    }

    @Test
    void aCallThatAnAspectDefersIsWorkOfTheLeaderOrFails() {
        List<MethodInvocation> deferred = new ArrayList<>();
        withAspect(deferred::add).run(context -> {
            context.getBean(TestLease.class).grant();
            LeaderLifecycle lifecycle = context.getBean(LeaderLifecycle.class);
            List<Integer> inFlight = new ArrayList<>();
            context.getBean(Work.class)
                    .advised(() -> inFlight.add(lifecycle.listeners().inFlight()));
            context.getBean(Work.class).advised(attempts::incrementAndGet);

            deferred.get(0).proceed();
            assertThat(inFlight).containsExactly(1);
            endTerm(context);
            assertThatThrownBy(deferred.get(1)::proceed).isInstanceOf(NotHolderException.class);
            assertThat(attempts).hasValue(0);
        });
    }

    @Test
    void theTransactionOfEachAttemptEndsWithinTheWorkOfTheLeader() {
        runner.withConfiguration(AutoConfigurations.of(
                        DataSourceAutoConfiguration.class,
                        DataSourceTransactionManagerAutoConfiguration.class,
                        TransactionAutoConfiguration.class))
                .run(context -> {
                    context.getBean(TestLease.class).grant();
                    List<Integer> inFlight = new ArrayList<>();
                    context.getBean(Work.class).retried(() -> {
                        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                            @Override
                            public void afterCompletion(int status) {
                                inFlight.add(context.getBean(LeaderLifecycle.class)
                                        .listeners()
                                        .inFlight());
                            }
                        });
                        failingOnce(() -> {}).run();
                    });
                    assertThat(inFlight).containsExactly(1, 1);
                });
    }

    private ApplicationContextRunner withAspect(MethodInterceptor aspect) {
        NameMatchMethodPointcutAdvisor advisor = new NameMatchMethodPointcutAdvisor(aspect);
        advisor.setMappedName("advised");
        DefaultAdvisorAutoProxyCreator proxies = new DefaultAdvisorAutoProxyCreator();
        proxies.setOrder(Ordered.HIGHEST_PRECEDENCE);
        return runner.withBean(Advisor.class, () -> advisor)
                .withBean(DefaultAdvisorAutoProxyCreator.class, () -> proxies);
    }

    private Runnable failingOnce(Runnable beforeFailure) {
        return () -> {
            if (attempts.incrementAndGet() == 1) {
                beforeFailure.run();
                throw new IllegalStateException("first attempt");
            }
        };
    }

    private static void endTerm(ApplicationContext context) {
        context.getBean(TestLease.class).fence();
        await().until(() -> !context.getBean(LeaderLease.class).isHeld());
    }

    static class Work {
        @LeaderOnly(onStandby = SKIP)
        @Retryable(delay = 0)
        @Transactional
        public void retried(Runnable body) {
            body.run();
        }

        @LeaderOnly(onStandby = SKIP)
        @ConcurrencyLimit(1)
        public void limited(Runnable body) {
            body.run();
        }

        @LeaderOnly(onStandby = SKIP)
        @Async
        public void asynchronous(Runnable body) {
            body.run();
        }

        @LeaderOnly(onStandby = SKIP)
        public void advised(Runnable body) {
            body.run();
        }
    }

    static class Listener {
        @LeaderOnly
        @Retryable(delay = 0)
        @JmsListener(id = "prices", destination = "prices")
        public void receive(Runnable body) {
            body.run();
        }
    }

    static class ListenerWithOtherWork extends Listener {
        @LeaderOnly(onStandby = SKIP)
        public void run() {}
    }

    @EnableAsync
    static class WithAsync {}

    static class AsyncListener {
        @LeaderOnly
        @Async
        @JmsListener(id = "prices", destination = "prices")
        public void receive(String price) {}
    }

    @Configuration(proxyBeanMethods = false)
    @EnableResilientMethods
    static class Resilience {}
}
