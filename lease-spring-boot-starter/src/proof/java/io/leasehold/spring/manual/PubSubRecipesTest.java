package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import io.leasehold.spring.pubsub.PubSubListenerContainer;
import io.leasehold.spring.support.PubSubClient;
import io.leasehold.spring.support.PubSubServer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.GenericApplicationContext;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.ObjectMapper;

/** The recipes in pubsub.md, with the real client against {@link PubSubServer}. */
@NullMarked
class PubSubRecipesTest {
    private static final String FULL_NAME = "projects/billing/subscriptions/orders";
    private static final String TEA = "{\"number\": 1, \"text\": \"tea\"}";

    private final PubSubServer server = new PubSubServer();
    private final List<Order> orders = new CopyOnWriteArrayList<>();

    @AfterEach
    void closeServer() {
        server.close();
    }

    @Test
    void aFullNameSelectsTheSubscriptionOfAnotherProject(@TempDir Path directory) {
        server.publish(TEA);

        application(directory, OtherProject.class, orders::add).run(context -> {
            assertThat(context).hasNotFailed();
            await().until(() -> server.acknowledged().contains(TEA));

            assertThat(server.requestedSubscriptions()).containsExactly(FULL_NAME);
            assertThat(orders).containsExactly(new Order(1, "tea"));
        });
    }

    @Test
    void aFunctionReadsWithACertainMapper(@TempDir Path directory) {
        server.publish("{broken");
        server.publish(TEA);

        application(directory, Reading.class, orders::add).run(context -> {
            assertThat(context).hasNotFailed();
            await().until(() -> server.acknowledged().contains(TEA) && server.mostAttempts() > 1);

            assertThat(orders).containsExactly(new Order(1, "tea"));
        });
    }

    @Test
    void unreadableJsonIsDroppedButAFailedSaveIsRetried(@TempDir Path directory) {
        List<String> messages = List.of("{broken", "[1]", "null", "", TEA);
        messages.forEach(server::publish);
        OrderStore failsOnce = order -> {
            orders.add(order);
            if (orders.size() == 1) {
                throw new IllegalStateException("The database is down");
            }
        };

        application(directory, Dropping.class, failsOnce).run(context -> {
            assertThat(context).hasNotFailed();
            await().until(() -> server.acknowledged().containsAll(messages));

            assertThat(orders).containsExactly(new Order(1, "tea"), new Order(1, "tea"));
        });
    }

    @Test
    void theRecipeForThePrefetchLimitKeepsGooglesLimitInBytes(@TempDir Path directory) {
        long bytes = Objects.requireNonNull(
                Subscriber.Builder.getDefaultFlowControlSettings().getMaxOutstandingRequestBytes());

        Applications.configured(
                        application(directory, Reading.class, orders::add),
                        Manual.page("pubsub.md").code("yaml", "flow-control"))
                .run(context -> await().untilAsserted(() ->
                        assertThat(server.limits()).containsExactly(new PubSubServer.Limits(10_000, bytes))));
    }

    private ApplicationContextRunner application(Path directory, Class<?> recipe, OrderStore store) {
        return Applications.with("jackson.")
                .withPropertyValues("lease.file.path=" + directory)
                .withInitializer(context -> PubSubClient.connect((GenericApplicationContext) context, server.address()))
                .withBean(OrderStore.class, () -> store)
                .withUserConfiguration(recipe);
    }

    static class OtherProject {
        @Bean
        PubSubListenerContainer orders(PubSubTemplate template, OrderStore store) {
            return new PubSubListenerContainer(template, FULL_NAME, Order.class, store::save);
        }
    }

    static class Reading {
        @Bean
        PubSubListenerContainer orders(PubSubTemplate template, ObjectMapper mapper, OrderStore store) {
            return new PubSubListenerContainer(
                    template,
                    "orders",
                    message -> mapper.readValue(message.getData().toByteArray(), Order.class),
                    store::save);
        }
    }

    static class Dropping {
        private static final Logger LOG = LoggerFactory.getLogger(Dropping.class);

        @Bean
        PubSubListenerContainer orders(PubSubTemplate template, ObjectMapper mapper, OrderStore store) {
            return new PubSubListenerContainer(template, "orders", message -> {
                Order order;
                try {
                    order = mapper.readValue(message.getData().toStringUtf8(), Order.class);
                } catch (JacksonException unreadable) {
                    order = null;
                }
                if (order == null) {
                    LOG.warn("Dropping the unreadable message {}", message.getMessageId());
                } else {
                    store.save(order);
                }
            });
        }
    }
}
