package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.core.subscriber.PubSubSubscriberTemplate;
import com.google.cloud.spring.pubsub.support.converter.JacksonPubSubMessageConverter;
import com.google.pubsub.v1.PubsubMessage;
import io.leasehold.LeaderLease;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.support.MockPubSub;
import io.leasehold.spring.support.StarterAutoConfigurations;
import io.leasehold.store.LeaseConfigurationException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.util.function.ThrowingConsumer;
import org.springframework.util.function.ThrowingFunction;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/** What the container does with one message, and which lease it follows. */
@NullMarked
@ExtendWith(OutputCaptureExtension.class)
class PubSubListenerContainerTest {
    private static final String TEA = "{\"itemName\": \"tea\"}";

    record Order(String itemName) {}

    private final MockPubSub pubSub = new MockPubSub();
    private final List<Object> handled = new CopyOnWriteArrayList<>();

    private final ApplicationContextRunner starter = new ApplicationContextRunner()
            .withConfiguration(StarterAutoConfigurations.all())
            .withPropertyValues("spring.application.name=shop", "lease.store=none");

    @Test
    void aRecordIsReadAsJsonWithoutAConverterBean() {
        asLeader(with(Order.class, handled::add), context -> {
            assertThat(pubSub.deliver("orders", "{\"itemName\": \"thé\", \"addedLater\": 1}"))
                    .isEqualTo("ack");
            assertThat(handled).containsExactly(new Order("thé"));
        });
    }

    @Test
    void textIsNotReadAsJson() {
        asLeader(with(String.class, handled::add), context -> {
            assertThat(pubSub.deliver("orders", "two teas")).isEqualTo("ack");
            assertThat(handled).containsExactly("two teas");
        });
    }

    @Test
    void theApplicationsMapperReadsTheJson() {
        asLeader(
                with(Order.class, handled::add).withBean(JsonMapper.class, PubSubListenerContainerTest::snakeCase),
                context -> {
                    assertThat(pubSub.deliver("orders", "{\"item_name\": \"tea\"}"))
                            .isEqualTo("ack");
                    assertThat(handled).containsExactly(new Order("tea"));
                });
    }

