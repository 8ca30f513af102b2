package io.leasehold.spring.integration;

import static io.leasehold.spring.LeaderOnly.OnStandby.THROW;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.memory.MemoryStores;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.integration.IntegrationEndpointsTest.Feed;
import io.leasehold.spring.support.Replica;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.state.StateFenceException;
import io.leasehold.store.LeaseStore;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.integration.autoconfigure.IntegrationAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.integration.IntegrationMessageHeaderAccessor;
import org.springframework.integration.acks.AcknowledgmentCallback;
import org.springframework.integration.annotation.EndpointId;
import org.springframework.integration.annotation.ServiceActivator;
import org.springframework.integration.annotation.Transformer;
import org.springframework.integration.channel.DirectChannel;
import org.springframework.integration.channel.FluxMessageChannel;
import org.springframework.integration.channel.QueueChannel;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.endpoint.SourcePollingChannelAdapter;
import org.springframework.integration.gateway.MessagingGatewaySupport;
import org.springframework.integration.jmx.inbound.NotificationListeningMessageProducer;
import org.springframework.messaging.MessageHandler;
import org.springframework.messaging.support.GenericMessage;

/** Which endpoints follow the lease, and what happens to a refused message. The application starts as a standby. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("slow")
class IntegrationSourcesTest {
    private final LeaseStore store = MemoryStores.lease();
    private final Feed feed = new Feed();
    private final QueueChannel errors = new QueueChannel();

    @AutoClose
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);

    @BeforeEach
    void holdElsewhere() {
        feed.setOutputChannelName("input");
        feed.setErrorChannel(errors);
        other.start();
        await().until(other::isHeld);
    }

    @ParameterizedTest
    @ValueSource(
            classes = {Activator.class, AnnotatedClass.class, HandlerBean.class, FlowBean.class, BehindRouters.class})
    void theSourceOfAHandlerFollows(Class<?> handler) {
        runner().withBean("orders", handler).run(context -> {
            assertThat(stopped(context)).containsExactly("feed");
            other.close();
            await().until(feed::isRunning);
            feed.emit("order");
            assertThat(errors.clear()).isEmpty();
        });
    }

    @Test
    void aHandlerWithoutAVisibleSourceNeedsItNamed() {
        feed.setOutputChannelName("nullChannel");
        ApplicationContextRunner runner = runner().withBean("orders", Activator.class);

        runner.run(context -> assertThat(context)
                .getFailure()
                .cause()
                .hasMessageContaining("Activator.store: the source of its messages can't be found"));
        runner.withPropertyValues("lease.listeners=feed").run(context -> {
            assertThat(stopped(context)).containsExactly("feed");
            assertThatThrownBy(() -> context.getBean(Activator.class).store("order"))
                    .isInstanceOf(NotHolderException.class);
        });
    }

    @ParameterizedTest
    @CsvSource({"feed, feed", "alias, feed", "'feed,role:orders', role:orders", "'*,feed', role:orders"})
    void anEndpointFollowsTheLeaseOnceWhetherSelectedByNameAliasOrRole(String names, String container) {
        feed.setRole("orders");
        runner().withInitializer(context -> context.getBeanFactory().registerAlias("feed", "alias"))
                .withPropertyValues("lease.listeners=" + names)
                .run(context -> assertThat(stopped(context)).containsExactly(container));
    }

    @Test
    void anEndpointFollowsOnlyOneLease() {
        feed.setRole("orders");
        application()
                .withPropertyValues(
                        "lease.store=none", "lease.leases.a.listeners=feed", "lease.leases.b.listeners=role:orders")
                .run(context -> assertThat(context)
                        .getFailure()
                        .cause()
                        .hasMessageContaining("follows two leases")
                        .hasMessageContaining("shares an endpoint"));
    }

    @Test
    void aFlowFollowsByItsName() {
        Feed ofFlow = new Feed();
        runner().withBean(
                        "flow",
                        IntegrationFlow.class,
                        () -> IntegrationFlow.from(ofFlow).handle(message -> {}).get())
                .withPropertyValues("lease.listeners=flow")
                .run(context -> {
                    assertThat(ofFlow.isRunning()).isFalse();
                    assertThatThrownBy(() -> ofFlow.emit("early")).isInstanceOf(NotHolderException.class);
                    other.close();
                    await().until(ofFlow::isRunning);
                    ofFlow.emit("order");
                });
    }

    @Test
    void theWildcardLeavesConsumersServersAndDisabledAdaptersAlone() {
        Feed disabled = new Feed();
        disabled.setOutputChannelName("input");
        disabled.setAutoStartup(false);
        runner().withBean("disabled", Feed.class, () -> disabled)
                .withBean("server", MessagingGatewaySupport.class, () -> new MessagingGatewaySupport() {})
                .withBean("notifications", LocalNotifications.class)
                .withPropertyValues("lease.listeners=*")
                .run(context -> assertThat(stopped(context)).containsExactly("feed"));
    }

    @Test
    void theLogNamesAnAdapterThatRunsEverywhere(CapturedOutput output) {
        runner().run(context -> assertThat(output).contains("including [feed]"));
    }

    @Test
    void anErrorChannelGetsFailuresButNoRefusals() {
        feed.setRole("orders");
        runner().withPropertyValues("lease.listeners=role:orders").run(context -> {
            context.getBean("input", DirectChannel.class).subscribe(message -> {
                throw new IllegalStateException(
                        message.getPayload().equals("fenced") ? new StateFenceException("memory", 1, 2) : null);
            });
            assertThatThrownBy(() -> feed.emit("early")).isInstanceOf(NotHolderException.class);
            other.close();
            await().until(feed::isRunning);

            assertThatThrownBy(() -> feed.emit("fenced")).isInstanceOf(StateFenceException.class);
            feed.emit("invalid");

            assertThat(errors.clear()).hasSize(1);
        });
    }

    @Test
    void aPolledMessageThatIsRefusedIsRequeued() {
        CompletableFuture<AcknowledgmentCallback.Status> reply = new CompletableFuture<>();
        AcknowledgmentCallback callback = reply::complete;
        SourcePollingChannelAdapter poller = new SourcePollingChannelAdapter();
        poller.setRole("orders");
        poller.setSource(() -> new GenericMessage<>(
                "order", Map.of(IntegrationMessageHeaderAccessor.ACKNOWLEDGMENT_CALLBACK, callback)));
        poller.setOutputChannel((message, timeout) -> {
            throw new NotHolderException("The term has ended");
        });
        other.close();

        runner().withBean(SourcePollingChannelAdapter.class, () -> poller)
                .withPropertyValues("lease.listeners=role:orders")
                .run(context -> assertThat(reply.get()).isEqualTo(AcknowledgmentCallback.Status.REQUEUE));
    }

    @Test
    void allSourcesOfARoleStopBeforeItWaitsForMessages() {
        CompletableFuture<Boolean> proceed = new CompletableFuture<>();
        Feed second = new Feed();
        second.setOutputChannel((message, timeout) -> proceed.join());
        second.setRole("orders");
        feed.setRole("orders");
        other.close();
        runner().withBean("second", Feed.class, () -> second)
                .withPropertyValues("lease.listeners=role:orders")
                .run(context -> {
                    await().until(() -> feed.isRunning() && second.isRunning());
                    CompletableFuture<Void> emitted = CompletableFuture.runAsync(() -> second.emit("slow"));
                    try {
                        await().until(() -> context.getBean(LeaderLifecycle.class)
                                        .listeners()
                                        .inFlight()
                                == 1);
                        context.getBean(LeaderLease.class).stepDown();
                        await().until(() -> !feed.isRunning() && !second.isRunning());
                    } finally {
                        proceed.complete(true);
                    }
                    emitted.join();
                });
    }

    @Test
    void aReactiveChannelIsReported(CapturedOutput output) {
        feed.setOutputChannelName("queue");
        runner().withBean("queue", FluxMessageChannel.class)
                .withPropertyValues("lease.listeners=feed")
                .run(context -> assertThat(output).contains("Its messages change threads in bean 'queue'"));
    }

    @Test
    void aThrowingCallFromAnUnknownAdapterIsRefused() {
        runner().withBean(OrderService.class)
                .withBean(CallingFlow.class)
                .run(context ->
                        assertThat(context).getFailure().hasStackTraceContaining("Add 'feed' to lease.listeners"));
    }

    @Test
    void aThrowingCallIsAcceptedIfItsSourceFollows() {
        runner().withBean(OrderService.class)
                .withBean(CallingFlow.class)
                .withPropertyValues("lease.listeners=feed")
                .run(context -> assertThat(stopped(context)).containsExactly("feed"));
    }

    private ApplicationContextRunner runner() {
        return application().withPropertyValues(Replica.properties()).withBean(LeaseStore.class, () -> store);
    }

    private ApplicationContextRunner application() {
        return new ApplicationContextRunner()
                .withConfiguration(StarterAutoConfigurations.all())
                .withConfiguration(AutoConfigurations.of(IntegrationAutoConfiguration.class))
                .withBean("input", DirectChannel.class)
                .withBean("feed", Feed.class, () -> feed);
    }

    private static List<String> stopped(ApplicationContext context) {
        return context.getBean(LeaderLifecycle.class).listeners().stopped();
    }

    static class Activator {
        @LeaderOnly
        @ServiceActivator(inputChannel = "input")
        public void store(String order) {}
    }

    @LeaderOnly
    static class AnnotatedClass {
        @EndpointId("trimming")
        @Transformer(inputChannel = "input", outputChannel = "nullChannel")
        public String trim(String order) {
            return order.trim();
        }
    }

    static class HandlerBean {
        @Bean
        @LeaderOnly
        @ServiceActivator(inputChannel = "input")
        MessageHandler handler() {
            return message -> {};
        }
    }

    static class FlowBean {
        @Bean
        @LeaderOnly
        IntegrationFlow flow() {
            return IntegrationFlow.from("input").handle(message -> {}).get();
        }
    }

    static class BehindRouters {
        @Bean
        IntegrationFlow first() {
            return IntegrationFlow.from("input")
                    .transform("payload")
                    .route("payload", router -> router.channelMapping("order", "routed"))
                    .get();
        }

        @Bean
        IntegrationFlow second() {
            return IntegrationFlow.from("routed")
                    .routeToRecipients(router -> router.recipient("last"))
                    .get();
        }

        @LeaderOnly
        @ServiceActivator(inputChannel = "last")
        public void store(String order) {}
    }

    static class OrderService {
        @LeaderOnly(onStandby = THROW)
        public void store(String order) {}
    }

    static class CallingFlow {
        @Bean
        IntegrationFlow flow(OrderService service) {
            return IntegrationFlow.from("input").handle(service, "store").get();
        }
    }

    static final class LocalNotifications extends NotificationListeningMessageProducer {
        LocalNotifications() {
            setOutputChannelName("input");
        }

        @Override
        protected void onInit() {}

        @Override
        protected void doStart() {}

        @Override
        protected void doStop() {}
    }
}
