package io.leasehold.redis;

import static io.leasehold.SteppedLeases.RENEW;
import static io.leasehold.SteppedLeases.TTL;
import static io.leasehold.store.LeaseRecords.claim;
import static io.leasehold.store.LeaseRecords.renewed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.Briefly;
import io.leasehold.LeaderLease;
import io.leasehold.SteppedLeases;
import io.leasehold.file.LogCapture;
import io.leasehold.memory.MemoryStores;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.io.Closeable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Servers that stop, forget, or are succeeded by a replica that lacks the last writes. */
@Tag("servers")
@Timeout(120)
class RedisOutagesTest {
    private static final Duration PATIENT = Duration.ofSeconds(30);
    private static final Duration CALL = Duration.ofMillis(300);

    private final RedisServer server = new RedisServer();
    private final List<AutoCloseable> opened = new ArrayList<>();

    @RegisterExtension
    final SteppedLeases time = new SteppedLeases();

    @BeforeEach
    void start(@TempDir Path directory) {
        server.start("--dir", directory.toString());
    }

    @AfterEach
    void close() throws Exception {
        for (int i = opened.size() - 1; i >= 0; i--) {
            opened.get(i).close();
        }
        server.close();
    }

    private RedisStores stores(Duration timeout) {
        RedisStores stores = server.stores(timeout);
        opened.add(stores);
        return stores;
    }

    private RedisLeaseStore store(Duration timeout) {
        return new RedisLeaseStore(stores(timeout), "orders");
    }

    private LeaderLease contender(@Nullable StateStore state) {
        return time.start(store(PATIENT), state);
    }

    private void staysHeld(LeaderLease lease, long epoch) throws Exception {
        time.assertDuring(TTL.multipliedBy(2), () -> lease.requireEpoch() == epoch);
    }

    /** Retries until the connection is open. */
    private static LeaseSnapshot firstRead(RedisLeaseStore store) {
        return await().ignoreExceptions().until(store::read, Objects::nonNull);
    }

    private String stats() {
        return server.command("INFO", "commandstats");
    }

    @Test
    void aCommandThatWasNotSentDuringAnOutageIsNotSentAfterIt() throws Exception {
        RedisLeaseStore store = store(PATIENT);
        LeaseSnapshot free = firstRead(store);
        server.close();
        assertThatThrownBy(() -> store.replace(free, claim("a", 1))).isInstanceOf(LeaseStoreException.class);
        server.start();
        await().ignoreExceptions().until(() -> store.read().equals(free));
        assertThat(stats()).contains("cmdstat_hmget").doesNotContain("cmdstat_eval");
    }

    @Test
    void aWriteThatAServerExecutesLateFailsOnItsCondition() throws Exception {
        RedisLeaseStore store = store(CALL);
        LeaseRecord record = claim("a", 1);
        RedisLeaseStore patient = store(PATIENT);
        assertThat(patient.replace(patient.read(), record)).isEqualTo(WriteOutcome.CONFIRMED);
        LeaseSnapshot own = firstRead(store);
        server.pause();
        for (int late = 1; late <= 3; late++) {
            LeaseRecord next = record.renewed(late, record.ttl(), record.expiresAt());
            assertThatThrownBy(() -> store.replace(own, next))
                    .isInstanceOf(LeaseStoreException.class)
                    .hasMessageContaining("may or may not have been written")
                    .hasMessageFindingMatch("no response within|timed out");
        }
        server.resume();
        await().until(() -> stats().contains("cmdstat_evalsha:calls=2"));
        assertThat(Objects.requireNonNull(firstRead(store).record()).sequence())
                .as("of three writes on one condition the first counts")
                .isEqualTo(1);
    }

