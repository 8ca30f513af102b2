package io.leasehold.spring.manual;

import static io.leasehold.spring.manual.StoredOrders.awaitTakeover;
import static io.leasehold.spring.manual.StoredOrders.stored;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.manual.EventServer.Client;
import java.io.IOException;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;

/** The recipe for server-sent events. The timeout has its own thread, because an interrupt doesn't end {@code accept}. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("slow")
class OrderEventsTest {
    private static final String EVENT_STREAM = "text/event-stream; charset=utf-8";

    @AutoClose
    private final EventServer server = new EventServer();

    private final Recording recording = new Recording();
    private final OrderEvents events = new OrderEvents(server.uri(), recording.calls::add);

    @Test
    void everyEventIsStoredOnceAcrossDroppedConnectionsAndHandOvers() {
        ApplicationContextRunner instance = application();
        instance.run(first -> {
            Client client = server.accept();
            assertThat(client.lastEventId()).isEmpty();
            instance.run(second -> {
                client.answerInChunks().send(event(1) + event(2) + "id: 3\ndata: order");
                awaitStored(first, 2);
                client.close();

                try (Client again = acceptAfter(2)) {
                    again.answer(200, EVENT_STREAM).send(event(3) + "id: 4\ndata: order 4\n");
                }
                for (int last = 3; last < 7; last++) {
                    try (Client stalled = acceptAfter(last)) {
                        stalled.answerInChunks().send(event(last + 1) + "id: " + (last + 2) + "\ndata: ord");
                        awaitStored(first, last + 1);
                        (last % 2 == 1 ? first : second)
                                .getBean(LeaderLease.class)
                                .stepDown();
                        assertThat(stalled.isClosedByClient()).isTrue();
                        awaitTakeover(last % 2 == 1 ? second : first);
                    }
                }
                acceptAfter(7).close();

                assertThat(first.getBean(LeaderLease.class).requireEpoch()).isEqualTo(5);
                assertThat(stored(first))
                        .containsExactly("order 1", "order 2", "order 3", "order 4", "order 5", "order 6", "order 7");
            });
        });
    }

    /** Without an id in the request, this server begins at its newest event. */
    @Test
    void aFirstEventThatFailsLosesNothing() {
        AtomicInteger failures = new AtomicInteger(2);
        StoredOrders.instances()
                .withBean(
                        "failing",
                        OrderService.class,
                        () -> order -> {
                            if (failures.getAndDecrement() > 0) {
                                throw new IllegalStateException("The event has failed");
                            }
                            recording.calls.add(order);
                        },
                        definition -> definition.setPrimary(true))
                .withPropertyValues("orders.feed=" + server.uri())
                .withUserConfiguration(OrderEvents.class)
                .run(leader -> {
                    try (Client first = server.accept()) {
                        first.answerInChunks().send("id: 1\ndata: order\ndata: 1\n\n" + event(2) + event(3));
                        assertThat(first.isClosedByClient()).isTrue();
                    }
                    try (Client again = acceptAfter(1)) {
                        again.answer(200, EVENT_STREAM).send(event(2) + event(3));
                    }
                    acceptAfter(3).close();
                    assertThat(recording.calls).containsExactly("order\n1", "order 2", "order 3");
                });
    }

    @Test
    @ExtendWith(OutputCaptureExtension.class)
    void anOperatorSkipsAFirstEventWithThePositionFromALogWithoutItsContents(CapturedOutput log) {
        StoredOrders.instances()
                .withBean(
                        "failing",
                        OrderService.class,
                        () -> order -> {
                            if (order.contains("confidential")) {
                                throw new IllegalStateException("The event has failed");
                            }
                            recording.calls.add(order);
                        },
                        definition -> definition.setPrimary(true))
                .withPropertyValues("orders.feed=" + server.uri())
                .withBean("orderEvents", OrderEvents.class)
                .run(leader -> {
                    try (Client first = server.accept()) {
                        first.answerInChunks().send("id: 1\ndata: confidential\n\n" + event(2));
                        await().until(() -> log.toString().contains("attempt 2"));
                    }
                    assertThat(log).contains("The failed event or batch has the position \"1\"");

                    leader.getBean(LeaderLease.class).replaceState(Map.of("stream.orderEvents", "1"));

                    try (Client again = acceptAfter(1)) {
                        again.answer(200, EVENT_STREAM).send(event(2));
                    }
                    acceptAfter(2).close();
                    assertThat(recording.calls).containsExactly("order 2");
                    assertThat(log).doesNotContain("confidential");
                });
    }

    @Test
    void aFeedThatEndsEachIdleResponseHasNotFailed() {
        application().run(leader -> {
            for (int response = 0; response < 5; response++) {
                server.accept().answer(200, EVENT_STREAM).close();
            }
            LeaderLifecycle lifecycle = leader.getBean(LeaderLifecycle.class);
            assertThat(lifecycle.listeners().startFailures()).isZero();
            try (Client sixth = server.accept()) {
                assertThat(lifecycle.lease().requireEpoch()).isOne();
            }
        });
    }

    @Test
    void aStepDownClosesAConnectionThatHasNoResponseYet() {
        application().run(leader -> {
            try (Client client = server.accept()) {
                leader.getBean(LeaderLease.class).stepDown();
                assertThat(client.isClosedByClient()).isTrue();
            }
        });
    }

    @Test
    void aStalledConnectionIsReplacedAfterTheSilenceTimeout() {
        ApplicationContextRunner instance = application();
        instance.run(first -> {
            try (Client client = server.accept()) {
                client.answerInChunks().send(event(1));
                awaitStored(first, 1);
                first.close();
            }
        });
        instance.withPropertyValues("lease.silence-timeout=500ms", "lease.start-attempts=1000")
                .run(second -> {
                    for (int requests = 0; requests < 2; ) {
                        // After a pause of the machine, the client may time out before it has sent its request.
                        try (Client stalled = server.accept()) {
                            requests += stalled.lastEventId().equals(Optional.of("1")) ? 1 : 0;
                            assertThat(stalled.answerInChunks().isClosedByClient())
                                    .isTrue();
                        } catch (SocketException closedEarly) {
                            requests++;
                        }
                    }
                    assertThat(stored(second)).containsExactly("order 1");
                });
    }

    @Test
    void anEmptyIdIsAPositionThatSendsNoHeader() {
        application().run(leader -> {
            try (Client client = server.accept()) {
                client.answer(200, EVENT_STREAM).send(event(1) + "id\ndata: order 2\n\n");
            }
            try (Client again = server.accept()) {
                assertThat(again.lastEventId()).isEmpty();
                assertThat(stored(leader)).containsExactly("order 1", "order 2");
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"\n", "\r\n", "\r"})
    void theLinesOfAnEventAreJoined(String lineEnd) throws Exception {
        String body = "event: order\ndata: a: 1\ndata\n: comment\ndata:  é\ndata:b\nid:7\nretry: 5\n\n";

        assertThat(read(body.replace("\n", lineEnd))).containsExactly("alive", "a: 1\n\n é\nb", "handled 7");
    }

    @Test
    void aByteOrderMarkDoesNotHideTheFirstField() throws Exception {
        assertThat(read("\uFEFFdata: tea\nid: 1\n\n")).containsExactly("tea", "handled 1");
    }

    @Test
    void anEventThatIsCutOffAtAnyByteIsNotHandled() throws Exception {
        String event = "id: 12\ndata: thé\ndata: milk\n\n";
        for (int bytes = 0; bytes < event.getBytes(UTF_8).length; bytes++) {
            assertThat(read(event, bytes)).as("after %s bytes", bytes).isEmpty();
        }
        assertThat(read(event)).containsExactly("thé\nmilk", "handled 12");
    }

    @Test
    void aCommentIsAKeepAliveThatDoesNotCommitTheIdOfAnUnfinishedEvent() throws Exception {
        assertThat(read("id: 1\n: ping\n")).containsExactly("alive");
    }

    @Test
    void anIdWithoutDataMovesThePosition() throws Exception {
        assertThat(read("id: 9\n\n")).containsExactly("alive at 9");
    }

    @Test
    void anEventWithoutAnIdKeepsThePosition() throws Exception {
        assertThat(read("data: tea\n\nid: 6\ndata: milk\n\ndata: sugar\n\n"))
                .containsExactly("tea", "handled 5", "milk", "handled 6", "sugar", "handled 6");
    }

    @ParameterizedTest
    @CsvSource({"503, text/event-stream", "302, text/event-stream", "200, text/html"})
    void anotherStatusOrContentTypeIsAFailure(int status, String type) throws Exception {
        FutureTask<List<String>> reading = beginReading();
        try (Client client = server.accept()) {
            client.answer(status, type).send(event(6));
        }

        assertThatThrownBy(reading::get).hasRootCauseMessage("The feed answered with " + status + " " + type);
        assertThat(recording.calls).isEmpty();
    }

    private ApplicationContextRunner application() {
        return StoredOrders.instances()
                .withPropertyValues("orders.feed=" + server.uri())
                .withUserConfiguration(OrderEvents.class);
    }

    private static String event(int number) {
        return "id: " + number + "\ndata: order " + number + "\n\n";
    }

    private Client acceptAfter(int number) throws IOException {
        Client client = server.accept();
        assertThat(client.lastEventId()).contains(Integer.toString(number));
        return client;
    }

    private static void awaitStored(ApplicationContext context, int count) {
        await().until(() -> stored(context).size() >= count);
    }

    private List<String> read(String body) throws Exception {
        return read(body, Integer.MAX_VALUE);
    }

    /** Returns what the recipe does with the first bytes of a body, after it has reported the response as a keep-alive. */
    private List<String> read(String body, int bytes) throws Exception {
        FutureTask<List<String>> reading = beginReading();
        try (Client client = acceptAfter(5)) {
            client.answer(200, EVENT_STREAM).send(body, bytes);
        }
        List<String> calls = reading.get();
        assertThat(calls.remove(0)).isEqualTo("alive");
        return calls;
    }

    private FutureTask<List<String>> beginReading() {
        FutureTask<List<String>> reading = new FutureTask<>(() -> {
            events.read(recording);
            return recording.calls;
        });
        new Thread(reading).start();
        return reading;
    }

    /** A reading at position 5 that lists the calls. */
    private static final class Recording implements LeaderStream.Reading {
        private final List<String> calls = new ArrayList<>();

        @Override
        public Optional<String> position() {
            return Optional.of("5");
        }

        @Override
        public <C extends AutoCloseable> C closeOnStop(C connection) {
            return connection;
        }

        @Override
        public void handle(String position, Runnable work) {
            work.run();
            calls.add("handled " + position);
        }

        @Override
        public void keepAlive(String position) {
            calls.add("alive at " + position);
        }

        @Override
        public void keepAlive() {
            calls.add("alive");
        }

        @Override
        public void forgetPosition(String replacement) {
            forgetPosition();
        }

        @Override
        public void forgetPosition() {
            calls.add("forgotten");
        }

        @Override
        public int partition() {
            return 0;
        }

        @Override
        public long epoch() {
            return 1;
        }
    }
}
