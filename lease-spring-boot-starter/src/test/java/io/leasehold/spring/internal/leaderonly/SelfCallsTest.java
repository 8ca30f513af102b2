package io.leasehold.spring.internal.leaderonly;

import static io.leasehold.spring.support.SetupOutcome.problemsOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.mockito.Mockito.mock;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.LeaderOnly.OnStandby;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.LeadershipAcquired;
import io.leasehold.spring.LeadershipLost;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import jakarta.annotation.PostConstruct;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TimerTask;
import java.util.concurrent.Callable;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.NullSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationListener;
import org.springframework.context.PayloadApplicationEvent;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.EventListener;
import org.springframework.core.io.ClassPathResource;
import org.springframework.integration.annotation.ServiceActivator;
import org.springframework.integration.handler.AbstractMessageHandler;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.messaging.Message;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.scheduling.support.CronTrigger;
import org.springframework.util.ClassUtils;

/** Only the leader's work may call a {@code @LeaderOnly} method behind the proxy. */
@NullMarked
class SelfCallsTest {
    private static final String DAILY = "0 0 0 * * *";

    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
            .withPropertyValues(Replica.properties())
            .withBean(Scheduling.class)
            .withBean(LeaseStore.class, MemoryStores::lease);

    @ParameterizedTest
    @ValueSource(
            classes = {
                Direct.class,
                FromBaseClass.class,
                ThroughSuper.class,
                InLambda.class,
                ByReference.class,
                ThroughStaticMethod.class,
                WithComputedArguments.class,
                ChecksTheLease.class,
                CalledMethodChecksTheLease.class,
                ThroughGuard.class,
                SchedulesExports.class,
                InAnonymousClass.class,
                PublicHelper.class,
                ScheduledHelper.class,
                FromDefaultMethod.class,
                PrivateCallback.class,
                AfterTheTerm.class,
                AlsoScheduled.class
            })
    void aCallOnTheOwnObjectIsRefused(Class<?> bean) {
        assertThat(problemsOf(runner.withBean(bean).withBean(Guard.class)))
                .singleElement()
                .asString()
                .contains(
                        bean.getName() + " calls its own", "from tick,", "Move the @LeaderOnly method to another bean");
    }

    @ParameterizedTest
    @ValueSource(
            classes = {
                SelfInjected.class,
                FromProvider.class,
                Guarded.class,
                GuardedClass.class,
                SwitchedOff.class,
                Helpers.class,
                Bridged.class,
                CallsSuper.class,
                AnonymousClassWithProxy.class,
                InheritsSpringsDefaults.class,
                OnAcquisition.class,
                OnPayload.class,
                Listener.class,
                ListenerClass.class,
                SiblingHandler.class,
                Feed.class,
                FeedConfiguration.class
            })
    void aCallThatNoStandbyRunsIsAccepted(Class<?> bean) {
        assertThat(selfCallsOf(runner.withBean(bean))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "TriggerTask, configureTasks",
        "InConstructor, its constructor",
        "Overload, store",
        "Hook, handleMessage",
        "UnannotatedListener, receive"
    })
    void theMessageNamesTheCaller(String bean, String caller) throws ClassNotFoundException {
        assertThat(selfCallsOf(runner.withBean(Class.forName(getClass().getName() + "$" + bean))))
                .singleElement()
                .asString()
                .contains(caller + ",");
    }

    @Test
    void aFinalMethodRunsOnTheProxySoItsCallIsIntercepted() {
        runner.withBean(FinalTemplate.class)
                .withPropertyValues("lease.candidate=false")
                .run(context -> assertThatNoException().isThrownBy(context.getBean(FinalTemplate.class)::execute));
    }

    @Test
    void aJobStaysInItsBeanBecauseItsRecordHasThatName() {
        assertThat(problemsOf(runner.withBean(ManualTrigger.class)))
                .singleElement()
                .asString()
                .contains("ManualTrigger.tick from runNow,", "Move the calling code to another bean");
    }

    @ParameterizedTest
    @CsvSource({"orders, 0", "*, 0", "invoices, 1"})
    void aListenerIsTheLeadersWorkIfItIsNamed(String named, int problems) {
        assertThat(selfCallsOf(
                        runner.withBean(UnannotatedListener.class).withPropertyValues("lease.listeners=" + named)))
                .hasSize(problems);
    }

    @Test
    void theStartOfALifecycleBeanIsTheLeadersWorkIfItIsNamed() {
        ApplicationContextRunner client = runner.withBean("client", Client.class);

        assertThat(selfCallsOf(client.withPropertyValues("lease.listeners=client")))
                .isEmpty();
        assertThat(selfCallsOf(client)).hasSize(1);
    }

