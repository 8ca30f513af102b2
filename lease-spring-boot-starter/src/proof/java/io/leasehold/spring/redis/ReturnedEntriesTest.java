package io.leasehold.spring.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.TestClock;
import io.leasehold.memory.MemoryStores;
import io.leasehold.redis.RedisServer;
import io.leasehold.spring.ListenersStatus.Stage;
import io.leasehold.spring.support.LeaderOnlyService;
import io.leasehold.spring.support.Replica;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.Lifecycle;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.stream.ReadOffset;
import org.springframework.data.redis.connection.stream.RecordId;
import org.springframework.data.redis.connection.stream.StreamOffset;
import org.springframework.data.redis.core.StreamOperations;
import org.springframework.data.redis.core.StringRedisTemplate;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.StreamReadRequest;

/** A consumer group on a real server. Each instance has a consumer name of its own. */
@NullMarked
class ReturnedEntriesTest {
    @AutoClose
    private static final RedisServer SERVER = new RedisServer();

    private final String stream = "orders-" + UUID.randomUUID();
    private final LeaseStore store = MemoryStores.lease();
    private final TestClock clock = TestClock.running();
    private final LettuceConnectionFactory client = new LettuceConnectionFactory("127.0.0.1", SERVER.port());
    private final List<Replica> replicas = new ArrayList<>();
    private final List<String> begun = new CopyOnWriteArrayList<>();
    private final List<String> handled = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Boolean> proceed = new CompletableFuture<>();
    private int subscriptions = 1;
    private String selected = "orders";

    enum Acknowledgement {
        BY_LISTENER,
        AUTOMATIC,
        NEVER
    }

    @BeforeAll
    static void startServer() throws Exception {
        SERVER.start();
    }

    @BeforeEach
    void createGroup() {
        client.start();
        SERVER.command("XGROUP", "CREATE", stream, "group", "$", "MKSTREAM");
        SERVER.command("ACL", "SETUSER", stream, "on", ">secret", "~*", "+@all");
    }

    @AfterEach
    void close() {
        proceed.complete(true);
        replicas.forEach(Replica::close);
        client.destroy();
    }

    @ParameterizedTest
    @EnumSource
    void theNextLeaderHandlesWhatAHandOverLeftPending(Acknowledgement mode) {
        add("of another consumer");
        SERVER.command("XREADGROUP", "GROUP", "group", "another", "STREAMS", stream, ">");
        add("a", "b", "c");

        failInAHandOver(mode, "b");
        start(mode, text -> {});

        assertHandled("a", "b", "c");
        assertThat(pending()).containsEntry("another", 1L);
        if (mode != Acknowledgement.NEVER) {
            await().until(() -> pending().size() == 1);
        }
    }

    @ParameterizedTest
    @EnumSource
    void theLeaderHandlesWhatAFrozenLeaderReturnsLater(Acknowledgement mode) {
        add("a", "b", "c");
        Replica frozen = freezeAt("a", mode);

        proceed.complete(true);

        await().until(() -> handled.contains("c") && frozen.listeners().inFlight() == 0);
        assertHandled("a", "b", "c");
    }

    @Test
    void anEntryThatTheApplicationHasClaimedDuringAFreezeStaysWithIt() {
        List<RecordId> ids = add("a", "claimed", "read again", "d");
        freezeAt("a", Acknowledgement.BY_LISTENER);
        streams().claim(stream, "group", "recovery", Duration.ZERO, ids.get(1));
        streams().claim(stream, "group", "instance 0", Duration.ZERO, ids.get(2));

        proceed.complete(true);

        await().until(() -> handled.contains("d"));
        assertHandled("a", "d");
        await().until(() -> pending().equals(Map.of("recovery", 1L, "instance 0", 1L)));
    }

    @ParameterizedTest
    @EnumSource(names = {"BY_LISTENER", "AUTOMATIC"})
    void aReturnThatFailsIsRetried(Acknowledgement mode) {
        add("a", "b");
        SERVER.command("ACL", "SETUSER", stream, "-xclaim");
        failInAHandOver(mode, "a");
        start(mode, text -> {});
        assertHandled();

        SERVER.command("ACL", "SETUSER", stream, "+xclaim");
        clock.advanceUntil(() -> handled.size() == 3);

        assertThat(handled).containsExactly("later", "a", "b");
    }

