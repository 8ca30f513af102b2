package io.leasehold.spring.integration;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.integration.AckMode;
import com.google.cloud.spring.pubsub.integration.inbound.PubSubInboundChannelAdapter;
import com.google.cloud.spring.pubsub.integration.inbound.PubSubMessageSource;
import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import com.google.cloud.spring.pubsub.support.GcpPubSubHeaders;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.integration.MessagingInstance.Work;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.integration.annotation.ServiceActivator;
import org.springframework.integration.channel.DirectChannel;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.Pollers;
import org.springframework.messaging.Message;
import org.springframework.stereotype.Component;

/** The ways in which an application receives messages. */
final class MessagingBeans {
    private MessagingBeans() {}

    static class Adapter {
        @Bean
        PubSubInboundChannelAdapter adapter(PubSubTemplate template, Environment settings, Work work) {
            PubSubInboundChannelAdapter adapter = new PubSubInboundChannelAdapter(template, "orders");
            adapter.setPayloadType(String.class);
            adapter.setOutputChannelName("input");
            adapter.setRole(settings.getProperty("adapter.role"));
            adapter.setAckMode(settings.getProperty("adapter.ack", AckMode.class, AckMode.AUTO));
            if (settings.containsProperty("adapter.errors")) {
                adapter.setErrorChannel((error, timeout) -> work.errors.incrementAndGet() > 0);
            }
            return adapter;
        }

        @Bean
        DirectChannel input() {
            return new DirectChannel();
        }
    }

    /** Fetches 100 messages at once, and handles one after the other. */
    static class Poller {
        @Bean
        IntegrationFlow polled(PubSubTemplate template, Environment settings, Work work) {
            PubSubMessageSource source =
                    new PubSubMessageSource(template, settings.getProperty("destination", "orders"));
            source.setPayloadType(String.class);
            source.setMaxFetchSize(100);
            source.setAckMode(settings.getProperty("adapter.ack", AckMode.class, AckMode.AUTO));
            return IntegrationFlow.from(
                            source,
                            adapter -> adapter.poller(Pollers.fixedDelay(50).maxMessagesPerPoll(-1)))
                    .handle(message -> work.store((String) message.getPayload()))
                    .get();
        }
    }

    record Activator(Work work) {
        @ServiceActivator(inputChannel = "input")
        public void store(Message<String> message) {
            work.store(message.getPayload());
            GcpPubSubHeaders.getOriginalMessage(message).orElseThrow().ack().join();
        }
    }

    /** Leaves the acknowledgement of its one message to the test. */
    static class AcknowledgesLater {
        final CompletableFuture<BasicAcknowledgeablePubsubMessage> received = new CompletableFuture<>();

        @ServiceActivator(inputChannel = "input")
        public void keep(Message<String> message) {
            received.complete(GcpPubSubHeaders.getOriginalMessage(message).orElseThrow());
        }
    }

    static class LeaderOnlyActivator {
        private final Work work;

        LeaderOnlyActivator(Work work) {
            this.work = work;
        }

        @LeaderOnly
        @ServiceActivator(inputChannel = "input")
        public void store(String text) {
            work.store(text);
        }
    }

    @Import(MessagingInstance.WithStream.class)
    static class StreamFunction {
        @Bean
        Consumer<String> orders(Work work) {
            return work::store;
        }
    }

    @Import(MessagingInstance.WithStream.class)
    static class ComposedFunction {
        @Bean
        Function<String, String> trim() {
            return String::trim;
        }

        @Bean
        @LeaderOnly
        Consumer<String> keep(Work work) {
            return work::store;
        }
    }

    @Component("orders")
    static class LeaderOnlyConsumer implements Consumer<String> {
        private final Work work;

        LeaderOnlyConsumer(Work work) {
            this.work = work;
        }

        @Override
        @LeaderOnly
        public void accept(String text) {
            work.store(text);
        }
    }

    static class Container {
        @Bean
        PubSubListenerContainer container(PubSubTemplate template, Work work) {
            return new PubSubListenerContainer(template, "orders", String.class, work::store);
        }
    }

    static class Recipe {
        @Bean
        OrderSubscription subscription(PubSubTemplate template, Work work) {
            return new OrderSubscription(template, work::store);
        }
    }
}