    @Test
    void everyCallTimesOutIfTheServerDoesNotAnswer() {
        RedisLeaseStore connected = store(CALL);
        RedisLeaseStore unconnected = store(CALL);
        RedisStateStore state = new RedisStateStore(stores(CALL), "orders");
        assertThat(firstRead(connected).epoch()).isZero();
        StateSession session = await().ignoreExceptions().until(() -> state.open(1, "a", "lease"), Objects::nonNull);
        server.pause();
        try {
            assertThatThrownBy(connected::read).isInstanceOf(LeaseStoreException.class);
            assertThatThrownBy(unconnected::read).isInstanceOf(LeaseStoreException.class);
            assertThatThrownBy(() -> unconnected.watch(() -> {})).isInstanceOf(IllegalStateException.class);
            assertThatThrownBy(() -> session.write(Map.of("a", "b"))).isExactlyInstanceOf(StateStoreException.class);
        } finally {
            server.resume();
        }
    }

    @Test
    void renewalsGoOnInEachTermAfterAPauseOfTheServer() throws Exception {
        LeaderLease a = contender(MemoryStores.state());
        for (long epoch = 1; epoch <= 2; epoch++) {
            pauseServer(a, RENEW);
            staysHeld(a, epoch);
            pauseServer(a, TTL);
            assertThat(a.isHeld()).isFalse();
            time.passUntil(a::isHeld);
        }
        assertThat(a.requireEpoch()).isEqualTo(3);
    }

    private void pauseServer(LeaderLease lease, Duration pause) {
        time.stopWaitingFor(lease);
        server.pause();
        time.pass(RENEW);
        // Gives the renewal time to reach the paused server.
        Briefly.watch(Duration.ofMillis(100), () -> assertThat(lease.isHeld()).isTrue());
        time.pass(pause.minus(RENEW));
        server.resume();
        time.waitFor(lease);
    }

    @Test
    void theLeaderRewritesItsTermAfterAShortOutageThatLostTheLease() throws Exception {
        StateStore state = MemoryStores.state();
        LeaderLease a = contender(state);
        time.passUntil(a::isHeld);
        LeaderLease b = contender(state);
        server.close();
        time.pass(RENEW);
        server.start();
        staysHeld(a, 1);
        assertThat(b.isHeld()).isFalse();
        assertThat(server.command("HGET", "lease:{orders}:lease", "epoch")).isEqualTo("1");
        a.close();
        time.passUntil(b::isHeld);
        assertThat(b.requireEpoch()).isEqualTo(2);
    }

    @Test
    void aNewEpochBeginsAfterALongOutageThatLostTheLease() throws Exception {
        StateStore state = MemoryStores.state();
        LeaderLease a = contender(state);
        time.passUntil(a::isHeld);
        LeaderLease b = contender(state);
        server.close();
        time.pass(TTL.multipliedBy(3));
        assertThat(a.isHeld()).isFalse();
        server.start();
        time.passUntil(() -> a.isHeld() || b.isHeld());
        LeaderLease next = a.isHeld() ? a : b;
        staysHeld(next, 2);
        assertThat(server.command("HGET", "lease:{orders}:lease", "epoch")).isEqualTo("2");
    }

    @Test
    void afterAFlushOfTheLeaseTheLeaderKeepsItsTermAndTheStandbysWait() throws Exception {
        StateStore state = MemoryStores.state();
        LeaderLease a = contender(state);
        time.passUntil(a::isHeld);
        LeaderLease b = contender(state);
        server.command("FLUSHALL");
        LeaderLease fresh = contender(state);
        staysHeld(a, 1);
        assertThat(b.isHeld() || fresh.isHeld()).isFalse();
        a.close();
        time.passUntil(() -> b.isHeld() || fresh.isHeld());
        assertThat((b.isHeld() ? b : fresh).requireEpoch()).isEqualTo(2);
    }

    @Test
    void exactlyOneInstanceLeadsATtlAfterAFlushOfLeaseAndState() throws Exception {
        LeaderLease a = contender(new RedisStateStore(stores(PATIENT), "orders"));
        time.passUntil(a::isHeld);
        a.state().commit("orders", "17");
        server.command("FLUSHALL");
        LeaderLease fresh = contender(new RedisStateStore(stores(PATIENT), "orders"));
        time.pass(TTL);
        time.assertDuring(TTL, () -> a.isHeld() != fresh.isHeld());
    }

