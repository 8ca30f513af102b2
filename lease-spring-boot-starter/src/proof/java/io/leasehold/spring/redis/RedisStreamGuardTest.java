package io.leasehold.spring.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.memory.MemoryStores;
import io.leasehold.redis.RedisServer;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.stream.Consumer;
import org.springframework.data.redis.connection.stream.MapRecord;
import org.springframework.data.redis.connection.stream.ReadOffset;
import org.springframework.data.redis.connection.stream.StreamOffset;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;

/** What is particular to streams of Redis, with a real server. */
@ExtendWith(OutputCaptureExtension.class)
class RedisStreamGuardTest {
    private static final RedisServer SERVER = new RedisServer();

    private final LeaseStore store = MemoryStores.lease();
    private final LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null);
    private final List<String> handled = new CopyOnWriteArrayList<>();

    @BeforeAll
    static void startServer() throws Exception {
        SERVER.start();
    }

    @AfterAll
    static void stopServer() throws Exception {
        SERVER.close();
    }

    @BeforeEach
    void flush() {
        SERVER.command("FLUSHALL");
    }

    @AfterEach
    void closeOther() {
        other.close();
    }

    @Test
    void aRefusedEntryStaysPendingInItsGroup(CapturedOutput output) {
        SERVER.command("XGROUP", "CREATE", "orders", "group", "$", "MKSTREAM");
        other.start();
        await().until(other::isHeld);
        try (Replica replica = startStream(false)) {
            StreamMessageListenerContainer<?, ?> container =
                    replica.context().getBean(StreamMessageListenerContainer.class);
            assertThat(container.isAutoStartup()).isFalse();
            container.start();
            await().until(() -> {
                container.start();
                SERVER.command("XADD", "orders", "*", "text", "confidential");
                return replica.listeners().refusedMessages() > 0;
            });
            await().until(() -> !container.isRunning());
            assertThat(handled).isEmpty();
            assertThat(isPending()).isTrue();
            assertThat(output)
                    .containsOnlyOnce("does not hold the lease; it is refused")
                    .doesNotContain("confidential");
        }
    }

    @Test
    void aGroupIsConsumedFromInTheFifthTermLikeInTheFirst() {
        SERVER.command("XGROUP", "CREATE", "orders", "group", "$", "MKSTREAM");
        try (Replica replica = startStream(true)) {
            for (int term = 1; term <= 5; term++) {
                String text = "message " + term;
                awaitStarted(replica);
                SERVER.command("XADD", "orders", "*", "text", text);
                await().until(() -> handled.contains(text));
                replica.context().stop();
                replica.context().start();
            }
            assertThat(handled).hasSize(5);
        }
    }

    @Test
    void aSubscriptionThatAnErrorHasEndedIsResumedInTheNextTerm() {
        try (Replica replica = startStream(true)) {
            for (int term = 1; term <= 3; term++) {
                String text = "message " + term;
                awaitStarted(replica);
                SERVER.command("XGROUP", "CREATE", "orders", "group", "$", "MKSTREAM");
                replica.context().stop();
                replica.context().start();
                awaitStarted(replica);
                SERVER.command("XADD", "orders", "*", "text", text);
                await().until(() -> handled.contains(text));
                SERVER.command("DEL", "orders");
            }
        }
    }

    @Test
    void automaticAcknowledgementIsRefusedOnlyInAContainerThatFollowsALease() {
        SERVER.command("XGROUP", "CREATE", "orders", "group", "$", "MKSTREAM");

        assertThatThrownBy(() -> startStream(true, "lease.listeners=orders").close())
                .hasStackTraceContaining("acknowledges entries when it reads them")
                .hasStackTraceContaining("add 'orders' to lease.accept-loss");
        startStream(true, "lease.listeners=").close();
    }

    @Test
    void aLateSubscriptionWithAutomaticAcknowledgementIsAccepted() {
        SERVER.command("XGROUP", "CREATE", "orders", "group", "$", "MKSTREAM");
        try (Replica replica = startStream(false)) {
            Subscriber late = new Subscriber((GenericApplicationContext) replica.context(), true, handled);

            assertThatCode(late::afterSingletonsInstantiated).doesNotThrowAnyException();
        }
    }

    /** A message that comes earlier may be refused, and is lost to a subscription that acknowledges by itself. */
    private static void awaitStarted(Replica replica) {
        await().until(() -> replica.listeners().stage() == Stage.STARTED);
    }

    /** A guarded container, which another bean subscribes with. */
    private Replica startStream(boolean automatic) {
        return startStream(automatic, automatic ? "lease.accept-loss=orders" : "lease.accept-loss=");
    }

    private Replica startStream(boolean automatic, String property) {
        return Replica.start(store, context -> {
            TestPropertyValues.of(property).applyTo(context);
            connect(context);
            context.registerBean(
                    "orders",
                    StreamMessageListenerContainer.class,
                    () -> GuardedStreamMessageListenerContainer.of(StreamMessageListenerContainer.create(
                            context.getBean(RedisConnectionFactory.class), RedisStreamTechnology.options())));
            context.registerBean(Subscriber.class, () -> new Subscriber(context, automatic, handled));
        });
    }

    private static void connect(GenericApplicationContext context) {
        context.registerBean(
                RedisConnectionFactory.class, () -> new LettuceConnectionFactory("127.0.0.1", SERVER.port()));
    }

    /** An entry that is delivered already is the first of a group's pending ones. */
    private static boolean isPending() {
        return SERVER.command("XPENDING", "orders", "group", "-", "+", "1").equals("*1");
    }

    private static final class Subscriber implements SmartInitializingSingleton {
        private final GenericApplicationContext context;
        private final boolean automatic;
        private final List<String> handled;

        Subscriber(GenericApplicationContext context, boolean automatic, List<String> handled) {
            this.context = context;
            this.automatic = automatic;
            this.handled = handled;
        }

        @Override
        @SuppressWarnings("unchecked")
        public void afterSingletonsInstantiated() {
            StreamMessageListenerContainer<String, MapRecord<String, String, String>> container =
                    context.getBean(StreamMessageListenerContainer.class);
            StreamOffset<String> offset = StreamOffset.create("orders", ReadOffset.lastConsumed());
            Consumer consumer = Consumer.from("group", "replica");
            if (automatic) {
                container.receiveAutoAck(
                        consumer, offset, entry -> handled.add(entry.getValue().get("text")));
            } else {
                container.receive(
                        consumer, offset, entry -> handled.add(entry.getValue().get("text")));
            }
        }
    }
}
