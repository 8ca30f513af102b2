package io.leasehold.mongodb;

import static io.leasehold.mongodb.OrderWriter.setting;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.mongodb.MongoException;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandStartedEvent;
import io.leasehold.faults.FaultProxy;
import io.leasehold.mongodb.OrderWriter.Transaction;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The update of a fence document in a transaction ends in time, and doesn't conflict with the leader's own writes. */
@Tag("servers")
class MongoFenceUpdateTest {
    private static final Duration SHORT = Duration.ofSeconds(1);

    private final MongoReplicaSet server = MongoReplicaSet.shared();
    private final String database = MongoReplicaSet.newDatabase();

    @AfterEach
    void close() {
        server.stopFailing();
    }

    @Test
    void anUnansweredUpdateTimesOutAndChangesNothingWhenItArrives() throws Exception {
        try (FaultProxy proxy = new FaultProxy(server.primaryPort());
                OrderWriter leader = new OrderWriter(MongoReplicaSet.directUri(proxy.port()), database, SHORT);
                OrderWriter successor = new OrderWriter(server.uri(), database)) {
            StateSession state = await().ignoreExceptions().until(() -> leader.open(1), Objects::nonNull);
            Transaction transaction = await().ignoreExceptions().until(() -> leader.begin(state), Objects::nonNull);
            transaction.insert(1);
            proxy.holdNextRequest("replaces");

            assertThat(CompletableFuture.supplyAsync(() -> catchThrowable(() -> transaction.checkpoint("offset", "1")))
                            .get(1, TimeUnit.MINUTES))
                    .isInstanceOf(StateStoreException.class)
                    .hasMessageContaining("Timeout");

            assertThat(proxy.holdsRequests()).isTrue();
            transaction.rollBack();
            proxy.deliver();
            await().ignoreExceptions().untilAsserted(() -> state.write(setting("other", "x")));
            assertThat(successor.open(2).entries()).isEqualTo(Map.of("other", "x"));
            assertThat(successor.orders()).isEmpty();
        }
    }

    @Test
    void aClientWithATimeoutOfItsOwnCommits() {
        try (OrderWriter leader = new OrderWriter(server.uri() + "&timeoutMS=120000", database)) {
            leader.store.check();

            assertThat(leader.begin(leader.open(1))
                            .insert(1)
                            .checkpoint("offset", "1")
                            .commit())
                    .isTrue();
        }
    }

    @Test
    void aTransientErrorKeepsItsLabel() {
        try (OrderWriter leader = new OrderWriter(server.uri() + "&appName=" + database, database)) {
            Transaction transaction = leader.begin(leader.open(1)).insert(1);
            server.failCommand(database, "update", Map.of("times", 1), Map.of("errorCode", 112));

            assertThatThrownBy(transaction::fence)
                    .cause()
                    .isInstanceOfSatisfying(
                            MongoException.class,
                            e -> assertThat(e.getErrorLabels()).contains("TransientTransactionError"));
        }
    }

    /** A snapshot ends before the oldest write in progress. Here, that write ends only when the leader waits for it. */
    @Test
    void aSnapshotIncludesTheLastUseOfItsFence() {
        AtomicBoolean delaying = new AtomicBoolean();
        CommandListener waitsForMajority = new CommandListener() {
            @Override
            public void commandStarted(CommandStartedEvent event) {
                if (String.valueOf(event.getCommand().get("writeConcern")).contains("majority")
                        && delaying.getAndSet(false)) {
                    hangAfterInserts("off");
                }
            }
        };
        String options = "&w=1&readConcernLevel=snapshot";
        try (OrderWriter leader = new OrderWriter(server.uri() + options, database, waitsForMajority);
                OrderWriter other = new OrderWriter(server.uri(), database)) {
            other.collection("slow").insertOne(new Document());
            other.collection("orders").insertOne(new Document("_id", 0));
            StateSession state = leader.open(1);
            Transaction first = leader.begin(state).insert(1).fence();
            int entered = hangAfterInserts("alwaysOn").getInteger("count");
            CompletableFuture<?> slow =
                    CompletableFuture.runAsync(() -> other.collection("slow").insertOne(new Document()));
            server.admin(new Document("waitForFailPoint", "hangAfterCollectionInserts")
                    .append("timesEntered", entered + 1)
                    .append("maxTimeMS", OrderWriter.LIMIT.toMillis()));
            first.commit();
            delaying.set(true);

            assertThat(leader.begin(state).insert(2).fence().commit()).isTrue();

            hangAfterInserts("off");
            slow.join();
        } finally {
            hangAfterInserts("off");
        }
    }

    private Document hangAfterInserts(String mode) {
        return server.admin(new Document("configureFailPoint", "hangAfterCollectionInserts")
                .append("mode", mode)
                .append("data", Map.of("collectionNS", database + ".slow")));
    }
}