    @Test
    void aFlowsHandlerMayBeTheLeadersWorkIfAnySourceIsNamed() {
        ApplicationContextRunner flow = runner.withBean(FlowHandler.class);

        assertThat(selfCallsOf(flow.withPropertyValues("lease.listeners=poller")))
                .isEmpty();
        assertThat(selfCallsOf(flow)).hasSize(1);
    }

    @Test
    void theWorkOfAnotherLeaseIsRefused() {
        assertThat(selfCallsOf(runner.withBean(TwoLeases.class)))
                .singleElement()
                .asString()
                .contains("TwoLeases.bill from ship,");
        assertThat(selfCallsOf(runner.withBean(OverridesTheLease.class))).isEmpty();
    }

    @ParameterizedTest
    @NullSource
    @ValueSource(strings = "no class file")
    void aClassThatCannotBeReadIsAccepted(@Nullable String content) throws IOException {
        byte[] code = new ClassPathResource(ClassUtils.getClassFileName(Unreadable.class), getClass())
                .getContentAsByteArray();
        var loader = new ClassLoader(getClass().getClassLoader()) {
            final Class<?> bean = defineClass(Unreadable.class.getName(), code, 0, code.length);

            @Override
            public @Nullable InputStream getResourceAsStream(String name) {
                return content == null ? null : new ByteArrayInputStream(content.getBytes(StandardCharsets.UTF_8));
            }
        };
        SetupProblems problems = new SetupProblems();

        SelfCalls.check(loader.bean, new DefaultListableBeanFactory(), problems);
        assertThat(problems.all()).isEmpty();

        SelfCalls.check(Unreadable.class, new DefaultListableBeanFactory(), problems);
        assertThat(problems.all()).hasSize(1);
    }

    @Test
    void aSingleInstanceMayCallItself() {
        assertThat(problemsOf(runner.withBean(Direct.class).withPropertyValues("lease.store=none")))
                .isEmpty();
    }

    /** Omits the other problems, such as that no broker's container exists for a listener. */
    private static List<String> selfCallsOf(ApplicationContextRunner application) {
        return problemsOf(application).stream()
                .filter(problem -> problem.contains("bypasses the bean's proxy"))
                .toList();
    }

    @EnableScheduling
    static class Scheduling {}

    static class Work {
        @LeaderOnly(onStandby = OnStandby.SKIP)
        public void work() {}

        @LeaderOnly(onStandby = OnStandby.SKIP)
        public void store(Object item) {}

        @LeaderOnly(onStandby = OnStandby.SKIP)
        public void compute(long number, double share, Object item) {}
    }

    static class Direct extends Work {
        @Scheduled(cron = DAILY)
        void tick() {
            work();
        }
    }

    abstract static class Template<T> {
        @Scheduled(cron = DAILY)
        void tick() {
            step();
        }

        private void step() {
            process(next());
        }

        abstract T next();

        abstract void process(T item);
    }

    static class FromBaseClass extends Template<String> {
        @Override
        String next() {
            return "item";
        }

        @Override
        @LeaderOnly(onStandby = OnStandby.SKIP)
        void process(String item) {}
    }

    static class ThroughSuper extends Direct {
        @Override
        @Scheduled(cron = "0 0 1 * * *")
        void tick() {
            super.tick();
        }
    }

    static class InLambda extends Work {
        @Scheduled(cron = DAILY)
        void tick() {
            List.of(" a").forEach(item -> store(item.trim()));
        }
    }

    static class ByReference extends Work {
        @Scheduled(cron = DAILY)
        void tick() {
            List.of("a").forEach(this::store);
        }
    }

    static class ThroughStaticMethod extends Work {
        @Scheduled(cron = DAILY)
        void tick() {
            run(this);
        }

        private static void run(Work own) {
            own.work();
        }
    }

    static class WithComputedArguments extends Work {
        private final long[] sums = {1, 2};
        private int runs;

        @Scheduled(cron = DAILY)
        void tick() {
            try {
                compute(
                        (sums[runs & 1] += 3L * runs) << 2,
                        sums[0] > 7 ? -0.5 : runs++ / 3.0,
                        switch (runs) {
                            case 1 -> new String[] {"run " + runs};
                            case 2 -> new int[2][runs];
                            default -> new ArrayList<String>(300);
                        });
            } catch (IllegalStateException e) {
                runs = 0;
            }
        }
    }

    static class SelfInjected extends Work {
        private final SelfInjected self;

        SelfInjected(@Lazy SelfInjected self) {
            this.self = self;
        }

