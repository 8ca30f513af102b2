package io.leasehold.spring.manual;

import static io.leasehold.spring.LeaderOnly.OnStandby.SKIP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.LeaderLease;
import io.leasehold.LeaseStatus;
import io.leasehold.TestClock;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus;
import io.leasehold.spring.support.ManualScheduler;
import io.leasehold.spring.support.MockPubSub;
import io.leasehold.spring.support.PatientStores;
import io.leasehold.spring.transaction.PatientFencingCheck;
import io.leasehold.store.LeaseStore;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.scheduling.annotation.EnableScheduling;

/** One instance of a README example. It has a clock of its own, so it is frozen unless the test moves that clock. */
@NullMarked
final class ExampleInstance {

    enum Example {
        LISTENER,
        JOB
    }

    final TestClock clock = TestClock.stopped();

    private final Example example;
    private final MockPubSub pubSub = new MockPubSub();
    private final ManualScheduler scheduler = new ManualScheduler(Instant.EPOCH);
    private final AtomicInteger messages = new AtomicInteger();
    private volatile Runnable ownCode = () -> {};
    private volatile CountDownLatch storeAnswers = new CountDownLatch(0);
    private @Nullable ApplicationContext context;

    private ExampleInstance(Example example) {
        this.example = example;
    }

    /** Passes a leader and a standby with the default durations to the test. */
    static void runPair(Example example, Path directory, BiConsumer<ExampleInstance, ExampleInstance> test) {
        ApplicationContextRunner application = example == Example.JOB
                ? Applications.configured(
                                Applications.withDatabase(Manual.readme().code("sql", "orders")),
                                Manual.readme().code("yaml", "store: jdbc"))
                        .withUserConfiguration(OrderReader.class, Scheduling.class, PatientFencingCheck.class)
                : Applications.configured(
                                Applications.with(),
                                Manual.readme()
                                        .code("yaml", "file:")
                                        .replace("/mnt/shared/orders", directory.toString()))
                        .withUserConfiguration(OrderMessages.class);
        ExampleInstance leader = new ExampleInstance(example);
        ExampleInstance standby = new ExampleInstance(example);
        leader.run(application, () -> {
            await().until(leader::isWorking);
            standby.run(application, () -> test.accept(leader, standby));
        });
    }

    private void run(ApplicationContextRunner application, Runnable test) {
        application
                .withPropertyValues("lease.ttl=30s")
                .withInitializer(clock::applyTo)
                .withBean(PatientStores.class)
                .withBean(HangingStore.class, HangingStore::new)
                .withBean(SimpleMeterRegistry.class)
                .withBean(OtherWork.class)
                .withBean(ManualScheduler.class, () -> scheduler)
                .withBean(PubSubTemplate.class, () -> pubSub.template)
                .withBean(OrderStore.class, () -> order -> ownCode.run())
                .withBean(OrderFeed.class, () -> last -> {
                    ownCode.run();
                    return List.of(new Order(last + 1, "tea"));
                })
                .run(started -> {
                    context = started;
                    started.getBeanProvider(MeterBinder.class)
                            .forEach(meters -> meters.bindTo(bean(MeterRegistry.class)));
                    try {
                        test.run();
                    } finally {
                        storeAnswers.countDown();
                    }
                });
    }

    <T> T bean(Class<T> type) {
        return Objects.requireNonNull(context).getBean(type);
    }

    LeaderLease lease() {
        return bean(LeaderLease.class);
    }

    boolean isWorking() {
        return bean(LeaderLifecycle.class).listeners().stage() == ListenersStatus.Stage.STARTED;
    }

    /** Delivers a message, or lets the scheduler call the job. Returns whether the application's code was called. */
    boolean work() {
        return work(() -> {});
    }

    /** Runs an action as part of the application's code. The container and the scheduler would hide a failed assertion. */
    boolean work(Runnable action) {
        AtomicBoolean called = new AtomicBoolean();
        List<Throwable> failures = new ArrayList<>();
        trigger(() -> {
            called.set(true);
            try {
                action.run();
            } catch (RuntimeException | AssertionError e) {
                failures.add(e);
            }
        });
        assertThat(failures).isEmpty();
        return called.get();
    }

    void failToWork() {
        trigger(() -> {
            throw new IllegalStateException("The server is unreachable");
        });
    }

    private void trigger(Runnable code) {
        ownCode = code;
        if (example == Example.JOB) {
            scheduler.clock().skip(Duration.ofSeconds(1));
            scheduler.runDue();
        } else if (!pubSub.open().isEmpty()) {
            pubSub.deliver(
                    "orders", "id-" + messages.incrementAndGet(), "{\"number\": 1, \"text\": \"tea\"}", Map.of());
        }
    }

    /** Moves the clock, and waits for the renewals and polls that were due. */
    void advance(Duration time) {
        clock.advance(time);
        await().pollDelay(Duration.ZERO).until(() -> clock.isAtRest(() -> true) || hasRenewedInAStop());
    }

    /** A stop keeps a worker busy until the running work has finished. */
    private boolean hasRenewedInAStop() {
        LeaseStatus status = lease().status();
        return status.phase() == LeaseStatus.Phase.DRAINING
                && status.sinceConfirmed().isZero();
    }

    void takeOver() {
        await().until(() -> {
            advance(Duration.ofSeconds(5));
            return lease().isHeld();
        });
        await().until(this::isWorking);
    }

    /** From now on, this instance's reads and writes of the lease don't return. */
    void hangStore() {
        storeAnswers = new CountDownLatch(1);
    }

    private final class HangingStore implements BeanPostProcessor {
        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            if (!(bean instanceof LeaseStore)) {
                return bean;
            }
            ProxyFactory proxy = new ProxyFactory(bean);
            proxy.addAdvice((MethodInterceptor) call -> {
                if (Set.of("read", "prepare", "replace")
                        .contains(call.getMethod().getName())) {
                    storeAnswers.await();
                }
                return call.proceed();
            });
            return proxy.getProxy();
        }
    }

    static class OtherWork {
        @LeaderOnly(onStandby = SKIP)
        void run(Runnable work) {
            work.run();
        }
    }

    @EnableScheduling
    static class Scheduling {}
}
