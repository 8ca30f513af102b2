package io.leasehold.spring.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.spring.LeaderOnly;
import io.leasehold.spring.support.LateWork;
import io.leasehold.spring.support.ListenerContract;
import io.leasehold.spring.support.ListeningReplica;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.AcknowledgingMessageListener;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchMessageListener;
import org.springframework.kafka.listener.CommonContainerStoppingErrorHandler;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ConsumerAwareMessageListener;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.GenericMessageListener;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.adapter.FilteringMessageListenerAdapter;
import org.springframework.util.backoff.FixedBackOff;

class KafkaTest extends ListenerContract {
    private static final KafkaTechnology KAFKA = new KafkaTechnology();

    KafkaTest() {
        super(KAFKA);
    }

    @Test
    void aHandOverHandlesEachRecordOnceDespiteAutoCommit() {
        String autoCommit = "spring.kafka.consumer.enable-auto-commit=true";
        List<String> backlog = List.of("a", "b", "c", "d", "e");
        backlog.forEach(this::publish);
        ListeningReplica first = start(
                (lease, text) -> {
                    lease.rest(Duration.ofDays(1));
                    stepDownAndAwaitTheStop(lease);
                },
                autoCommit);
        await().until(() -> !first.received().done().isEmpty() && first.isIdle());
        ListeningReplica next = startLeader(autoCommit);
        publish("later");

        await().until(() -> next.received().done().contains("later"));
        await().untilAsserted(() -> assertThat(List.of(first, next))
                .flatMap(replica -> replica.received().done())
                .containsExactlyInAnyOrder("a", "b", "c", "d", "e", "later"));
    }

    @Test
    void aRefusedRecordIsNeitherSkippedNorSentElsewhere() {
        List<Object> recovered = new CopyOnWriteArrayList<>();
        CommonErrorHandler givesUpAtOnce =
                new DefaultErrorHandler((record, failure) -> recovered.add(record), new FixedBackOff(0, 0));
        refuseThenHandle(context -> context.registerBean(CommonErrorHandler.class, () -> givesUpAtOnce));
        assertThat(recovered).isEmpty();
    }

    @Test
    void aStopEndsAfterTheRecordAtHand() {
        for (int i = 0; i < 20; i++) {
            publishOneMore();
        }
        aStopEndsAfterTheMessageAtHand("spring.kafka.listener.concurrency=1");
    }

    @ParameterizedTest
    @EnumSource(Kind.class)
    void everyKindOfListenerIsGuardedAsItIs(Kind kind) {
        List<String> received = new CopyOnWriteArrayList<>();
        String topic = destination() + "-bean";
        KAFKA.publish(topic, "waiting");
        ListeningReplica replica;
        AbstractMessageListenerContainer<?, ?> container;
        try (LeaderLease other = holdElsewhere()) {
            replica = startWith(context -> registerContainer(context, topic, kind.listener(received::add)));
            container = replica.context().getBean(AbstractMessageListenerContainer.class);
            assertThat(replica.listeners().stopped()).contains("bean", "orders");
            replica.startUntilRefused(container);
            assertThat(received).isEmpty();
        }
        await().until(() -> received.contains("waiting"));
    }

    @Test
    void aStartThatFailsIsTriedAgain() {
        aStartThatFailsIsTriedAgain(KafkaTest::takeTheListenerAway);
    }

    @Test
    void aStartThatAlwaysFailsLeavesTheLeaseToAnother() {
        aStartThatAlwaysFailsLeavesTheLeaseToAnother(KafkaTest::takeTheListenerAway);
    }

    @Test
    void aFailedContainerIsRestartedAndThenLeavesTheLease() {
        aFailedContainerIsRestartedAndThenLeavesTheLease(
                container -> ((AbstractMessageListenerContainer<?, ?>) container)
                        .setCommonErrorHandler(new CommonContainerStoppingErrorHandler()));
    }

    @Test
    void theContainerOfAListenerBeanFollows() {
        theContainerOfAnAnnotatedMethodFollows(Plain.class, OwnContainer.class);
    }

    @Test
    void theContainerOfAHandlerMethodFollows() {
        theContainerOfAnAnnotatedMethodFollows(Handlers.class);
    }

    @ParameterizedTest
    @EnumSource(names = {"COMMIT", "FAIL", "HIDE_FAILURE"})
    void aRecordThatOutlivesItsTermIsNotRecovered(LateWork late) {
        List<Object> recovered = new CopyOnWriteArrayList<>();
        CommonErrorHandler givesUpAtOnce =
                new DefaultErrorHandler((record, failure) -> recovered.add(record), new FixedBackOff(0, 0));
        aMessageThatOutlivesItsTermComesAgain(
                late, context -> context.registerBean(CommonErrorHandler.class, () -> givesUpAtOnce));
        assertThat(recovered).isEmpty();
    }

    /** An id would move the listener to a new group, which by default begins behind the waiting records. */
    @Test
    void aListenerWithoutAnIdStaysInItsGroup() {
        String topic = destination() + "-own";
        IntStream.range(0, 100).forEach(number -> KAFKA.publish(topic, "waiting " + number));
        KAFKA.commitOffsets(destination(), topic);
        List<String> received = new CopyOnWriteArrayList<>();

        ListeningReplica replica =
                startWith(context -> context.registerBean("shop", WithoutId.class, () -> new WithoutId(received)));

        await().until(() -> received.size() >= 100);
        assertThat(replica.listeners().running()).contains("shop.receive");
    }