        @Scheduled(cron = DAILY)
        void tick() {
            self.work();
            self.store(this);
            self.compute(hashCode(), hashCode() > 0 ? 1 : 2, this);
            List.of("a").forEach(self::store);
            List.of("a").forEach(item -> self.store(item + this));
            self.indirect();
        }

        @LeaderOnly(onStandby = OnStandby.SKIP)
        public void indirect() {
            work();
        }
    }

    static class FromProvider extends Work {
        private final ObjectProvider<FromProvider> self;

        FromProvider(ObjectProvider<FromProvider> self) {
            this.self = self;
        }

        @Scheduled(cron = DAILY)
        void tick() {
            proxy().work();
            (self.getIfAvailable() != null ? proxy() : this).work();
        }

        private FromProvider proxy() {
            return self.getObject();
        }
    }

    static class Guarded extends Work {
        @LeaderOnly
        @Scheduled(cron = DAILY)
        void tick() {
            work();
        }
    }

    @LeaderOnly
    static class GuardedClass extends Direct {}

    static class ChecksTheLease extends Work {
        private final LeaderLease lease;

        ChecksTheLease(LeaderLease lease) {
            this.lease = lease;
        }

        @Scheduled(cron = DAILY)
        void tick() {
            if (lease.isHeld()) {
                work();
            }
        }
    }

    static class CalledMethodChecksTheLease extends Direct {
        private final LeaderLease lease;

        CalledMethodChecksTheLease(LeaderLease lease) {
            this.lease = lease;
        }

        @Override
        @LeaderOnly(onStandby = OnStandby.SKIP)
        public void work() {
            store(lease.requireEpoch());
        }
    }

    static class Guard {
        @LeaderOnly(onStandby = OnStandby.SKIP)
        void run(Runnable task) {
            task.run();
        }
    }

    static class ThroughGuard extends Work {
        private final Guard guard;

        ThroughGuard(Guard guard) {
            this.guard = guard;
        }

        @Scheduled(cron = DAILY)
        void tick() {
            guard.run(this::work);
        }
    }

    static class SwitchedOff extends Work {
        @Scheduled(cron = "${cron:-}")
        void tick() {
            work();
        }
    }

    static class SchedulesExports extends Work {
        private final TaskScheduler scheduler = new SimpleAsyncTaskScheduler();

        @Scheduled(cron = DAILY)
        void tick() {
            for (String tenant : List.of("a", "b")) {
                var unused = scheduler.schedule(() -> store(tenant), Instant.EPOCH);
            }
        }
    }

    @Configuration
    static class TriggerTask implements SchedulingConfigurer {
        @Override
        public void configureTasks(ScheduledTaskRegistrar tasks) {
            tasks.addTriggerTask(this::run, new CronTrigger(DAILY));
        }

        @LeaderOnly(onStandby = OnStandby.SKIP)
        void run() {}
    }

    static class InAnonymousClass extends Work {
        TimerTask tick() {
            return new TimerTask() {
                @Override
                public void run() {
                    List.of(" a").forEach(item -> store(item.trim()));
                }
            };
        }
    }

    static class AnonymousClassWithProxy extends SelfInjected implements Runnable {
        private final Runnable proxy;

        AnonymousClassWithProxy(@Lazy AnonymousClassWithProxy self) {
            super(self);
            this.proxy = self;
        }

        TimerTask task() {
            return new TimerTask() {
                @Override
                public void run() {
                    proxy.run();
                }

                @Override
                public boolean cancel() {
                    run();
                    return super.cancel();
                }
            };
        }

        @Override
        @LeaderOnly(onStandby = OnStandby.SKIP)
        public void run() {}
    }

    static class PublicHelper extends Work {
        @LeaderOnly(onStandby = OnStandby.SKIP)
        void job() {
            tick();
        }

        public void tick() {
            work();
        }
    }

    static class ScheduledHelper extends Direct {
        @LeaderOnly(onStandby = OnStandby.SKIP)
        void job() {
            tick();
        }
    }

    static class Helpers extends Work {
        @LeaderOnly(onStandby = OnStandby.SKIP)
        void job() {
            List.of("a").forEach(_ -> first());
        }

        @Described
        private void first() {
            second();
        }

        void second() {
            third();
        }

        protected void third() {
            work();
        }
    }

    interface Ticking {
        void work();

        default void tick() {
            work();
        }
    }

    static class FromDefaultMethod extends Work implements Ticking {}

    static class PrivateCallback extends Work {
        @PostConstruct
        @SuppressWarnings("UnusedMethod")
        private void tick() {
            work();
        }
    }

