package io.leasehold.mongodb;

import static io.leasehold.mongodb.OrderWriter.setting;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.mongodb.MongoException;
import com.mongodb.client.ClientSession;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandSucceededEvent;
import io.leasehold.mongodb.OrderWriter.Transaction;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A transaction of a replaced leader either commits with its checkpoint before the successor begins, or doesn't commit. */
@Tag("servers")
class MongoTakeoverTest {
    private final MongoReplicaSet server = MongoReplicaSet.shared();
    private final String database = MongoReplicaSet.newDatabase();
    private final OrderWriter leader = new OrderWriter(server.uri(), database);
    private final OrderWriter successor = new OrderWriter(server.uri() + "&appName=" + database, database);
    private final StateSession state = leader.open(1);

    @BeforeEach
    void storeTheFirstOrder() {
        leader.begin(state).insert(1).checkpoint("offset", "1").commit();
    }

    @AfterEach
    void close() {
        leader.close();
        successor.close();
    }

    private void failTheSuccessorsAbort() {
        server.admin(new Document("configureFailPoint", "failCommand")
                .append("mode", Map.of("times", 1))
                .append("data", Map.of("failCommands", List.of("killSessions"), "appName", database, "errorCode", 13)));
    }

    @Test
    void aLeaderThatDiesRightAfterTheCommitLeavesItsCheckpoint() {
        leader.begin(state).insert(2).checkpoint("offset", "2").send();

        assertThat(successor.store.snapshot()).isEqualTo(Map.of("offset", "2"));
        successor.open(2).write(setting("other", "x"));
        assertThat(successor.open(3).entries()).isEqualTo(Map.of("offset", "2", "other", "x"));
    }

