package io.leasehold.mongodb;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.exists;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.mongodb.client.MongoCollection;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandSucceededEvent;
import io.leasehold.internal.transaction.TransactionFailure;
import io.leasehold.mongodb.OrderWriter.Transaction;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAccumulator;
import org.bson.BsonInt32;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Failures don't pile up fence documents, and no number of documents prevents a takeover. */
@Tag("servers")
class MongoFenceGrowthTest {
    private final MongoReplicaSet server = MongoReplicaSet.shared();
    private final String database = MongoReplicaSet.newDatabase();
    private final LongAccumulator mostWritten = new LongAccumulator(Math::max, 0);
    private final CommandListener writes = new CommandListener() {
        @Override
        public void commandSucceeded(CommandSucceededEvent event) {
            mostWritten.accumulate(
                    event.getResponse().getNumber("n", new BsonInt32(0)).longValue());
        }
    };
    private final OrderWriter leader = new OrderWriter(server.uri() + "&appName=leader", database);
    private final OrderWriter successor = new OrderWriter(server.uri() + "&appName=successor", database, writes);
    private final MongoCollection<Document> documents = leader.collection("leasehold_fences");
    private final StateSession state = leader.open(1);

    @BeforeEach
    void storeTheFirstOrder() {
        server.flushJournalOften();
        leader.begin(state).insert(1).checkpoint("offset", "1").commit();
    }

    @AfterEach
    void close() {
        server.stopFailing();
        leader.close();
        successor.close();
    }

    private long fences() {
        return documents.countDocuments(exists("transaction", false));
    }

    @Test
    void transactionsThatMongoDbHasAbortedLeaveNothing() {
        for (int i = 0; i < 10; i++) {
            Transaction aborted = leader.begin(state);
            assertThatThrownBy(() -> aborted.insert(1)).hasMessageContaining("duplicate key");
            assertThatThrownBy(aborted::fence).isInstanceOf(TransactionFailure.class);
            aborted.rollBack();
        }

        assertThat(fences()).isEqualTo(32);
    }

    @Test
    void transactionsWhoseEndIsInDoubtLeaveALimitedNumber() {
        rollBack(100);

        assertThat(fences()).isEqualTo(32 + 64);
        assertThat(documents.countDocuments()).isLessThanOrEqualTo(2 * fences());
        assertThat(leader.begin(state).insert(2).checkpoint("offset", "2").commit())
                .isTrue();
    }

    @Test
    void aFenceThatIsStillLockedWhenItIsUsedAgainCostsOneTransaction() {
        Transaction lost = leader.begin(state).fence();
        server.failCommand("leader", "abortTransaction", Map.of("times", 1), Map.of("errorCode", 8));
        lost.session.getServerSession().markDirty();
        lost.rollBack();
        rollBack(64);

        Transaction unlucky = leader.begin(state).insert(2);
        assertThatThrownBy(unlucky::fence).isInstanceOf(TransactionFailure.class);
        unlucky.rollBack();

        assertThat(leader.begin(state).insert(2).fence().commit()).isTrue();
    }

    private void rollBack(int transactions) {
        for (int i = 0; i < transactions; i++) {
            leader.begin(state).fence().rollBack();
        }
    }

    @Test
    void failedAttemptsToOpenLeaveNothing() {
        server.failCommand("successor", "update", "alwaysOn", Map.of("errorCode", 8));

        for (int epoch : List.of(2, 2, 3)) {
            assertThatThrownBy(() -> successor.open(epoch)).isInstanceOf(StateStoreException.class);
        }

        assertThat(fences()).isEqualTo(32);
    }

    @Test
    void failedAttemptsToAddAFenceLeaveNothing() {
        StateSession partition = leader.store.partition(0).orElseThrow().open(1, "a", "lease");
        leader.begin(partition);
        long before = fences();
        server.failCommand("leader", "update", "alwaysOn", Map.of("errorCode", 8));

        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(() -> leader.begin(partition)).isInstanceOf(StateStoreException.class);
        }

        assertThat(fences()).isEqualTo(before);
    }

    @Test
    @Tag("full")
    void theDocumentsThatAnEarlierReleaseHasLeftAreDeletedInBatches() {
        documents.insertMany(LeakedFences.of("orders", 1, "holder of 1", 60_000));
        Transaction frozen = leader.begin(state).insert(3).fence();
        Transaction late = leader.beginUntagged(state).insert(4);
        Transaction uncopied =
                leader.begin(state).insert(2).checkpoint("offset", "2").send();

        server.failCommand("successor", "delete", Map.of("skip", 20), Map.of("errorCode", 8));
        assertThatThrownBy(() -> successor.open(2)).isInstanceOf(StateStoreException.class);
        assertThat(documents.countDocuments()).isBetween(1_000L, 55_000L);
        server.stopFailing();
        StateSession opened = successor.open(3);

        assertThat(mostWritten.get()).isLessThan(1_000);
        assertThat(opened.entries()).isEqualTo(Map.of("offset", "2"));
        assertThat(documents.countDocuments(and(eq("epoch", 1), exists("replaces", false))))
                .isZero();
        assertThat(uncopied.end(false)).isTrue();
        assertThatThrownBy(frozen::send).hasMessageContaining("NoSuchTransaction");
        assertThatThrownBy(late::fence).isInstanceOf(StateFenceException.class);
        late.rollBack();
        assertThat(leader.orders()).containsExactly(1, 2);
    }

    @Test
    void aCheckpointThatCommitsDuringTheDeletionIsKept() {
        documents.insertMany(LeakedFences.of("orders", 1, "holder of 1", 2_000));
        Transaction frozen = leader.begin(state).insert(2).checkpoint("offset", "2");
        server.failCommand("successor", "killSessions", "alwaysOn", Map.of("errorCode", 13));
        CompletableFuture<StateSession> opened = CompletableFuture.supplyAsync(() -> successor.open(2));
        Document waiting =
                new Document("currentOp", 1).append("appName", "successor").append("writeConflicts", Map.of("$gt", 0));
        await().atMost(OrderWriter.LIMIT)
                .until(() ->
                        !server.admin(waiting).getList("inprog", Document.class).isEmpty());

        frozen.send();

        assertThat(opened.join().entries()).isEqualTo(Map.of("offset", "2"));
    }
}