    @Test
    void aUserWhoMayOnlyReadAndAcknowledgeKeepsConsuming() {
        SERVER.command("ACL", "SETUSER", stream, "-xclaim", "-xpending", "-xrange");
        add("a");

        Replica leader = start(Acknowledgement.BY_LISTENER, text -> {});

        assertHandled("a");
        assertThat(leader.listeners().startFailures()).isZero();
    }

    @ParameterizedTest
    @EnumSource
    void severalSubscriptionsOfAGroupHandleEachReturnedEntryOnce(Acknowledgement mode) {
        String[] texts = IntStream.range(0, 200).mapToObj(String::valueOf).toArray(String[]::new);
        add(texts);
        failInAHandOver(mode, "0");

        subscriptions = 4;
        Replica next = start(mode, text -> {});

        await().until(() -> handled.size() >= texts.length);
        next.close();
        assertThat(handled).containsExactlyInAnyOrder(texts);
    }

    @ParameterizedTest
    @EnumSource(names = {"BY_LISTENER", "AUTOMATIC"})
    void theLeaderHandlesWhatAStandbyHadReadBeforeItWasHeldBack(Acknowledgement mode) {
        add("a", "b", "c");
        try (LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null)) {
            other.start();
            await().until(other::isHeld);
            Replica standby = start(mode, text -> proceed.join(), container -> {
                container.start();
                await().until(() -> begun.contains("a"));
            });
            proceed.complete(true);
            await().until(() -> standby.listeners().refusedMessages() > 0
                    && standby.listeners().inFlight() == 0);
        }

