package io.leasehold.spring.internal.container;

import static io.leasehold.spring.internal.container.Brokers.followers;
import static io.leasehold.spring.internal.container.Brokers.standby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;

import io.awspring.cloud.sqs.annotation.SqsHandler;
import io.awspring.cloud.sqs.annotation.SqsListener;
import io.leasehold.spring.LeaderOnly;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageListener;
import org.springframework.amqp.rabbit.annotation.RabbitHandler;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.jms.annotation.JmsListener;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.config.TaskManagementConfigUtils;
import reactor.core.publisher.Mono;

/** A listener follows a lease only if the leader waits for its work. */
@Tag("slow")
class AsyncListenersTest {

    @Test
    void workThatOutlastsItsListenerIsRefused() {
        standby(WithAsync.class, OwnContainers.class)
                .withBean("shop", Late.class)
                .withBean("handlers", SqsHandlers.class)
                .withPropertyValues("lease.listeners=named,plain,replying")
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContainingAll(
                                "8 problems",
                                "'shop.jms' follows a lease, and its method AsyncListenersTest.Late.jms is @Async",
                                "Late.sqs is @Async",
                                "Late.kafka returns CompletableFuture",
                                "Late.rabbit returns Mono",
                                "'named' follows a lease",
                                "SqsHandlers.receive returns CompletableFuture",
                                "Plain.onMessage is @Async",
                                "'replying' follows a lease, and replies asynchronously",
                                "Remove @Async",
                                ".join()",
                                ".block()"));
    }

    @Test
    void workThatTheLeaderAwaitsIsAccepted() {
        standby(WithAsync.class, OwnContainers.class)
                .withBean("shop", Awaited.class)
                .withBean("handlers", QueuedHandlers.class)
                .run(context -> assertThat(followers(context))
                        .containsExactly("handlers", "shop.blocking", "shop.sqs", "shop.sqsWithAsync"));
    }

    @Test
    void asyncCountsOnlyIfItIsEnabled() {
        var runner = standby().withBean("shop", AsyncOnly.class);

        runner.run(context -> assertThat(followers(context)).containsExactly("shop.receive"));
        runner.withBean(TaskManagementConfigUtils.ASYNC_EXECUTION_ASPECT_BEAN_NAME, Object.class)
                .run(context -> assertThat(context).getFailure().hasStackTraceContaining("is @Async"));
    }

    /** Otherwise it would consume on a standby too. */
    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void aListenerThatAppearsAfterTheStartStillFollows(CapturedOutput output) {
        standby(WithAsync.class)
                .withBean(
                        "late",
                        AsyncOnly.class,
                        AsyncOnly::new,
                        definition -> definition.setScope(BeanDefinition.SCOPE_PROTOTYPE))
                .run(context -> {
                    context.getBean("late");

                    await().untilAsserted(() -> assertThat(output).containsOnlyOnce("AsyncOnly.receive is @Async"));
                    await().untilAsserted(() -> assertThat(followers(context)).containsExactly("late.receive"));
                });
    }

    @EnableAsync(proxyTargetClass = true)
    static class WithAsync {}

    static class AsyncOnly {
        @Async
        @LeaderOnly
        @JmsListener(destination = "orders")
        void receive(String order) {}
    }

    static class Late {
        @Async
        @LeaderOnly
        @JmsListener(destination = "orders")
        void jms(String order) {}

        @Async
        @LeaderOnly
        @SqsListener("orders")
        void sqs(String order) {}

        @LeaderOnly
        @KafkaListener(topics = "orders")
        CompletableFuture<Void> kafka(String order) {
            return new CompletableFuture<>();
        }

        @LeaderOnly
        @RabbitListener(queues = "orders")
        Mono<Void> rabbit(String order) {
            return Mono.empty();
        }

        @Async
        @KafkaListener(id = "named", topics = "orders")
        void named(String order) {}
    }

    /** The container ignores the result of a handler. */
    @LeaderOnly
    @SqsListener("orders")
    static class SqsHandlers {
        @SqsHandler
        CompletableFuture<Void> receive(String order) {
            return new CompletableFuture<>();
        }
    }

    static class Awaited {
        @LeaderOnly
        @SqsListener("orders")
        CompletableFuture<Void> sqs(String order) {
            return new CompletableFuture<>();
        }

        @Async
        @LeaderOnly
        @SqsListener("orders")
        CompletableFuture<Void> sqsWithAsync(String order) {
            return new CompletableFuture<>();
        }

        @LeaderOnly
        @RabbitListener(queues = "orders")
        String blocking(String order) {
            return "reply";
        }

        @Async
        @KafkaListener(topics = "news")
        CompletableFuture<Void> everywhere(String news) {
            return new CompletableFuture<>();
        }
    }

    /** The leader waits for the queued calls of a method whose calls it checks. */
    @RabbitListener(queues = "orders")
    static class QueuedHandlers {
        @Async
        @LeaderOnly
        @RabbitHandler
        void receive(String order) {}
    }

    static class Plain implements MessageListener {
        @Async
        @Override
        public void onMessage(Message message) {}
    }

    static class OwnContainers {
        @Bean
        Plain listener() {
            return new Plain();
        }

        @Bean
        SimpleMessageListenerContainer plain(Plain listener) {
            return containerOf(listener);
        }

        @Bean
        SimpleMessageListenerContainer replying() {
            return containerOf(new MessageListener() {
                @Override
                public void onMessage(Message message) {}

                @Override
                public boolean isAsyncReplies() {
                    return true;
                }
            });
        }

        private static SimpleMessageListenerContainer containerOf(MessageListener listener) {
            var container = new SimpleMessageListenerContainer(mock());
            container.setMessageListener(listener);
            container.setAutoStartup(false);
            return container;
        }
    }
}
