package io.leasehold.spring.pubsub;

import com.google.cloud.pubsub.v1.Subscriber;
import com.google.cloud.spring.pubsub.core.PubSubTemplate;
import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import io.leasehold.internal.Workers;
import io.leasehold.spring.pubsub.OrderShop.Order;
import io.leasehold.spring.pubsub.OrderShop.OrderStore;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.dao.DataIntegrityViolationException;
import tools.jackson.databind.json.JsonMapper;

/** The ways to receive orders that {@link PubSubBenchmark} compares. The plain ones run without the starter, so they have no fence. */
@NullMarked
enum OrderReceiver {
    PLAIN,
    PLAIN_BATCHES,
    CONTAINER,
    BATCHES,
    SPLIT_BATCHES;

    private static final int BATCH_SIZE = 100;

    /** The receiver that does the same work without the starter. */
    OrderReceiver baseline() {
        return switch (this) {
            case CONTAINER, PLAIN -> PLAIN;
            case BATCHES, SPLIT_BATCHES, PLAIN_BATCHES -> PLAIN_BATCHES;
        };
    }

    /** Closing the result stops the receiver and its application. */
    AutoCloseable start(SpringApplicationBuilder shop, Function<OrderStore, Consumer<List<Order>>> work) {
        if (this != PLAIN && this != PLAIN_BATCHES) {
            ApplicationContextInitializer<GenericApplicationContext> listener = context -> context.registerBean(
                    PubSubListenerContainer.class,
                    () -> container(
                            context.getBean(PubSubTemplate.class), work.apply(context.getBean(OrderStore.class))));
            return shop.initializers(listener).run();
        }
        ConfigurableApplicationContext context = shop.run("--lease.enabled=false");
        Consumer<List<Order>> handler = work.apply(context.getBean(OrderStore.class));
        BlockingQueue<BasicAcknowledgeablePubsubMessage> queue = new LinkedBlockingQueue<>();
        Future<?> batching = Workers.SHARED.submit(() -> handleBatches(queue, handler));
        Subscriber subscriber = context.getBean(PubSubTemplate.class)
                .subscribe("orders", this == PLAIN ? message -> handle(List.of(message), handler) : queue::add);
        return () -> {
            subscriber.stopAsync().awaitTerminated(1, TimeUnit.MINUTES);
            batching.cancel(true);
            context.close();
        };
    }

    private PubSubListenerContainer container(PubSubTemplate template, Consumer<List<Order>> handler) {
        if (this == CONTAINER) {
            return new PubSubListenerContainer(
                    template, "orders", Order.class, order -> handler.accept(List.of(order)));
        }
        PubSubListenerContainer batches =
                PubSubListenerContainer.forBatches(template, "orders", Order.class, BATCH_SIZE, handler::accept);
        return this == SPLIT_BATCHES ? batches.splitOn(DataIntegrityViolationException.class) : batches;
    }

    private static void handleBatches(
            BlockingQueue<BasicAcknowledgeablePubsubMessage> queue, Consumer<List<Order>> handler) {
        try {
            while (true) {
                List<BasicAcknowledgeablePubsubMessage> batch = new ArrayList<>(List.of(queue.take()));
                queue.drainTo(batch, BATCH_SIZE - 1);
                handle(batch, handler);
            }
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }

    /** Retries the messages of a failed batch one by one. */
    private static void handle(List<BasicAcknowledgeablePubsubMessage> messages, Consumer<List<Order>> handler) {
        try {
            handleAndAcknowledge(messages, handler);
        } catch (DataIntegrityViolationException refused) {
            if (messages.size() == 1) {
                Future<Void> unused = messages.get(0).nack();
            } else {
                messages.forEach(message -> handle(List.of(message), handler));
            }
        }
    }

    private static void handleAndAcknowledge(
            List<BasicAcknowledgeablePubsubMessage> messages, Consumer<List<Order>> handler) {
        List<Order> orders = new ArrayList<>(messages.size());
        for (BasicAcknowledgeablePubsubMessage message : messages) {
            orders.add(JsonMapper.shared()
                    .readValue(message.getPubsubMessage().getData().toByteArray(), Order.class));
        }
        handler.accept(orders);
        for (BasicAcknowledgeablePubsubMessage message : messages) {
            Future<Void> unused = message.ack();
        }
    }
}