    private void refuseThenHandle(Consumer<GenericApplicationContext> customizer) {
        publish("waiting");
        ListeningReplica standby;
        try (LeaderLease other = holdElsewhere()) {
            standby = startWith(customizer);
            standby.startUntilRefused(standby.container());
            await().until(() -> !standby.container().isRunning());
            assertThat(standby.received().begun()).isEmpty();
        }
        await().until(() -> standby.received().done().contains("waiting"));
    }

    @SuppressWarnings("unchecked")
    private static void registerContainer(
            GenericApplicationContext context, String topic, GenericMessageListener<?> listener) {
        context.registerBean("bean", ConcurrentMessageListenerContainer.class, () -> {
            ContainerProperties properties = new ContainerProperties(topic);
            properties.setGroupId(topic);
            properties.setAckMode(ContainerProperties.AckMode.MANUAL);
            properties.setMessageListener(listener);
            return new ConcurrentMessageListenerContainer<>(context.getBean(ConsumerFactory.class), properties);
        });
    }

    private static void takeTheListenerAway(SmartLifecycle container, boolean away) {
        ContainerProperties properties = ((AbstractMessageListenerContainer<?, ?>) container).getContainerProperties();
        if (away) {
            properties.setMessageListener(new Away(Objects.requireNonNull(properties.getMessageListener())));
        } else if (properties.getMessageListener() instanceof Away taken) {
            properties.setMessageListener(taken.listener());
        }
    }

    private record Away(Object listener) {}

    /** What a container may be given to listen with. */
    private enum Kind {
        RECORD {
            @Override
            GenericMessageListener<?> listener(Consumer<String> handler) {
                return (MessageListener<String, String>) record -> handler.accept(record.value());
            }
        },
        ACKNOWLEDGING {
            @Override
            GenericMessageListener<?> listener(Consumer<String> handler) {
                return (AcknowledgingMessageListener<String, String>) (record, acknowledgment) -> {
                    assertThat(acknowledgment).isNotNull();
                    handler.accept(record.value());
                };
            }
        },
        CONSUMER_AWARE {
            @Override
            GenericMessageListener<?> listener(Consumer<String> handler) {
                return (ConsumerAwareMessageListener<String, String>) (record, consumer) -> {
                    assertThat(consumer).isNotNull();
                    handler.accept(record.value());
                };
            }
        },
        ACKNOWLEDGING_CONSUMER_AWARE {
            @Override
            GenericMessageListener<?> listener(Consumer<String> handler) {
                return (AcknowledgingConsumerAwareMessageListener<String, String>)
                        (record, acknowledgment, consumer) -> {
                            assertThat(acknowledgment).isNotNull();
                            assertThat(consumer).isNotNull();
                            handler.accept(record.value());
                        };
            }
        },
        BATCH {
            @Override
            GenericMessageListener<?> listener(Consumer<String> handler) {
                return (BatchMessageListener<String, String>) records -> handleAll(records, handler);
            }
        },
        BATCH_CONSUMER_AWARE {
            @Override
            GenericMessageListener<?> listener(Consumer<String> handler) {
                return (BatchConsumerAwareMessageListener<String, String>) (records, consumer) -> {
                    assertThat(consumer).isNotNull();
                    handleAll(records, handler);
                };
            }
        },
        BATCH_ACKNOWLEDGING_CONSUMER_AWARE {
            @Override
            GenericMessageListener<?> listener(Consumer<String> handler) {
                return (BatchAcknowledgingConsumerAwareMessageListener<String, String>)
                        (records, acknowledgment, consumer) -> {
                            assertThat(acknowledgment).isNotNull();
                            assertThat(consumer).isNotNull();
                            handleAll(records, handler);
                        };
            }
        };

        abstract GenericMessageListener<?> listener(Consumer<String> handler);

        private static void handleAll(List<ConsumerRecord<String, String>> records, Consumer<String> handler) {
            records.forEach(record -> handler.accept(record.value()));
        }
    }

    static class Plain implements MessageListener<String, String> {
        private final Inbox inbox;

        Plain(Inbox inbox) {
            this.inbox = inbox;
        }

        @LeaderOnly
        @Override
        public void onMessage(ConsumerRecord<String, String> record) {
            inbox.texts.add(record.value());
        }
    }

    static class OwnContainer {
        @Bean
        ConcurrentMessageListenerContainer<?, ?> own(
                ConsumerFactory<?, ?> consumers,
                ObjectProvider<Plain> listener,
                @Value("${destination}-own") String source) {
            ContainerProperties properties = new ContainerProperties(source);
            properties.setGroupId(source);
            properties.setMessageListener(new FilteringMessageListenerAdapter<>(listener.getObject(), record -> false));
            return new ConcurrentMessageListenerContainer<>(consumers, properties);
        }
    }

    @KafkaListener(id = "own", groupId = "${destination}-own", topics = "${destination}-own")
    static class Handlers {
        private final Inbox inbox;

        Handlers(Inbox inbox) {
            this.inbox = inbox;
        }

        @LeaderOnly
        @KafkaHandler
        public void receive(String text) {
            inbox.texts.add(text);
        }
    }

    record WithoutId(List<String> received) {
        @LeaderOnly
        @KafkaListener(topics = "${destination}-own", properties = "auto.offset.reset=latest")
        void receive(String text) {
            received.add(text);
        }
    }
}