    static class InConstructor extends Work {
        final Runnable task = this::work;
    }

    static class Overload extends Work {
        public void store() {
            store("default");
        }
    }

    static class ManualTrigger extends Guarded {
        public void runNow() {
            tick();
        }
    }

    static class Bridged implements Callable<Optional<String>> {
        @Override
        @LeaderOnly
        public Optional<String> call() {
            return Optional.empty();
        }
    }

    static class CallsSuper extends Work {
        @Override
        public void work() {
            super.work();
        }
    }

    static class Hook extends AbstractMessageHandler {
        @Override
        @LeaderOnly(onStandby = OnStandby.SKIP)
        protected void handleMessageInternal(Message<?> message) {}
    }

    static class FinalTemplate {
        public final void execute() {
            hook();
        }

        @LeaderOnly(onStandby = OnStandby.SKIP)
        void hook() {
            throw new IllegalStateException("A standby has run the hook");
        }
    }

    static class OnAcquisition extends Work {
        @EventListener
        void prepare(LeadershipAcquired event) {
            work();
        }

        @EventListener(LeadershipAcquired.class)
        void warmUp() {
            work();
        }
    }

    /** Like an annotation for nullness. */
    @Retention(RetentionPolicy.RUNTIME)
    @interface Described {}

    static class OnPayload extends Work implements ApplicationListener<PayloadApplicationEvent<LeadershipAcquired>> {
        @Override
        public void onApplicationEvent(PayloadApplicationEvent<LeadershipAcquired> event) {
            work();
        }
    }

    static class Client extends Work implements SmartLifecycle {
        @Override
        public void start() {
            work();
        }

        @Override
        public void stop() {}

        @Override
        public boolean isRunning() {
            return false;
        }
    }

    static class AfterTheTerm extends Work {
        @EventListener({LeadershipAcquired.class, LeadershipLost.class})
        void tick() {
            work();
        }
    }

    static class AlsoScheduled extends Work {
        @EventListener(LeadershipAcquired.class)
        @Scheduled(cron = DAILY)
        void tick() {
            work();
        }
    }

    static class InheritsSpringsDefaults implements SmartLifecycle {
        @Override
        public void start() {}

        @Override
        @LeaderOnly(onStandby = OnStandby.SKIP)
        public void stop() {}

        @Override
        public boolean isRunning() {
            return false;
        }
    }

    static class Listener extends Work {
        @LeaderOnly
        @JmsListener(id = "orders", destination = "orders")
        public void receive(String order) {
            store(order);
        }

        @LeaderOnly
        @JmsListener(id = "invoices", destination = "invoices")
        public void print(String invoice) {}

        public void reprint() {
            print("invoice");
        }
    }

    static class UnannotatedListener extends Work {
        @JmsListener(id = "orders", destination = "orders")
        public void receive(String order) {
            store(order);
        }
    }

    @LeaderOnly
    @KafkaListener(id = "orders", topics = "orders")
    static class ListenerClass extends Work {
        @KafkaHandler
        public void receive(String order) {
            store(order);
        }
    }

    @KafkaListener(id = "orders", topics = "orders")
    static class SiblingHandler {
        @LeaderOnly
        @KafkaHandler
        public void receive(String order) {}

        @KafkaHandler
        public void receive(Long number) {
            receive(number.toString());
        }
    }

    static class FlowHandler extends Work {
        @ServiceActivator(inputChannel = "orders")
        public void receive(String order) {
            store(order);
        }
    }

    static class Feed extends Work implements LeaderStream {
        @Override
        public void read(Reading reading) {
            reading.handle(this::work);
        }
    }

    static class FeedConfiguration extends Work {
        @Bean
        LeaderStream feed() {
            return reading -> reading.handle(this::work);
        }

        @Bean
        @SuppressWarnings("serial")
        PubSubListenerContainer orders() {
            return new PubSubListenerContainer(mock(PubSubTemplate.class), "orders", String.class, this::store);
        }
    }

    static class Billing {
        @LeaderOnly(value = "billing", onStandby = OnStandby.SKIP)
        void bill() {}
    }

    static class TwoLeases extends Billing {
        @LeaderOnly(value = "shipping", onStandby = OnStandby.SKIP)
        void ship() {
            bill();
        }
    }

    static class OverridesTheLease extends Billing {
        @Override
        @LeaderOnly(value = "shipping", onStandby = OnStandby.SKIP)
        void bill() {
            super.bill();
        }
    }

    static class Unreadable {
        @LeaderOnly(onStandby = OnStandby.SKIP)
        void work() {}

        void tick() {
            work();
        }
    }
}
