package io.leasehold.spring.internal.leaderonly;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static org.mockito.Mockito.mock;

import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.autoconfigure.LeaseAutoConfiguration;
import io.leasehold.store.LeaseConfigurationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import kotlin.coroutines.Continuation;
import kotlinx.coroutines.flow.Flow;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.reactivestreams.Publisher;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A {@link LeaderOnly} method whose work outlasts the call is refused, with the way to wait for that work. */
@NullMarked
@Tag("slow")
class LateResultsTest {
    private final ApplicationContextRunner runner = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(LeaseAutoConfiguration.class))
            .withUserConfiguration(Scheduling.class)
            .withPropertyValues("lease.name=orders", "lease.store=none", "lease.ttl=1h");

    static Stream<Arguments> methods() {
        return Stream.of(
                arguments(MonoJob.class, "returns Mono", ".block()"),
                arguments(FluxJobOfAnnotatedClass.class, "returns Flux", ".blockLast()"),
                arguments(PublisherJob.class, "returns Publisher", "a blocking operator"),
                arguments(FutureJob.class, "returns CompletableFuture", "with .join()"),
                arguments(MonoEventListener.class, "returns Mono", ".block()"),
                arguments(StageMethod.class, "returns CompletionStage", ".toCompletableFuture().join()"),
                arguments(FutureMethod.class, "returns Future", ".get()"),
                arguments(FlowJob.class, "returns Flow", "runBlocking { ... }. Only the calling thread is fenced"),
                arguments(SuspendFunction.class, "is a suspend function", "fun work(...) { runBlocking {"));
    }

    @ParameterizedTest
    @MethodSource("methods")
    void theErrorNamesTheMethodAndHowToWait(Class<?> type, String kind, String remedy) {
        runner.withBean(type)
                .run(context -> assertThat(context)
                        .getFailure()
                        .hasMessageNotContaining("Publisher-convertible")
                        .rootCause()
                        .isInstanceOf(LeaseConfigurationException.class)
                        .hasMessageContainingAll(type.getName() + ".work, which " + kind, remedy));
    }

    @Test
    void theFutureOfAnAsyncMethodIsNoLateResult() {
        runner.withBean(AsyncMethod.class)
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContaining("a skipped call has nothing to return"));
    }

    @Test
    void otherMethodsMayBeReactive() {
        runner.withBean(BlockingJob.class)
                .withBean(JobOfAllInstances.class)
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aListenerMayBeReactiveIfItsContainerIsTheApplications() {
        ListenerContainer container = new ListenerContainer("prices", mock(SmartLifecycle.class));
        runner.withBean(MonoListener.class)
                .withBean(ListenerSource.class, () -> () -> Stream.of(container))
                .run(context -> assertThat(context).hasNotFailed());
    }

    static class MonoListener {
        @LeaderOnly
        @KafkaListener(id = "prices", topics = "prices")
        Mono<Void> work(String price) {
            return Mono.empty();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @EnableScheduling
    static class Scheduling {}

    static class MonoJob {
        @LeaderOnly
        @Scheduled(fixedDelay = 1000)
        Mono<Void> work() {
            return Mono.empty();
        }
    }

    @LeaderOnly
    static class FluxJobOfAnnotatedClass {
        @Scheduled(cron = "0 0 * * * *")
        Flux<String> work() {
            return Flux.empty();
        }
    }

    static class PublisherJob {
        @LeaderOnly
        @Scheduled(fixedDelay = 1000)
        @Scheduled(cron = "0 0 * * * *")
        Publisher<String> work() {
            return Flux.empty();
        }
    }

    static class FutureJob {
        @LeaderOnly
        @Scheduled(fixedDelay = 1000)
        CompletableFuture<String> work() {
            return new CompletableFuture<>();
        }
    }

    static class MonoEventListener {
        @LeaderOnly
        @EventListener(String.class)
        Mono<Void> work() {
            return Mono.empty();
        }
    }

    static class StageMethod {
        @LeaderOnly
        CompletionStage<String> work() {
            return new CompletableFuture<>();
        }
    }

    static class AsyncMethod {
        @LeaderOnly
        @Async
        CompletableFuture<String> work() {
            return CompletableFuture.completedFuture("done");
        }
    }

    static class FutureMethod {
        @LeaderOnly
        Future<String> work() {
            return new CompletableFuture<>();
        }
    }

    static class FlowJob {
        @LeaderOnly
        @Scheduled(fixedDelay = 1000)
        Flow work() {
            return new Flow() {};
        }
    }

    /** Has the signature that Kotlin gives to {@code suspend fun work()}. */
    static class SuspendFunction {
        @LeaderOnly
        @Scheduled(fixedDelay = 1000)
        Object work(Continuation<Object> continuation) {
            return continuation;
        }
    }

    @LeaderOnly
    static class BlockingJob {
        @Scheduled(fixedDelay = 1000)
        void work() {
            find().block();
        }

        Mono<String> find() {
            return Mono.empty();
        }
    }

    static class JobOfAllInstances {
        @Scheduled(fixedDelay = 1000)
        Mono<Void> work() {
            return Mono.empty();
        }
    }
}