    @Test
    void anEpochThatIsLostInAFailoverIsNotReused() throws Exception {
        StateStore state = MemoryStores.state();
        try (RedisServer replica = new RedisServer()) {
            replica.start("--replicaof", "127.0.0.1 " + server.port());
            LeaderLease a = contender(state);
            time.passUntil(a::isHeld);
            await().until(() ->
                    replica.command("HGET", "lease:{orders}:lease", "epoch").equals("1"));
            replica.command("REPLICAOF", "NO", "ONE");
            LeaderLease b = contender(state);
            a.close();
            time.passUntil(b::isHeld);
            b.state().commit("orders", "of epoch 2");
            server.close();
            replica.command("CONFIG", "SET", "port", Integer.toString(server.port()));
            staysHeld(b, 2);
            assertThat(server.command("HGET", "lease:{orders}:lease", "epoch")).isEqualTo("2");
            server.command("HSET", "lease:{orders}:lease", "epoch", "1");
            server.command("DEL", "lease:{orders}:lease");
            LeaderLease fresh = contender(state);
            b.close();
            time.passUntil(fresh::isHeld);
            assertThat(fresh.requireEpoch()).isEqualTo(3);
            assertThat(fresh.state().get("orders")).contains("of epoch 2");
        }
    }

    @Test
    void anInterruptedCallKeepsTheFlagAndLaterCallsWork() throws Exception {
        RedisLeaseStore store = store(PATIENT);
        RedisStateStore state = new RedisStateStore(stores(PATIENT), "orders");
        StateSession session = state.open(1, "a", "lease");
        LeaseSnapshot free = store.read();
        interrupted(() -> assertThatThrownBy(store::read).isInstanceOf(LeaseStoreException.class));
        interrupted(() ->
                assertThatThrownBy(() -> store.replace(free, claim("a", 1))).isInstanceOf(LeaseStoreException.class));
        interrupted(() -> assertThatThrownBy(() -> session.write(Map.of("a", "1")))
                .isExactlyInstanceOf(StateStoreException.class));
        interrupted(() -> assertThatThrownBy(() -> store.watch(() -> {})).isInstanceOf(IllegalStateException.class));
        LeaseRecord record = claim("a", 1);
        assertThat(store.replace(free, record)).isEqualTo(WriteOutcome.CONFIRMED);
        assertThat(store.replace(store.read(), renewed(record))).isEqualTo(WriteOutcome.CONFIRMED);
        session.write(Map.of("a", "2"));
        assertThat(state.snapshot()).isEqualTo(Map.of("a", "2"));
    }

