package io.leasehold.spring.pubsub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks the promises of batches in random histories with bad messages, outages, redeliveries and stops. The handler causes all
 * events during its calls, so the seed determines the history. A payload is the index of its delivery.
 */
@NullMarked
@Tag("search")
class RandomBatchesTest extends BatchFixture {
    private static final int CALLS = 200;

    private record Message(String id, boolean readable, int failingAttempts) {}

    private static final class Delivery {
        final Message message;
        final int attempt;
        List<String> replies = List.of();
        boolean stored;
        boolean failedAlone;
        boolean stopped;
        boolean redelivered;
        boolean hasSharedCall;
        boolean mustBeAlone;

        Delivery(Message message, int attempt) {
            this.message = message;
            this.attempt = attempt;
        }

        boolean awaitsCall() {
            return message.readable() && replies.isEmpty() && !failedAlone && !stored;
        }
    }

    private final Random random = new Random();
    private final List<Delivery> deliveries = new ArrayList<>();
    private final List<AssertionError> violations = new CopyOnWriteArrayList<>();
    private final AtomicInteger running = new AtomicInteger();
    private final CompletableFuture<CompletableFuture<Void>> lastStop = new CompletableFuture<>();
    private boolean hasDeadLetterPolicy;
    private boolean retriedInParts;
    private int maxSize;
    private int percentBad;
    private int outageUntilCall;

    static Stream<Arguments> seeds() {
        return IntStream.range(0, 40)
                .boxed()
                .flatMap(seed -> Stream.of(Arguments.of(seed, false), Arguments.of(seed, true)));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void callsKeepTheOrderAndOnlyALoneFailureOrAStopNacks(int seed, boolean splits) throws Exception {
        random.setSeed(seed);
        hasDeadLetterPolicy = seed % 2 == 0;
        maxSize = 2 + random.nextInt(39);
        percentBad = 1 + random.nextInt(15);
        PubSubListenerContainer container =
                PubSubListenerContainer.forBatches(pubSub.template, "orders", Integer.class, maxSize, this::call);
        start(splits ? container.splitOn(IllegalArgumentException.class) : container);

        deliverGoodMessage();
        lastStop.thenCompose(stop -> stop).get(1, TimeUnit.MINUTES);

        await().until(() -> deliveries.stream().noneMatch(each -> each.replies.isEmpty()));
        assertThat(violations).isEmpty();
        assertEachReplyIsJustified();
        assertThat(retriedInParts).as("a retry had several messages").isEqualTo(splits && maxSize > 2);
        assertThat(deliveries).anyMatch(each -> each.stored && each.attempt > 1).anyMatch(each -> each.failedAlone);
    }

    private synchronized void assertEachReplyIsJustified() {
        for (Delivery each : deliveries) {
            assertThat(each.replies).as(each.message.id()).containsExactly(each.stored ? "ack" : "nack");
            assertThat(each.stored || each.failedAlone || each.stopped || !each.message.readable())
                    .as("%s was nacked for a reason", each.message.id())
                    .isTrue();
        }
    }

    /** The container would treat a failed assertion as a bad message. */
    private void call(List<Integer> indexes) {
        try {
            assertThat(running.incrementAndGet()).as("running calls").isOne();
            checkAndHandle(indexes);
        } catch (AssertionError violation) {
            violations.add(violation);
            lastStop.completeExceptionally(violation);
        } finally {
            running.decrementAndGet();
        }
    }

    private synchronized void checkAndHandle(List<Integer> indexes) {
        // A list of one is retried if it shared its batch with unreadable messages.
        if (!calls.isEmpty() && calls.get(calls.size() - 1).equals(indexes)) {
            deliveries.get(indexes.get(0)).failedAlone = false;
        }
        calls.add(indexes);
        List<Delivery> batch = indexes.stream().map(deliveries::get).toList();
        assertThat(batch).hasSizeBetween(1, maxSize);
        assertThat(batch).as("the oldest deliveries").isEqualTo(pending().subList(0, batch.size()));

        if (batch.size() > 1) {
            checkSharedCall(batch);
        }
        if (calls.size() < CALLS) {
            causeEvents(batch);
        } else if (calls.size() == CALLS) {
            pending().forEach(each -> each.stopped = true);
            List<Stop> kinds = List.of(Stop.values());
            lastStop.complete(begin(kinds.get(random.nextInt(kinds.size()))));
        }

        if (calls.size() < outageUntilCall
                || batch.stream().anyMatch(each -> each.attempt <= each.message.failingAttempts())) {
            batch.get(0).failedAlone = batch.size() == 1;
            throw calls.size() < outageUntilCall
                    ? outageIn(batch)
                    : new IllegalArgumentException("The database refuses a row");
        }
        batch.forEach(each -> each.stored = true);
    }

    private void checkSharedCall(List<Delivery> batch) {
        assertThat(batch).as("a call after an outage").noneMatch(each -> each.mustBeAlone);
        if (batch.stream().anyMatch(each -> each.hasSharedCall)) {
            retriedInParts = true;
            assertThat(batch).as("a retry takes no new message").allMatch(each -> each.hasSharedCall);
            assertThat(calls.size())
                    .as("a part is retried only before the stop")
                    .isLessThanOrEqualTo(CALLS);
        }
        batch.forEach(each -> each.hasSharedCall = true);
    }

    private RuntimeException outageIn(List<Delivery> batch) {
        if (batch.size() > 1) {
            pending().forEach(each -> each.mustBeAlone = each.hasSharedCall);
        }
        return new IllegalStateException("The database is down");
    }

    private void causeEvents(List<Delivery> batch) {
        if (chance(2)) {
            outageUntilCall = calls.size() + random.nextInt(15);
        }
        if (chance(2)) {
            pending().forEach(each -> each.stopped = !batch.contains(each));
            PubSubListenerContainer container = leader.context().getBean(PubSubListenerContainer.class);
            container.stop();
            container.start();
        }
        for (Delivery each : List.copyOf(deliveries)) {
            if (each.replies.contains("nack") && !each.redelivered && each.attempt < 5 && chance(20)) {
                each.redelivered = true;
                deliver(each.message, each.attempt + 1);
            }
        }
        for (int count = chance(10) ? random.nextInt(2 * maxSize) : 0; count > 0; count--) {
            deliverNewMessage(!chance(2), chance(percentBad) ? 1 + random.nextInt(5) : 0);
        }
        // Ensures that there is another call.
        if (pending().equals(batch)) {
            deliverGoodMessage();
        }
    }

    private List<Delivery> pending() {
        return deliveries.stream().filter(Delivery::awaitsCall).toList();
    }

    private synchronized void deliverGoodMessage() {
        deliverNewMessage(true, 0);
    }

    private void deliverNewMessage(boolean readable, int failingAttempts) {
        deliver(new Message("id-" + deliveries.size(), readable, failingAttempts), 1);
    }

    private void deliver(Message message, int attempt) {
        String data = message.readable() ? Integer.toString(deliveries.size()) : "{";
        Delivery delivery = new Delivery(message, attempt);
        deliveries.add(delivery);
        Map<String, String> attributes =
                hasDeadLetterPolicy ? Map.of("googclient_deliveryattempt", Integer.toString(attempt)) : Map.of();
        delivery.replies = pubSub.deliver("orders", message.id(), data, attributes);
    }

    private boolean chance(int percent) {
        return random.nextInt(100) < percent;
    }
}
