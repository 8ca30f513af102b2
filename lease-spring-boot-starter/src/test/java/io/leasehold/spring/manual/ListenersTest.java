package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.NotHolderException;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.ListenerSource;
import io.leasehold.spring.support.Poller;
import io.leasehold.spring.test.LeasesInMemory;
import io.leasehold.spring.test.TestLease;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jms.config.JmsListenerEndpointRegistry;
import org.springframework.jms.core.JmsTemplate;

/** The examples in listeners.md and pollers.md. The broker is Artemis, in this JVM. */
@Tag("slow")
class ListenersTest {
    @Test
    void theLeaderBooksARepeatedPaymentOnce() {
        List<String> booked = new CopyOnWriteArrayList<>();
        Applications.withDatabase(Manual.page("listeners.md").code("sql", "received"), "jms", "artemis")
                .withPropertyValues("spring.artemis.embedded.queues=payments")
                .withBean(PaymentService.class, () -> booked::add)
                .withUserConfiguration(LeasesInMemory.class, PaymentListener.class)
                .run(context -> {
                    for (String id : List.of("1", "1", "2")) {
                        context.getBean(JmsTemplate.class).convertAndSend("payments", "payment " + id, message -> {
                            message.setStringProperty("paymentId", id);
                            return message;
                        });
                    }
                    assertThat(context.getBean(JmsListenerEndpointRegistry.class)
                                    .getListenerContainers())
                            .singleElement()
                            .matches(container -> !container.isRunning());

                    context.getBean(TestLease.class).grant();

                    await().until(() -> booked.contains("payment 2"));
                    assertThat(booked).containsExactly("payment 1", "payment 2");
                });
    }

    @Test
    void theContainerOfAListenerSourceFollowsTheLease() {
        List<String> processed = new CopyOnWriteArrayList<>();
        Applications.with()
                .withPropertyValues("lease.listeners=feed", "lease.renew-interval=100ms", "lease.retry-delay=20ms")
                .withBean(OrderService.class, () -> processed::add)
                .withUserConfiguration(LeasesInMemory.class, FeedClient.class, FeedConfiguration.class)
                .run(context -> {
                    TestLease lease = context.getBean(TestLease.class);
                    FeedClient client = context.getBean(FeedClient.class);
                    assertThat(client.isRunning()).isFalse();

                    lease.grant();
                    assertThat(client.isRunning()).isTrue();
                    client.deliver("first");
                    client.fail();
                    await().until(() -> !client.hasFailed() && client.isRunning());

                    lease.revoke();
                    assertThat(client.isRunning()).isFalse();
                    assertThatThrownBy(() -> client.deliver("late")).isInstanceOf(NotHolderException.class);
                    assertThat(processed).containsExactly("first");
                });
    }

    @Test
    void aListenerSourceWhoseContainerWouldRunNowhereIsRefused() {
        ApplicationContextRunner unnamed = Applications.with()
                .withBean(OrderService.class, () -> order -> {})
                .withUserConfiguration(LeasesInMemory.class, FeedClient.class, FeedConfiguration.class);

        unnamed.run(context -> assertThat(context)
                .getFailure()
                .hasStackTraceContaining("The listeners [feed] of the bean 'feeds' would run nowhere")
                .hasStackTraceContaining("Add them to lease.listeners"));
        unnamed.withPropertyValues("lease.listeners=")
                .run(context -> assertThat(context).hasNotFailed());
        unnamed.withPropertyValues("lease.listeners=other")
                .withBean("other", Poller.class)
                .run(context -> assertThat(context).hasNotFailed());
        unnamed.withPropertyValues("lease.candidate=false")
                .run(context -> assertThat(context).hasNotFailed());
    }

    @Test
    void aListenerSourceMayHaveAContainerThatIsTurnedOff() {
        FeedClient running = new FeedClient();
        running.start();
        FeedClient replay = new FeedClient();
        List<ListenerContainer> containers =
                List.of(new ListenerContainer("feed", running), new ListenerContainer("replay", replay));
        Applications.with()
                .withUserConfiguration(LeasesInMemory.class)
                .withBean(ListenerSource.class, () -> containers::stream)
                .run(context -> {
                    context.getBean(TestLease.class).grant();

                    assertThat(replay.isRunning()).isFalse();
                });
    }
}
