package io.leasehold.spring.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.internal.container.ManagedLease;
import io.leasehold.spring.support.Renewals;
import io.leasehold.spring.support.Replica;
import io.leasehold.state.StateStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.Bean;
import org.springframework.integration.channel.DirectChannel;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.endpoint.EventDrivenConsumer;
import org.springframework.integration.endpoint.MessageProducerSupport;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageChannel;
import org.springframework.messaging.support.ChannelInterceptor;
import org.springframework.messaging.support.GenericMessage;

/** The source and the consumer of one channel follow the lease as separate listeners. */
@NullMarked
@Tag("slow")
class PausedFlowTest {

    @Test
    void aConsumerIsNotPausedWhileItsSourceHasMessages() {
        try (Replica leader = Replica.start(MemoryStores.lease(), context -> {
            TestPropertyValues.of("lease.listeners=source,role:handlers").applyTo(context);
            context.registerBean(StateStore.class, MemoryStores::state);
            context.registerBean(Flow.class);
        })) {
            await().until(() -> leader.listeners().running().size() == 2);
            LeaderLifecycle lifecycle = leader.context().getBean(LeaderLifecycle.class);
            Flow flow = leader.context().getBean(Flow.class);
            assertThatThrownBy(() -> lifecycle.pause("role:handlers")).hasMessageContaining("[source]");

            flow.onTheWay = () -> {
                assertThat(ManagedLease.ACCESSOR
                                .get(lifecycle)
                                .operations()
                                .pause(LeaderLifecycle.ALL_WORK, Duration.ZERO))
                        .isFalse();
                await().until(() -> !leader.listeners().running().contains("source"));
                Renewals.awaitSome(leader.lease());
            };
            leader.context().getBean(Source.class).send("last");

            assertThat(flow.handled).containsExactly("last");
            await().until(() -> leader.listeners().running().isEmpty());
        }
    }

    static class Source extends MessageProducerSupport {
        void send(String text) {
            sendMessage(new GenericMessage<>(text));
        }
    }

    @EnableIntegration
    static class Flow {
        final List<Object> handled = new CopyOnWriteArrayList<>();
        volatile Runnable onTheWay = () -> {};

        @Bean
        DirectChannel orders() {
            DirectChannel channel = new DirectChannel();
            channel.addInterceptor(new ChannelInterceptor() {
                @Override
                public Message<?> preSend(Message<?> message, MessageChannel target) {
                    onTheWay.run();
                    return message;
                }
            });
            return channel;
        }

        @Bean
        Source source(DirectChannel orders) {
            Source source = new Source();
            source.setOutputChannel(orders);
            return source;
        }

        @Bean
        EventDrivenConsumer consumer(DirectChannel orders) {
            EventDrivenConsumer consumer =
                    new EventDrivenConsumer(orders, message -> handled.add(message.getPayload()));
            consumer.setRole("handlers");
            return consumer;
        }
    }
}