        assertHandled("a", "b", "c");
    }

    /** The container isn't selected, and its listener hides the call from the check at startup. */
    @ParameterizedTest
    @EnumSource(names = {"BY_LISTENER", "AUTOMATIC"})
    void aCallOnAStandbyReturnsItsEntry(Acknowledgement mode) {
        selected = "";
        CompletableFuture<LeaderOnlyService> service = new CompletableFuture<>();
        try (LeaderLease other = new LeaderLease(Replica.SETTINGS, store, null)) {
            other.start();
            await().until(other::isHeld);
            add("a", "b", "c");
            Replica standby = start(mode, text -> service.join().store(text), Lifecycle::start);
            service.complete(standby.context().getBean(LeaderOnlyService.class));
            await().until(() -> standby.listeners().stopped().contains("orders"));
        }

        await().until(() -> handled.size() == 3);
        assertHandled("a", "b", "c");
    }

    @Test
    void aPendingEntryThatWasDeletedIsSkipped() {
        RecordId deleted = add("a", "b").get(0);

        failInAHandOver(Acknowledgement.BY_LISTENER, "a");
        streams().delete(stream, deleted);
        start(Acknowledgement.BY_LISTENER, text -> {});

        assertHandled("b");
        await().until(() -> pending().isEmpty());
    }

    /** The failure cancels the subscription, and the leader restarts it. */
    @ParameterizedTest
    @EnumSource(names = {"BY_LISTENER", "AUTOMATIC"})
    void anOrdinaryFailureIsLeftToTheApplicationAndSparesTheRestOfTheRead(Acknowledgement mode) {
        add("bad", "good");

        start(mode, text -> {
            if (text.equals("bad")) {
                throw new IllegalStateException("fails");
            }
        });

        assertHandled("good");
        assertThat(begun).containsOnlyOnce("bad");
        await().until(() -> pending().equals(mode == Acknowledgement.AUTOMATIC ? Map.of() : Map.of("instance 0", 1L)));
    }

    @ParameterizedTest
    @EnumSource(names = {"BY_LISTENER", "AUTOMATIC"})
    void theBadEntriesOfOneReadCancelTheSubscriptionOnce(Acknowledgement mode) {
        add(IntStream.range(0, 10).mapToObj(number -> "bad " + number).toArray(String[]::new));
        add("good");

        Replica leader = start(mode, text -> {
            if (text.startsWith("bad")) {
                throw new IllegalStateException("fails");
            }
        });

        assertHandled("good");
        assertThat(begun).doesNotHaveDuplicates();
        assertThat(leader.listeners().startFailures()).isOne();
    }

    /** A job that claims idle entries would otherwise handle the later ones too. */
    @Test
    void theLeaderTakesAllEntriesOfAReturnAtOnce() {
        add("a", "b", "c");
        failInAHandOver(Acknowledgement.BY_LISTENER, "a");
        assertThat(pending()).isEqualTo(Map.of("leasehold:orders", 3L));
        CompletableFuture<Map<String, Long>> atFirstEntry = new CompletableFuture<>();

        start(Acknowledgement.BY_LISTENER, text -> atFirstEntry.complete(pending()));

        assertHandled("a", "b", "c");
        assertThat(atFirstEntry).isCompletedWithValue(Map.of("instance 1", 3L));
    }

    /** The leader's term expires while its listener runs, and another instance takes over. */
    private Replica freezeAt(String text, Acknowledgement mode) {
        Replica frozen = start(mode, each -> proceed.join());
        await().until(() -> begun.contains(text));
        Replica next = start(mode, each -> {});
        frozen.lease().rest(Duration.ofDays(1));
        clock.advance(Duration.ofHours(2));
        clock.advanceUntil(() -> next.listeners().stage() == Stage.STARTED);
        return frozen;
    }

    private void failInAHandOver(Acknowledgement mode, String failing) {
        Replica leader = start(mode, text -> {
            if (text.equals(failing)) {
                proceed.join();
                throw new IllegalStateException("fails");
            }
        });
        await().until(() -> begun.contains(failing) && leader.listeners().stage() == Stage.STARTED);
        leader.lease().rest(Duration.ofDays(1));
        await().until(() -> leader.listeners().running().isEmpty());
        proceed.complete(true);
        await().until(() -> leader.listeners().stage() == Stage.HELD_BACK);
    }

    private void assertHandled(String... texts) {
        add("later");
        await().until(() -> handled.contains("later"));
        assertThat(handled.subList(0, handled.size() - 1)).containsExactly(texts);
    }

    private List<RecordId> add(String... texts) {
        return Stream.of(texts)
                .map(text -> streams().add(stream, Map.of("text", text)))
                .toList();
    }

    private Map<String, Long> pending() {
        return streams().pending(stream, "group").getPendingMessagesPerConsumer();
    }

    private StreamOperations<String, String, String> streams() {
        return new StringRedisTemplate(client).opsForStream();
    }

    /** Each test has a user of its own. */
    private LettuceConnectionFactory connections() {
        RedisStandaloneConfiguration server = new RedisStandaloneConfiguration("127.0.0.1", SERVER.port());
        server.setUsername(stream);
        server.setPassword("secret");
        return new LettuceConnectionFactory(server);
    }

    private Replica start(Acknowledgement mode, Consumer<String> work) {
        return start(mode, work, container -> {});
    }

    private Replica start(Acknowledgement mode, Consumer<String> work, Consumer<Lifecycle> inBeanMethod) {
        StreamReadRequest<String> request = StreamReadRequest.builder(
                        StreamOffset.create(stream, ReadOffset.lastConsumed()))
                .consumer(org.springframework.data.redis.connection.stream.Consumer.from(
                        "group", "instance " + replicas.size()))
                .autoAcknowledge(mode == Acknowledgement.AUTOMATIC)
                .build();
        Replica replica = Replica.start(store, context -> {
            clock.applyTo(context);
            TestPropertyValues.of(
                            "lease.retry-delay=10ms",
                            "lease.listeners=" + selected,
                            "lease.accept-loss=" + (mode == Acknowledgement.AUTOMATIC ? selected : ""))
                    .applyTo(context);
            context.registerBean(LeaderOnlyService.class);
            context.registerBean(RedisConnectionFactory.class, this::connections);
            context.registerBean("orders", StreamMessageListenerContainer.class, () -> {
                var container = GuardedStreamMessageListenerContainer.of(StreamMessageListenerContainer.create(
                        context.getBean(RedisConnectionFactory.class), RedisStreamTechnology.options()));
                IntStream.range(0, subscriptions)
                        .forEach(number -> container.register(request, entry -> {
                            String text =
                                    Objects.requireNonNull(entry.getValue().get("text"));
                            begun.add(text);
                            work.accept(text);
                            if (mode == Acknowledgement.BY_LISTENER) {
                                streams().acknowledge("group", entry);
                            }
                            handled.add(text);
                        }));
                inBeanMethod.accept(container);
                return container;
            });
        });
        replicas.add(replica);
        return replica;
    }
}