    /** Later releases have to read these documents. */
    @Test
    void theStoredFormatOfAnUncopiedCheckpointIsRead() {
        String stored = """
                {"lease":"lease","holder":"a","epoch":3,"sequence":7,"entries":{"offset":"1"}}""";
        leader.collection("leasehold").updateOne(Filters.eq("states/orders"), Updates.set("value", stored));
        leader.collection("leasehold_fences").insertOne(Document.parse("""
                {_id: 'orders/1', state: 'orders', epoch: NumberLong(3), holder: 'a', updates: NumberLong(1),
                 replaces: '487b05b4252013b62024155e5c7cd137dd205b088f1e0432e1f36968b1129fe1',
                 entries: '{"offset":"2"}'}"""));

        assertThat(successor.open(4).entries()).isEqualTo(Map.of("offset", "2"));
        assertThat(leader.collection("leasehold_fences").find(Filters.eq("orders/1")))
                .singleElement()
                .satisfies(fence -> assertThat(fence).containsEntry("sealed", true));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLeaderFrozenBeforeItsCheckpointIsFencedEvenWithoutTheAbort(boolean withCheckpoint) {
        Transaction frozen = leader.begin(state).insert(2);
        failTheSuccessorsAbort();

        assertThat(successor.open(2).entries()).isEqualTo(Map.of("offset", "1"));

        assertThatThrownBy(withCheckpoint ? () -> frozen.checkpoint("offset", "2") : frozen::fence)
                .isInstanceOfSatisfying(
                        StateFenceException.class,
                        e -> assertThat(e.foundEpoch()).isEqualTo(2));
        frozen.rollBack();
        assertThat(leader.orders()).containsExactly(1);
    }

    @Test
    void aTransactionThatBeginsAfterTheTakeoverIsFenced() {
        successor.open(2);

        Transaction stale = leader.begin(state).insert(2);

        assertThatThrownBy(stale::fence).isInstanceOf(StateFenceException.class);
        stale.rollBack();
    }

    @Test
    void theSuccessorFreesTheDocumentsOfAFrozenLeader() {
        Transaction frozen = leader.begin(state).insert(2);

        successor.begin(successor.open(2)).insert(2).checkpoint("offset", "2").commit();

        assertThatThrownBy(frozen::fence).isInstanceOf(StateFenceException.class);
        assertThat(leader.orders()).containsExactly(1, 2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aLeaderFrozenJustBeforeTheCommitIsAborted(boolean fromTheBeginning) {
        Transaction frozen = (fromTheBeginning ? leader.begin(state) : leader.beginUntagged(state))
                .insert(2)
                .checkpoint("offset", "2");

        try (OrderWriter impatient = new OrderWriter(server.uri(), database, Duration.ofSeconds(20))) {
            assertThat(impatient.open(2).entries()).isEqualTo(Map.of("offset", "1"));
        }

        assertThatThrownBy(frozen::send).isInstanceOf(MongoException.class);
        assertThat(frozen.end(false)).isFalse();
        assertThat(leader.orders()).containsExactly(1);
    }

    @Test
    void aSuccessorThatCannotAbortWaitsAndFindsTheCheckpoint() {
        Transaction frozen = leader.begin(state).insert(2).checkpoint("offset", "2");
        failTheSuccessorsAbort();
        CompletableFuture<StateSession> opened = CompletableFuture.supplyAsync(() -> successor.open(2));
        await().atMost(OrderWriter.LIMIT).until(this::theSuccessorWaits);
        assertThat(opened).isNotDone();

        frozen.send();

        assertThat(opened.join().entries()).isEqualTo(Map.of("offset", "2"));
        assertThat(frozen.end(true)).isTrue();
    }

    private boolean theSuccessorWaits() {
        Document waiting =
                new Document("currentOp", 1).append("appName", database).append("writeConflicts", Map.of("$gt", 0));
        return !server.admin(waiting).getList("inprog", Document.class).isEmpty();
    }

    @Test
    void aLaterTransactionOnTheSameSessionIsNotAborted() {
        Transaction done = leader.begin(state).insert(2).fence().send();
        ClientSession reused = done.session;
        reused.startTransaction();
        leader.collection("orders").insertOne(reused, new Document("_id", 3));

        successor.open(2);

        reused.commitTransaction();
        assertThat(leader.orders()).containsExactly(1, 2, 3);
    }

    @Test
    void aFenceDocumentCreatedDuringTheTakeoverIsSealedToo() {
        StateSession partition = leader.store.partition(0).orElseThrow().open(1, "a", "lease");
        List<Transaction> late = new ArrayList<>();
        CommandListener afterSeal = new CommandListener() {
            @Override
            public void commandSucceeded(CommandSucceededEvent event) {
                while (event.getCommandName().equals("update") && late.size() < 2) {
                    late.add(leader.begin(partition));
                }
            }
        };

        try (OrderWriter racing = new OrderWriter(server.uri(), database, afterSeal)) {
            racing.store.partition(0).orElseThrow().open(2, "b", "lease");
        }

        assertThat(late)
                .hasSize(2)
                .allSatisfy(each -> assertThatThrownBy(each::fence).isInstanceOf(StateFenceException.class));
    }

    @Test
    void aSuccessorFencesEvenIfTheEpochsHaveStartedAgain() {
        Transaction frozen = leader.begin(state).insert(2);
        successor.collection("leasehold").drop();
        failTheSuccessorsAbort();

        successor.store.open(1, "another holder", "lease");

        assertThatThrownBy(frozen::fence).isInstanceOf(StateFenceException.class);
        frozen.rollBack();
    }

    @Test
    void theRoleReadWriteIsEnoughToAbort() {
        try (MongoReplicaSet secured = MongoReplicaSet.startWithAuthentication()) {
            secured.admin(new Document("createUser", "app")
                    .append("pwd", "dummy")
                    .append("roles", List.of(Map.of("role", "readWrite", "db", database))));
            try (OrderWriter first = new OrderWriter(secured.uri("app", "dummy"), database);
                    OrderWriter second =
                            new OrderWriter(secured.uri("app", "dummy"), database, Duration.ofSeconds(20))) {
                first.store.check();
                first.begin(first.open(1)).insert(1).checkpoint("offset", "1");

                second.begin(second.open(2))
                        .insert(1)
                        .checkpoint("offset", "by the second")
                        .commit();

                assertThat(first.store.snapshot()).isEqualTo(Map.of("offset", "by the second"));
            }
        }
    }
}
