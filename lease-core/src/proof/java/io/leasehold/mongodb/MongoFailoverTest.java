package io.leasehold.mongodb;

import static com.mongodb.client.model.Filters.eq;
import static io.leasehold.SteppedLeases.TTL;
import static io.leasehold.store.LeaseRecords.claim;
import static io.leasehold.store.LeaseRecords.renewed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.leasehold.LeaderLease;
import io.leasehold.SteppedLeases;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseRecord;
import io.leasehold.store.LeaseSnapshot;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import io.leasehold.store.WriteOutcome;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.Document;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A replica set of three members whose primary changes, or loses its majority. */
@Tag("servers")
@SuppressWarnings("NullAway.Init")
@Tag("full")
class MongoFailoverTest {
    private static final Duration SHORT = Duration.ofSeconds(2);

    @AutoClose
    private static MongoReplicaSet server;

    @RegisterExtension
    final SteppedLeases time = new SteppedLeases();

    @AutoClose
    private final ScratchDatabase database = new ScratchDatabase(server);

    @BeforeAll
    static void start() {
        server = MongoReplicaSet.start(3);
    }

    private LeaderLease start(MongoStores stores) {
        return time.start(stores.lease("orders"), stores.state("orders"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void theTermAndItsCommitsSurviveAStepDown(boolean retries) throws Exception {
        assertSurvives(database, server.uri() + "&retryWrites=" + retries + "&retryReads=" + retries, server::stepDown);
    }

    @Test
    void theTermAndItsCommitsSurviveAKilledPrimary() throws Exception {
        try (MongoReplicaSet own = MongoReplicaSet.start(3);
                ScratchDatabase there = new ScratchDatabase(own)) {
            assertSurvives(there, own.uri(), own::killPrimary);
        }
    }

    private void assertSurvives(ScratchDatabase there, String uri, Runnable changeOfPrimary) throws Exception {
        LeaderLease leader = start(there.stores(uri));
        LeaderLease standby = start(there.stores(uri));
        List<String> acknowledged = new CopyOnWriteArrayList<>();
        AtomicBoolean working = new AtomicBoolean(true);
        CompletableFuture<Void> work = CompletableFuture.runAsync(() -> commitWhile(working, leader, acknowledged));
        try {
            await().until(() -> acknowledged.size() > 3);
            changeOfPrimary.run();
            int before = acknowledged.size();
            await().until(() -> acknowledged.size() > before + 3);
        } finally {
            working.set(false);
        }
        work.get(2, TimeUnit.MINUTES);

        time.assertDuring(TTL.multipliedBy(2), () -> leader.requireEpoch() == 1 && !standby.isHeld());
        leader.close();
        time.passUntil(standby::isHeld);
        assertThat(standby.requireEpoch()).isEqualTo(2);
        assertThat(there.stores().state("orders").snapshot().keySet()).containsAll(acknowledged);
        time.closeAll();
    }

    private static void commitWhile(AtomicBoolean working, LeaderLease leader, List<String> acknowledged) {
        for (int number = 0; working.get(); number++) {
            String key = "order-" + number;
            try {
                leader.state().commit(key, "done");
                acknowledged.add(key);
            } catch (StateStoreException e) {
                // The outcome is unknown, so the key may be missing.
            }
        }
    }

    @Test
    void nothingIsConfirmedWithoutAMajority() throws Exception {
        LeaseStore patient = database.stores().lease("orders");
        LeaseRecord first = claim("a", 1);
        patient.replace(patient.read(), first);
        LeaseSnapshot own = patient.read();
        MongoStores hurried = database.stores(database.connect(server.uri() + "&w=1", settings -> {}), SHORT);
        StateSession session =
                await().ignoreExceptions().until(() -> hurried.state("orders").open(1, "a", "lease"), Objects::nonNull);

        replication(false);
        try {
            // Repeated until the primary has the renewal, in case a slow machine times out before it is sent.
            await().until(() -> {
                assertThatThrownBy(() -> hurried.lease("orders").replace(own, renewed(first)))
                        .isInstanceOf(LeaseStoreException.class);
                return database.collection().countDocuments(eq("value", own.contents())) == 0;
            });
            assertThat(patient.read().record()).isEqualTo(first);
            assertThatThrownBy(() -> session.write(Map.of("offset", "1"))).isInstanceOf(StateStoreException.class);
            assertThatThrownBy(hurried.state("orders")::snapshot).isInstanceOf(StateStoreException.class);
        } finally {
            replication(true);
        }

        assertThat(patient.replace(own, renewed(renewed(first)))).isEqualTo(WriteOutcome.CONFIRMED);
    }

    @Test
    void aTermEndsWithoutAMajorityAndTheNextOneHasItsCommits() throws Exception {
        LeaderLease leader = start(database.stores(server.uri()));
        LeaderLease standby = start(database.stores(server.uri()));
        leader.state().commit("offset", "1");
        time.stopWaitingFor(leader);
        time.stopWaitingFor(standby);

        replication(false);
        try {
            time.assertDuring(TTL, () -> !standby.isHeld());
            time.assertDuring(TTL, () -> !leader.isHeld() && !standby.isHeld());
        } finally {
            replication(true);
        }

        time.waitFor(leader);
        time.waitFor(standby);
        time.passUntil(() -> leader.isHeld() || standby.isHeld());
        time.assertDuring(TTL, () -> leader.isHeld() != standby.isHeld());
        assertThat((leader.isHeld() ? leader : standby).requireEpoch()).isGreaterThan(1);
        assertThat(database.stores().state("orders").snapshot()).isEqualTo(Map.of("offset", "1"));
    }

    private static void replication(boolean on) {
        for (MongoProcess secondary : server.secondaries()) {
            secondary.admin(
                    new Document("configureFailPoint", "stopReplProducer").append("mode", on ? "off" : "alwaysOn"));
        }
    }
}