    private static void interrupted(Runnable call) {
        Thread.currentThread().interrupt();
        try {
            call.run();
        } finally {
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    @Test
    void aWatchIsNotifiedOfEveryWriteAndOfEachNewConnection() throws Exception {
        RedisLeaseStore watched = store(PATIENT);
        RedisLeaseStore writing = store(PATIENT);
        AtomicInteger notices = new AtomicInteger();
        Closeable watch = watched.watch(notices::incrementAndGet);
        await().until(() -> notices.get() == 1);
        LeaseRecord record = claim("a", 1);
        assertThat(writing.replace(writing.read(), record)).isEqualTo(WriteOutcome.CONFIRMED);
        await().until(() -> notices.get() == 2);
        server.close();
        server.start();
        Briefly.watch(Duration.ofMillis(300), () -> assertThat(notices).hasValue(2));
        await().ignoreExceptions().until(() -> watched.read().record() == null);
        await().until(() -> notices.get() == 3);
        assertThat(writing.replace(firstRead(writing), renewed(record))).isEqualTo(WriteOutcome.CONFIRMED);
        await().until(() -> notices.get() == 4);
        watch.close();
        watch.close();
        await().until(() -> server.command("PUBSUB", "NUMPAT").equals(":0")
                && server.command("CLIENT", "LIST", "TYPE", "pubsub").isBlank());
        assertThat(writing.replace(writing.read(), claim("b", 2))).isEqualTo(WriteOutcome.CONFIRMED);
        assertThat(notices).hasValue(4);
    }

    @Test
    void aRenewIsOneReadAndOneScript() throws Exception {
        RedisLeaseStore store = store(PATIENT);
        LeaseRecord record = claim("a", 1);
        assertThat(store.replace(store.read(), record)).isEqualTo(WriteOutcome.CONFIRMED);
        server.command("CONFIG", "RESETSTAT");
        assertThat(store.replace(store.read(), renewed(record))).isEqualTo(WriteOutcome.CONFIRMED);
        assertThat(stats()).contains("cmdstat_hmget:calls=1,", "cmdstat_evalsha:calls=1,");
        assertThat(stats()).doesNotContain("cmdstat_eval:", "cmdstat_hello");
    }

    @ParameterizedTest
    @ValueSource(strings = {"lease", "state"})
    void connectionsThatAreClosedLeaveNoThread(String what) throws Exception {
        Set<Thread> others = Thread.getAllStackTraces().keySet();
        try (RedisStores stores = server.stores(PATIENT)) {
            if (what.equals("lease")) {
                RedisLeaseStore store = new RedisLeaseStore(stores, "orders");
                store.read();
                store.watch(() -> {});
            } else {
                new RedisStateStore(stores, "orders").head();
            }
            await().until(() -> lettuceThreads(others) > 0);
        }
        await().until(() -> lettuceThreads(others) == 0);
    }

    private static long lettuceThreads(Set<Thread> others) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !others.contains(thread) && thread.getName().startsWith("lettuce-"))
                .count();
    }

    @Test
    void aReleaseIsTakenOverAtOnce() {
        LeaderLease a = contender(null);
        time.passUntil(a::isHeld);
        LeaderLease b = contender(null);
        await().until(() -> b.status().currentHolder() != null);
        await().until(() -> server.command("CLIENT", "LIST", "TYPE", "pubsub")
                        .lines()
                        .filter(client -> client.contains(" sub=1 "))
                        .count()
                == 2);
        a.close();
        await().until(b::isHeld);
    }

    @Test
    void lettuceSaysNothingWhileTheServerIsDown() {
        LeaderLease a = contender(null);
        time.passUntil(a::isHeld);
        await().until(() -> server.command("CLIENT", "LIST", "TYPE", "pubsub").contains(" sub=1 "));
        try (LogCapture log = new LogCapture()) {
            server.close();
            time.pass(TTL.multipliedBy(2));
            // Lettuce would reconnect in real time.
            Briefly.watch(
                    Duration.ofMillis(500),
                    () -> assertThat(log.loggers()).allMatch(name -> name.startsWith("io.leasehold.")));
            assertThat(log.loggers()).isNotEmpty();
        }
    }

    @Test
    void aServerThatMayLoseWritesIsNamedOnceEvenWithoutConfig() throws Exception {
        for (String denied : List.of("", "-config")) {
            server.command("ACL", "SETUSER", "default", "+@all", denied.isEmpty() ? "+config" : denied);
            try (LogCapture log = new LogCapture();
                    RedisStores stores = server.stores(PATIENT)) {
                new RedisLeaseStore(stores, "orders").check();
                new RedisStateStore(stores, "orders").check();
                assertThat(log.warnings())
                        .singleElement()
                        .asString()
                        .contains("appendonly is no", "on the live server");
            }
        }
    }

    @Test
    void aServerThatSyncsEachWriteIsNotWarnedOf() throws Exception {
        server.command("CONFIG", "SET", "appendonly", "yes");
        server.command("CONFIG", "SET", "appendfsync", "always");
        try (LogCapture log = new LogCapture()) {
            store(PATIENT).check();
            assertThat(log.warnings()).isEmpty();
        }
    }
}
