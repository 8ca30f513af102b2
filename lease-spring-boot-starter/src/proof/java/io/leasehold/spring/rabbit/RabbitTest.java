package io.leasehold.spring.rabbit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.Briefly;
import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.internal.container.ContextLeases;
import io.leasehold.spring.support.LateWork;
import io.leasehold.spring.support.LeaderOnlyService;
import io.leasehold.spring.support.ListenerContract;
import io.leasehold.spring.support.ListeningReplica;
import io.leasehold.spring.support.Renewals;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.amqp.core.AmqpAdmin;
import org.springframework.amqp.core.BatchMessageListener;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessageListener;
import org.springframework.amqp.core.Queue;
import org.springframework.amqp.listener.FatalListenerExecutionException;
import org.springframework.amqp.rabbit.annotation.Exchange;
import org.springframework.amqp.rabbit.annotation.QueueBinding;
import org.springframework.amqp.rabbit.annotation.RabbitHandler;
import org.springframework.amqp.rabbit.annotation.RabbitListener;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerContainerFactory;
import org.springframework.amqp.rabbit.config.SimpleRabbitListenerEndpoint;
import org.springframework.amqp.rabbit.connection.ConnectionFactory;
import org.springframework.amqp.rabbit.core.RabbitTemplate;
import org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.api.ChannelAwareBatchMessageListener;
import org.springframework.amqp.rabbit.listener.api.ChannelAwareMessageListener;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;

class RabbitTest extends ListenerContract {
    private static final RabbitTechnology RABBIT = new RabbitTechnology("simple");

