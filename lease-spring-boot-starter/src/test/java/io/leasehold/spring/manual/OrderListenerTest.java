package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.eq;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.support.converter.ConvertedBasicAcknowledgeablePubsubMessage;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.spring.test.LeasesInMemory;
import io.leasehold.spring.test.TestLease;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** The manual's listener for Spring Integration, on a mocked client. {@code PubSubTest} runs this set-up on the real client. */
@SuppressWarnings("FutureReturnValueIgnored")
@Tag("slow")
class OrderListenerTest {
    private final List<Consumer<ConvertedBasicAcknowledgeablePubsubMessage<String>>> subscriptions =
            new CopyOnWriteArrayList<>();
    private final List<String> processed = new CopyOnWriteArrayList<>();
    private final PubSubTemplate template = mock();
    private final Subscriber subscriber = mock();
    private final ApplicationContextRunner application = Applications.with(
                    "integration",
                    "micrometer.metrics.autoconfigure.MetricsAutoConfiguration",
                    "micrometer.metrics.autoconfigure.export.prometheus")
            .withPropertyValues("lease.name=orders", "lease.renew-interval=100ms")
            .withBean(PubSubTemplate.class, () -> template)
            .withBean(OrderService.class, () -> processed::add)
            .withUserConfiguration(LeasesInMemory.class, OrderListener.class);

    @BeforeEach
    void recordSubscriptions() {
        when(template.subscribeAndConvert(eq("orders"), any(), eq(String.class)))
                .thenAnswer(call -> {
                    subscriptions.add(call.getArgument(1));
                    return subscriber;
                });
    }

    @Test
    void onlyTheLeaderSubscribes() {
        application.run(context -> {
            TestLease lease = context.getBean(TestLease.class);
            assertThat(subscriptions).isEmpty();

            lease.grant();
            assertThat(subscriptions).hasSize(1);
            verify(deliver("tea")).ack();

            lease.revoke();
            verify(subscriber).stopAsync();
            verify(deliver("milk")).nack();
            assertThat(processed).containsExactly("tea");
        });
    }

    @Test
    void prometheusShowsUnverifiedRenewals() {
        application.run(context -> {
            TestLease lease = context.getBean(TestLease.class);
            PrometheusMeterRegistry prometheus = context.getBean(PrometheusMeterRegistry.class);
            lease.grant();

            Gauge unverified = prometheus.get("lease.renew.unverified").gauge();
            lease.freeze();
            await().until(() -> unverified.value() >= 2);
            lease.thaw();
            Gauge streak = prometheus.get("lease.renew.unverified.streak").gauge();
            await().until(() -> streak.value() == 0);

            // More than two renewals may have failed before the thaw.
            String shown = Manual.readme().code("text", "lease_renew_unverified");
            assertThat(prometheus.scrape().lines())
                    .containsAll(shown.replace("} 2.0", "} " + unverified.value())
                            .lines()
                            .toList());
        });
    }

    private ConvertedBasicAcknowledgeablePubsubMessage<String> deliver(String order) {
        ConvertedBasicAcknowledgeablePubsubMessage<String> message = mock();
        when(message.getPayload()).thenReturn(order);
        when(message.getPubsubMessage()).thenReturn(PubsubMessage.getDefaultInstance());
        when(message.ack()).thenReturn(CompletableFuture.completedFuture(null));
        when(message.nack()).thenReturn(CompletableFuture.completedFuture(null));
        subscriptions.get(0).accept(message);
        return message;
    }
}
