package io.leasehold.spring.internal.leaderonly;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.spring.internal.listener.HandlerSources;
import io.leasehold.spring.support.FakeContainer;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseConfigurationException;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.rabbit.annotation.RabbitHandler;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.scheduling.annotation.Scheduled;

/** A message is never acknowledged because a {@link LeaderOnly} call was skipped. */
@ExtendWith(OutputCaptureExtension.class)
class SkippedCallsTest {
    private final LeaseStore store = MemoryStores.lease();
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);
    private final FakeContainer source = new FakeContainer("source");
    private final ListenerContainer container = new ListenerContainer("source", source);
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
            .withPropertyValues(Replica.properties())
            .withBean(LeaseStore.class, () -> store)
            .withBean(ListenerSource.class, () -> () -> Stream.of(container));

    @AfterEach
    void release() {
        other.close();
    }

    private void runSourceOnEveryInstance() {
        source.start();
    }

    private ApplicationContextRunner standby() {
        other.start();
        await().until(other::isHeld);
        return runner;
    }

    @Test
    void aCallWithinAMessageOfAnExpiredTermThrows() {
        TestClock clock = TestClock.running();
        runner.withInitializer(clock::applyTo)
                .withPropertyValues("lease.listeners=source")
                .withBean(Service.class)
                .run(context -> {
                    Service service = context.getBean(Service.class);
                    await().until(source::isRunning);
                    container.enter();
                    try {
                        assertThat(service.call(() -> {})).isPresent();
                        clock.advance(Duration.ofHours(2));

                        assertThatThrownBy(() -> service.call(() -> {}))
                                .isInstanceOf(NotHolderException.class)
                                .hasMessageContaining("Service.call");
                    } finally {
                        container.leave();
                    }
                    assertThat(context.getBean(LeaderLifecycle.class)
                                    .listeners()
                                    .skippedCalls())
                            .isZero();
                });
    }

    @Test
    void aCallWithinACallOfAnExpiredTermThrows() {
        runSourceOnEveryInstance();
        TestClock clock = TestClock.running();
        runner.withInitializer(clock::applyTo)
                .withInitializer(Replica::awaitingTheElection)
                .withBean(Service.class)
                .run(context -> {
                    Service service = context.getBean(Service.class);

                    assertThatThrownBy(() -> service.call(() -> {
                                clock.advance(Duration.ofHours(2));
                                service.call(() -> {});
                            }))
                            .isInstanceOf(NotHolderException.class);
                });
    }

    @ParameterizedTest
    @ValueSource(classes = {RabbitHandlers.class, KafkaHandlers.class, KafkaWithOneMethod.class})
    void oneAnnotatedHandlerMakesTheContainerOfItsClassFollow(Class<? extends Handlers> type) {
        standby().withBean(type).run(context -> {
            assertThat(context.getBean(LeaderLifecycle.class).listeners().stopped())
                    .containsExactly("source");
            assertThatThrownBy(() -> context.getBean(type).handle("order")).isInstanceOf(NotHolderException.class);

            other.close();

            await().until(source::isRunning);
            context.getBean(type).handle("order");
        });
    }

    @Test
    void aHandlerWhoseListenerHasNoContainerIsRefused() {
        runner.withBean(WithoutId.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasStackTraceContaining(
                                "WithoutId: the container of a listener without an id can't be found"));
    }

    @ParameterizedTest
    @ValueSource(classes = {AnnotatedFunction.class, AnnotatedClass.class, AnnotatedFactory.class})
    void theSourceOfAHandlerFollows(Class<?> type) {
        String handlerBean = type == AnnotatedFactory.class ? "consumer" : "work";
        standby()
                .withBean("work", type)
                .withBean(
                        HandlerSources.class,
                        () -> handler -> handler.beanName().equals(handlerBean) ? List.of("source") : List.of())
                .run(context -> assertThat(context.getBean(LeaderLifecycle.class)
                                .listeners()
                                .stopped())
                        .containsExactly("source"));
    }

    @ParameterizedTest
    @ValueSource(classes = {AnnotatedFunction.class, AnnotatedClass.class, AnnotatedFactory.class})
    void aHandlerThatHasNoSourceAndCannotBeSkippedIsRefused(Class<?> type) {
        runner.withBean(type)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .isInstanceOf(LeaseConfigurationException.class)
                        .hasMessageContaining(type.getSimpleName()));
    }

    @Test
    void anAnnotatedClassWithAJobStartsEvenIfItsHandlerHasNoSource(CapturedOutput output) {
        runSourceOnEveryInstance();
        runner.withBean(JobAndHandler.class)
                .withBean(HandlerSources.class, () -> handler -> {
                    if (handler.method().getName().equals("accept")) {
                        throw new LeaseConfigurationException("No source.", "Name it.");
                    }
                    return List.of();
                })
                .run(context -> assertThat(context).hasNotFailed());

        assertThat(output).containsOnlyOnce("JobAndHandler.accept runs on every instance");
    }

    static class Service {
        @LeaderOnly
        Optional<String> call(Runnable work) {
            work.run();
            return Optional.of("called");
        }
    }

    interface Handlers {
        void handle(String order);
    }

    @RabbitListener(id = "source", queues = "orders")
    static class RabbitHandlers implements Handlers {
        @Override
        @LeaderOnly
        @RabbitHandler
        public void handle(String order) {}
    }

    @KafkaListener(id = "source", topics = "orders")
    static class KafkaHandlers implements Handlers {
        @Override
        @LeaderOnly
        @KafkaHandler
        public void handle(String order) {}
    }

    @KafkaListener(id = "source", topics = "orders")
    static class KafkaWithOneMethod implements Handlers {
        @Override
        @LeaderOnly
        public void handle(String order) {}
    }

    @RabbitListener(queues = "orders")
    static class WithoutId {
        @LeaderOnly
        @RabbitHandler
        public void handle(String order) {}
    }

    static class AnnotatedFunction implements Function<String, String> {
        @Override
        @LeaderOnly
        public String apply(String order) {
            return order;
        }
    }

    @LeaderOnly
    static class AnnotatedClass implements Consumer<String> {
        @Override
        public void accept(String order) {}
    }

    static class JobAndHandler extends AnnotatedClass {
        @Scheduled(fixedDelay = 1000)
        public void run() {}
    }

    @Configuration(proxyBeanMethods = false)
    static class AnnotatedFactory {
        @Bean
        @Lazy
        @LeaderOnly
        Consumer<String> consumer() {
            return order -> {};
        }
    }
}