    RabbitTest() {
        super(RABBIT);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStandbyDoesNotAcknowledgeACallThatItCannotRun(boolean caught) {
        aCallOnAStandbyReturnsTheMessage(caught, "spring.rabbitmq.listener.simple.default-requeue-rejected=false");
    }

    @Test
    void aRefusedMessageIsReturnedEvenIfTheInstanceLeadsByThen() {
        List<String> stored = new CopyOnWriteArrayList<>();
        CompletableFuture<LeaderOnlyService> service = new CompletableFuture<>();
        try (LeaderLease other = holdElsewhere()) {
            ListeningReplica standby = startUnassigned(
                    (lease, text) -> {
                        try {
                            service.join().call(() -> stored.add(text));
                        } finally {
                            other.close();
                            await().until(() -> service.join().offer(text).isPresent());
                        }
                    },
                    "spring.rabbitmq.listener.simple.default-requeue-rejected=false");
            service.complete(standby.context().getBean(LeaderOnlyService.class));

            publish("order");

            await().untilAsserted(() -> assertThat(stored).containsExactly("order"));
        }
    }

    /** The queue is no bean, and a stop of its container would delete it. */
    @Test
    void aStandbySkipsTheMessagesOfALateContainersOwnQueue() {
        holdElsewhere();
        ListeningReplica standby =
                startWith(context -> context.registerBean(LeaderOnlyService.class), "lease.listeners=orders");
        ApplicationContext context = standby.context();
        String queue = destination() + "-cache";
        context.getBean(AmqpAdmin.class).declareQueue(new Queue(queue, false, true, true));
        SimpleRabbitListenerEndpoint endpoint = new SimpleRabbitListenerEndpoint();
        endpoint.setId("cache");
        endpoint.setQueueNames(queue);
        endpoint.setMessageListener(
                message -> context.getBean(LeaderOnlyService.class).refresh());
        context.getBean(RabbitListenerEndpointRegistry.class)
                .registerListenerContainer(endpoint, context.getBean(SimpleRabbitListenerContainerFactory.class), true);

        for (int i = 0; i < 5; i++) {
            context.getBean(RabbitTemplate.class).convertAndSend(queue, "item " + i);
        }

        await().until(() -> standby.listeners().skippedCalls() == 5);
    }

    /** An exception would requeue each message for as long as the instance stands by. */
    @Test
    void aStandbySkipsItsOwnCopyOfAMessage() {
        holdElsewhere();
        ListeningReplica standby = startWith(
                context -> {
                    context.registerBean(LeaderOnlyService.class);
                    context.registerBean(Fanout.class);
                },
                "lease.listeners=");

        for (int i = 0; i < 5; i++) {
            standby.context().getBean(RabbitTemplate.class).convertAndSend("news", "", "item " + i);
        }

        await().until(() -> standby.listeners().skippedCalls() == 5);
        assertThat(standby.context().getBean(Fanout.class).deliveries).hasValue(5);
    }

    static class Fanout {
        private final AtomicInteger deliveries = new AtomicInteger();
        private final LeaderOnlyService service;

        Fanout(LeaderOnlyService service) {
            this.service = service;
        }

        @RabbitListener(
                bindings =
                        @QueueBinding(
                                value = @org.springframework.amqp.rabbit.annotation.Queue,
                                exchange = @Exchange(name = "news", type = "fanout")))
        void receive(String item) {
            deliveries.incrementAndGet();
            service.refresh();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "direct"})
    void aStandbyHandlesNoWaitingMessageWhenItsContextRestarts(String kind) {
        RABBIT.publish(destination(), "waiting", 500);
        ListeningReplica standby;
        try (LeaderLease other = holdElsewhere()) {
            standby = start(ListenerContract::finish, "spring.rabbitmq.listener.type=" + kind);
            for (int i = 0; i < 5; i++) {
                standby.context().pause();
                standby.context().restart();
                standby.context().stop();
                standby.context().start();
            }
            await().until(() -> !standby.container().isRunning());
            Briefly.watch(A_WHILE, () -> assertThat(standby.received().begun()).isEmpty());
        }
        await().until(() -> standby.received().done().size() == 500);
    }

    @ParameterizedTest
    @ValueSource(strings = {"simple", "direct"})
    void aStopOfEitherContainerEndsAfterTheMessageAtHand(String kind) {
        RABBIT.publish(destination(), "waiting", 100);
        aStopEndsAfterTheMessageAtHand("consumers=1", "spring.rabbitmq.listener.type=" + kind);
    }

    @Test
    void handOversThatUseUpTheDeliveriesOfAQuorumQueueAreReported(CapturedOutput output) {
        RABBIT.limitDeliveries(destination(), 20);
        assertThat(aBacklogSurvivesHandOvers(6, "consumers=1")).doesNotHaveDuplicates();
        assertThat(output).contains("Set spring.rabbitmq.listener.simple.prefetch to 1");
    }

    @Test
    void withAPrefetchOfOneHandOversStayBelowTheDeliveryLimit() {
        RABBIT.limitDeliveries(destination(), 3);
        assertThat(aBacklogSurvivesHandOvers(7, "consumers=1", "spring.rabbitmq.listener.simple.prefetch=1"))
                .doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "simple.default-requeue-rejected=false",
                "simple.acknowledge-mode=manual",
                "simple.retry.enabled=true",
                "type=direct",
            })
    void aRefusedMessageComesAgain(String setting, CapturedOutput output) {
        aRefusedMessageComesAgain(
                output, "spring.rabbitmq.listener." + setting, "spring.rabbitmq.listener.simple.prefetch=1");
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void everyKindOfListenerIsGuardedAsItIs(Kind kind) {
        RABBIT.publish("kinds", "waiting");
        List<String> received = new CopyOnWriteArrayList<>();
        SimpleMessageListenerContainer container = new SimpleMessageListenerContainer();
        container.setConsumerBatchEnabled(kind.batch);
        container.setReceiveTimeout(100);
        container.setQueueNames("kinds");
        container.setMessageListener(kind.listener(received::add));
        ListeningReplica replica;
        try (LeaderLease other = holdElsewhere()) {
            replica = startWith(context -> context.registerBean("bean", SimpleMessageListenerContainer.class, () -> {
                container.setConnectionFactory(context.getBean(ConnectionFactory.class));
                return container;
            }));
            assertThat(replica.listeners().stopped()).contains("bean", "orders");
            replica.startUntilRefused(container);
            assertThat(received).isEmpty();
        }
        await().until(() -> received.contains("waiting"));
    }

    @Test
    void aStartThatFailsIsTriedAgain() {
        aStartThatFailsIsTriedAgain(RabbitTest::demandBatches);
    }

    @Test
    void aStartThatAlwaysFailsLeavesTheLeaseToAnother() {
        aStartThatAlwaysFailsLeavesTheLeaseToAnother(RabbitTest::demandBatches);
    }

    @Test
    void aFailedContainerIsRestartedAndThenLeavesTheLease() {
        aFailedContainerIsRestartedAndThenLeavesTheLease(
                container -> ((SimpleMessageListenerContainer) container).setErrorHandler(failure -> {
                    throw new FatalListenerExecutionException("gives up", failure);
                }));
    }

    @Test
    void theContainerOfAListenerBeanFollows() {
        theContainerOfAnAnnotatedMethodFollows(Plain.class, OwnContainer.class);
    }

    @Test
    void theContainerOfAHandlerMethodFollows() {
        theContainerOfAnAnnotatedMethodFollows(Handlers.class);
    }

    @Test
    void aContainerWhoseQueueWasDeletedIsRestarted() {
        ListeningReplica leader = startLeader();
        handleOneMore(leader);
        Lease term = leader.lease().current().orElseThrow();
        SimpleMessageListenerContainer container = (SimpleMessageListenerContainer) leader.container();
        container.setAutoDeclare(false);
        container.setDeclarationRetries(0);

        HealthIndicator health = leader.context().getBean("leaseHealthIndicator", HealthIndicator.class);
        // Each poll needs this lock.
        synchronized (leader.context().getBean(ContextLeases.class)) {
            leader.context().getBean(AmqpAdmin.class).deleteQueue(destination());
            await().untilAsserted(() ->
                    assertThat(health.health()).extracting("status").isEqualTo(Status.UNKNOWN));
        }
        await().until(() -> leader.listeners().startFailures() > 0);
        handleOneMore(leader);
        assertThat(term.isSurrendering()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "simple, default-requeue-rejected=false, COMMIT",
        "simple, default-requeue-rejected=false, FAIL",
        "simple, default-requeue-rejected=false, HIDE_FAILURE",
        "simple, retry.enabled=true, FAIL",
        "direct, retry.enabled=true, FAIL"
    })
    void aMessageThatOutlivesItsTermIsNotRejected(String kind, String setting, LateWork late) {
        String prefix = "spring.rabbitmq.listener.";
        aMessageThatOutlivesItsTermComesAgain(
                late,
                context -> {},
                prefix + "type=" + kind,
                prefix + kind + "." + setting,
                prefix + kind + ".retry.max-retries=0");
    }

    @Test
    void aMessageThatOutlivesItsTermInAListenerWithoutAChannelIsNotRejected() {
        aMessageThatOutlivesItsTermComesAgain(
                LateWork.COMMIT,
                context -> {},
                "plain-listener=true",
                "spring.rabbitmq.listener.simple.retry.enabled=true",
                "spring.rabbitmq.listener.simple.retry.max-retries=0");
    }

    /** A healthy message keeps the term open. Unless the failed message is requeued, its retry is the only copy. */
    @ParameterizedTest
    @CsvSource({
        "simple, auto, durable",
        "direct, auto, durable",
        "simple, manual, durable",
        "simple, auto, auto-delete",
        "direct, auto, auto-delete",
        "simple, auto, undeclared auto-delete",
        "simple, none, auto-delete"
    })
    void aMessageThatFailsInAHandOverIsHandledOnceDespiteRetries(String kind, String mode, String queue) {
        if (queue.endsWith("auto-delete")) {
            RABBIT.deleteWithConsumers(destination());
        }
        RABBIT.publish(destination(), "only declares the queue", 0);
        String prefix = "spring.rabbitmq.listener." + kind;
        String[] properties = {
            "spring.rabbitmq.listener.type=" + kind,
            prefix + ".acknowledge-mode=" + mode,
            "acknowledges-first=" + mode.equals("manual"),
            "undeclared=" + queue.startsWith("undeclared"),
            prefix + ".prefetch=1",
            prefix + ".retry.enabled=true",
            prefix + ".retry.initial-interval=50ms"
        };
        AtomicBoolean failed = new AtomicBoolean();
        CompletableFuture<Boolean> handOver = new CompletableFuture<>();
        ListeningReplica leader = start(
                (lease, text) -> {
                    if (text.equals("healthy")) {
                        await().until(() -> RABBIT.hasEnded(destination(), "failing"));
                    } else if (failed.compareAndSet(false, true)) {
                        await().until(handOver::isDone);
                        throw new IllegalStateException("fails once");
                    }
                },
                properties);
        await().until(() -> leader.listeners().stage() == Stage.STARTED);
        publish("failing");
        await().until(failed::get);
        publish("healthy");
        await().until(() -> leader.received().begun().size() == 2);

        leader.lease().rest(Duration.ofDays(1));
        await().until(() -> leader.listeners().running().isEmpty());
        handOver.complete(true);
        await().until(leader::isIdle);
        ListeningReplica next = startLeader("consumers=1");
        publish("later");
        await().until(() -> next.received().done().contains("later"));

        assertThat(List.of(leader, next))
                .flatMap(replica -> replica.received().done())
                .containsExactlyInAnyOrder("failing", "healthy", "later");
    }

    /** A healthy message keeps the term open beyond the failed message's back-off. */
    @ParameterizedTest
    @ValueSource(strings = {"simple", "direct"})
    void aStatefulRetryDuringAHandOverIsLeftToTheNextLeader(String kind) {
        String prefix = "spring.rabbitmq.listener." + kind;
        String[] properties = {
            "spring.rabbitmq.listener.type=" + kind,
            prefix + ".prefetch=1",
            prefix + ".retry.enabled=true",
            prefix + ".retry.stateless=false",
            prefix + ".retry.initial-interval=1ms"
        };
        AtomicBoolean failed = new AtomicBoolean();
        AtomicBoolean handOver = new AtomicBoolean();
        AtomicBoolean mayFinish = new AtomicBoolean();
        ListeningReplica leader = start(
                (lease, text) -> {
                    if (text.equals("healthy")) {
                        await().until(mayFinish::get);
                    } else if (failed.compareAndSet(false, true)) {
                        await().until(handOver::get);
                        throw new IllegalStateException("fails once");
                    }
                },
                properties);
        await().until(() -> leader.listeners().stage() == Stage.STARTED);
        publish("failing");
        await().until(failed::get);
        publish("healthy");
        await().until(() -> leader.received().begun().size() == 2);

        leader.lease().rest(Duration.ofDays(1));
        await().until(() -> leader.listeners().running().isEmpty());
        handOver.set(true);
        await().until(() -> leader.listeners().inFlight() == 1);
        Renewals.awaitSome(leader.lease());
        mayFinish.set(true);
        await().until(leader::isIdle);
        ListeningReplica next = startLeader(properties);
        publish("later");
        await().until(() -> next.received().done().containsAll(List.of("failing", "later")));

        assertThat(leader.received().done()).containsExactly("healthy");
        assertThat(next.received().done()).containsExactlyInAnyOrder("failing", "later");
    }

    /** Which the listener cannot handle. */
    private static void demandBatches(SmartLifecycle container, boolean demanded) {
        ((SimpleMessageListenerContainer) container).setConsumerBatchEnabled(demanded);
    }

    /** What a container may be given to listen with. */
    private enum Kind {
        PLAIN(false) {
            @Override
            MessageListener listener(Consumer<String> handler) {
                return message -> handler.accept(text(message));
            }
        },
        PLAIN_BATCH(true) {
            @Override
            MessageListener listener(Consumer<String> handler) {
                return (BatchMessageListener) messages -> messages.forEach(message -> handler.accept(text(message)));
            }
        },
        CHANNEL(false) {
            @Override
            MessageListener listener(Consumer<String> handler) {
                return (ChannelAwareMessageListener) (message, channel) -> {
                    assertThat(channel).isNotNull();
                    handler.accept(text(message));
                };
            }
        },
        CHANNEL_BATCH(true) {
            @Override
            MessageListener listener(Consumer<String> handler) {
                return (ChannelAwareBatchMessageListener) (messages, channel) -> {
                    assertThat(channel).isNotNull();
                    messages.forEach(message -> handler.accept(text(message)));
                };
            }
        };

        private final boolean batch;

        Kind(boolean batch) {
            this.batch = batch;
        }

        abstract MessageListener listener(Consumer<String> handler);

        private static String text(Message message) {
            return new String(message.getBody(), StandardCharsets.UTF_8);
        }
    }

    static class Plain implements MessageListener {
        private final Inbox inbox;

        Plain(Inbox inbox) {
            this.inbox = inbox;
        }

        @LeaderOnly
        @Override
        public void onMessage(Message message) {
            inbox.texts.add(Kind.text(message));
        }
    }

    static class OwnContainer {
        @Bean
        SimpleMessageListenerContainer own(
                ConnectionFactory connections,
                ObjectProvider<Plain> listener,
                @Value("${destination}-own") String source) {
            SimpleMessageListenerContainer container = new SimpleMessageListenerContainer(connections);
            container.setQueueNames(source);
            container.setReceiveTimeout(100);
            container.setMessageListener(listener.getObject());
            return container;
        }
    }

    @RabbitListener(id = "own", queues = "${destination}-own")
    static class Handlers {
        private final Inbox inbox;

        Handlers(Inbox inbox) {
            this.inbox = inbox;
        }

        @LeaderOnly
        @RabbitHandler
        public void receive(String text) {
            inbox.texts.add(text);
        }
    }
}