    @Test
    void theTemplatesOwnConverterComesFirst() {
        PubSubSubscriberTemplate subscribers = mock();
        when(subscribers.getMessageConverter()).thenReturn(new JacksonPubSubMessageConverter(snakeCase()));
        when(pubSub.template.getPubSubSubscriberTemplate()).thenReturn(subscribers);

        asLeader(with(Order.class, handled::add).withBean(JsonMapper.class), context -> {
            assertThat(pubSub.deliver("orders", "{\"item_name\": \"tea\"}")).isEqualTo("ack");
            assertThat(handled).containsExactly(new Order("tea"));
        });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "confidential",
                "",
                "null",
                "[\"confidential\"]",
                "{\"itemName\": \"confidential\"",
                "{} confidential"
            })
    void aMessageThatCannotBeConvertedIsNackedAndNotQuoted(String data, CapturedOutput output) {
        asLeader(with(Order.class, handled::add), context -> {
            assertThat(pubSub.deliver("orders", data)).isEqualTo("nack");
            assertThat(pubSub.deliver("orders", TEA)).isEqualTo("ack");

            assertThat(handled).containsExactly(new Order("tea"));
            assertThat(output)
                    .contains(
                            "Listener listener failed to handle the message id-1",
                            "can't be converted to " + Order.class.getName())
                    .doesNotContain("confidential");
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"unchecked", "checked", "error"})
    void aFailedHandlerNacksAndKeepsTheLease(String kind, CapturedOutput output) {
        ThrowingConsumer<String> handler = text -> {
            switch (text) {
                case "unchecked" -> throw new IllegalStateException("out of tea");
                case "checked" -> throw new IOException("out of tea");
                case "error" -> throw new NoClassDefFoundError("out of tea");
                default -> handled.add(text);
            }
        };
        asLeader(with(String.class, handler), context -> {
            assertThat(pubSub.deliver("orders", kind)).isEqualTo("nack");
            assertThat(pubSub.deliver("orders", "milk")).isEqualTo("ack");

            assertThat(output).contains("failed to handle the message id-1", "out of tea");
            assertThat(context.getBean(LeaderLifecycle.class).listeners().inFlight())
                    .isZero();
            assertThat(context.getBean(LeaderLease.class).requireEpoch()).isOne();
        });
    }

    @Test
    void aFunctionReadsAGenericTypeAndTheAttributes() {
        ThrowingFunction<PubsubMessage, ?> reader = message -> Map.entry(
                message.getAttributesOrThrow("shop"),
                snakeCase().readValue(message.getData().toByteArray(), new TypeReference<List<Order>>() {}));

        asLeader(readingWith(reader).withBean(JsonMapper.class), context -> {
            assertThat(pubSub.deliver("orders", "[{\"item_name\": \"tea\"}]", Map.of("shop", "north")))
                    .isEqualTo("ack");

            assertThat(handled).containsExactly(Map.entry("north", List.of(new Order("tea"))));
        });
    }

    @ParameterizedTest
    @CsvSource({
        "checked, IOException",
        "unchecked, NumberFormatException",
        "null, the result is null",
        "json, in the field '*.itemName'"
    })
    @SuppressWarnings("NullAway")
    void aFailureOfTheFunctionIsNackedAndNotQuoted(String kind, String problem, CapturedOutput output) {
        ThrowingFunction<PubsubMessage, @Nullable Object> reader = message -> switch (kind) {
            case "checked" -> throw new IOException(message.getData().toStringUtf8());
            case "unchecked" -> Integer.valueOf(message.getData().toStringUtf8());
            case "json" ->
                JsonMapper.shared()
                        .readValue(message.getData().toByteArray(), new TypeReference<Map<String, Order>>() {});
            default -> null;
        };

        asLeader(readingWith(reader), context -> {
            assertThat(pubSub.deliver("orders", "{\"confidential\": {\"itemName\": [\"confidential\"]}}"))
                    .isEqualTo("nack");

            assertThat(handled).isEmpty();
            assertThat(output)
                    .contains("can't be converted by the container's function", problem)
                    .doesNotContain("confidential");
        });
    }

    @Test
    void aHandlerCanStopItsOwnContainer() {
        CompletableFuture<PubSubListenerContainer> container = new CompletableFuture<>();
        asLeader(with(String.class, text -> container.join().stop()), context -> {
            container.complete(context.getBean(PubSubListenerContainer.class));

            assertThat(pubSub.deliver("orders", "last")).isEqualTo("ack");
            assertThat(pubSub.deliver("orders", "prefetched")).isEqualTo("nack");
        });
    }

    @Test
    void withSeveralLeasesItHasToNameOne() {
        with(String.class, handled::add)
                .withPropertyValues("lease.leases.orders=", "lease.leases.payments=")
                .run(context -> assertThat(context)
                        .getFailure()
                        .rootCause()
                        .hasMessageContainingAll("'listener' names no lease", "[orders, payments]", "@LeaderOnly"));
        assertThat(pubSub.open()).isEmpty();
    }

    @Test
    void aLeaseWithPartitionsDoesNotCountAsAChoice() {
        asLeader(
                with(String.class, handled::add)
                        .withPropertyValues("lease.leases.orders=", "lease.leases.feeds.partitions=2"),
                context -> assertThat(context.getBean(LeaderLifecycle.class)
                                .listeners()
                                .running())
                        .containsExactly("listener"));
    }

    @Test
    void withoutALeaderItDoesNotRunEverywhere() {
        assertRefused(with(String.class, handled::add).withPropertyValues("lease.leases.feeds.partitions=2"));
    }

    @Test
    void inAChildContextItDoesNotRunEverywhere() {
        starter.run(parent -> assertRefused(with(String.class, handled::add).withParent(parent)));
    }

    @Test
    void aContainerThatIsNoBeanDoesNotStart() {
        PubSubListenerContainer container = new PubSubListenerContainer(pubSub.template, "orders", handled::add);

        assertThatThrownBy(container::start).hasMessageContainingAll("'orders'", "@Bean");
        assertThat(pubSub.open()).isEmpty();
    }

    @Test
    void aSubscriptionNeedsAName() {
        assertThatThrownBy(() -> new PubSubListenerContainer(pubSub.template, " ", handled::add))
                .hasMessage("The subscription must have a name");
    }

    @Test
    void withTheStarterTurnedOffItRunsAndItsStopWaitsForTheRunningMessage() {
        CompletableFuture<Boolean> stopped = new CompletableFuture<>();
        CompletableFuture<PubSubListenerContainer> container = new CompletableFuture<>();
        ThrowingConsumer<String> handler = text -> {
            container.join().stop(() -> stopped.complete(!handled.isEmpty()));
            await().until(() -> pubSub.open().isEmpty());
            handled.add(text);
        };
        with(String.class, handler).withPropertyValues("lease.enabled=false").run(context -> {
            container.complete(context.getBean(PubSubListenerContainer.class));

            assertThat(pubSub.deliver("orders", "tea")).isEqualTo("ack");
            assertThat(stopped.join()).as("stopped after the message").isTrue();
        });
    }

    @Test
    void anInstanceThatIsNoCandidateStartsWithoutSubscribing() {
        with(String.class, handled::add)
                .withPropertyValues("lease.candidate=false")
                .run(context -> {
                    assertThat(context.getBean(LeaderLifecycle.class)
                                    .listeners()
                                    .stopped())
                            .containsExactly("listener");
                    assertThat(pubSub.open()).isEmpty();
                });
    }

    @Test
    void aTestsBareMockOfTheTemplateIsEnough() {
        PubSubTemplate bare = mock();
        starter.withBean(
                        PubSubListenerContainer.class,
                        () -> new PubSubListenerContainer(bare, "orders", Order.class, handled::add))
                .run(context -> {
                    LeaderLifecycle lifecycle = context.getBean(LeaderLifecycle.class);
                    await().until(() -> !lifecycle.listeners().running().isEmpty());
                    assertThat(lifecycle.listeners().startFailures()).isZero();
                });
    }

    private <T> ApplicationContextRunner with(Class<T> type, ThrowingConsumer<? super T> handler) {
        return starter.withBean(
                "listener",
                PubSubListenerContainer.class,
                () -> new PubSubListenerContainer(pubSub.template, "orders", type, handler));
    }

    private ApplicationContextRunner readingWith(ThrowingFunction<PubsubMessage, ?> reader) {
        return starter.withBean(
                PubSubListenerContainer.class,
                () -> new PubSubListenerContainer(pubSub.template, "orders", reader, handled::add));
    }

    private void asLeader(ApplicationContextRunner application, Consumer<ApplicationContext> test) {
        application.run(context -> {
            assertThat(context).hasNotFailed();
            await().until(() -> pubSub.open().contains("orders"));
            test.accept(context);
        });
        assertThat(pubSub.open()).isEmpty();
    }

    private void assertRefused(ApplicationContextRunner application) {
        application.run(context -> assertThat(context)
                .getFailure()
                .rootCause()
                .isInstanceOf(LeaseConfigurationException.class)
                .hasMessageContaining("'listener' follows no lease"));
        assertThat(pubSub.open()).isEmpty();
    }

    private static JsonMapper snakeCase() {
        return JsonMapper.builder()
                .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                .build();
    }
}
