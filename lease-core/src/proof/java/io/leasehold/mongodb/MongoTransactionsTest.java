package io.leasehold.mongodb;

import static io.leasehold.mongodb.OrderWriter.setting;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.ClientSession;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.Updates;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandStartedEvent;
import io.leasehold.internal.transaction.TransactionFailure;
import io.leasehold.mongodb.OrderWriter.Transaction;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One leader's transactions include its state, and don't get in each other's way. */
@Tag("servers")
class MongoTransactionsTest {
    private final MongoReplicaSet server = MongoReplicaSet.shared();
    private final String database = MongoReplicaSet.newDatabase();
    private final OrderWriter leader = new OrderWriter(server.uri() + "&appName=" + database, database);
    private final OrderWriter successor = new OrderWriter(server.uri(), database);
    private final StateSession state = leader.open(1);

    @BeforeEach
    void createOrders() {
        leader.client.getDatabase(database).createCollection("orders");
    }

    @AfterEach
    void close() {
        leader.close();
        successor.close();
    }

    private void failOnce(String command, String how, Object value) {
        server.admin(new Document("configureFailPoint", "failCommand")
                .append("mode", Map.of("times", 1))
                .append("data", Map.of("failCommands", List.of(command), "appName", database, how, value)));
    }

    private void failOnce(String command) {
        failOnce(command, "errorCode", 8);
    }

    private String storedState() {
        return Objects.requireNonNull(leader.collection("leasehold")
                        .find(Filters.eq("states/orders"))
                        .first())
                .getString("value");
    }

    @Test
    void theWorkAndTheCheckpointCommitTogether() {
        Transaction transaction = leader.begin(state).insert(1).checkpoint("offset", "1");
        assertThat(successor.store.snapshot()).isEmpty();
        assertThat(state.entries()).isEmpty();

        assertThat(transaction.commit()).isTrue();

        assertThat(leader.orders()).containsExactly(1);
        assertThat(state.entries()).isEqualTo(Map.of("offset", "1"));
        assertThat(storedState()).contains("\"offset\":\"1\"");
    }

    @ParameterizedTest
    @CsvSource({"false, '', 2, 0", "true, &w=majority, 4, 1", "true, '', 5, 2"})
    void aTransactionCostsTheDocumentedWrites(boolean withCheckpoint, String option, int writes, int ofMajority) {
        List<Boolean> waited = new CopyOnWriteArrayList<>();
        CommandListener counter = new CommandListener() {
            @Override
            public void commandStarted(CommandStartedEvent event) {
                if (Set.of("update", "findAndModify").contains(event.getCommandName())) {
                    waited.add(String.valueOf(event.getCommand().get("writeConcern"))
                            .contains("majority"));
                }
            }
        };
        try (OrderWriter counted = new OrderWriter(server.uri() + option, database, counter)) {
            StateSession own = counted.open(2);
            waited.clear();

            Transaction transaction = counted.begin(own).insert(1);
            (withCheckpoint ? transaction.checkpoint("offset", "1") : transaction.fence()).commit();

            assertThat(waited).hasSize(writes).filteredOn(each -> each).hasSize(ofMajority);
        }
    }

    @Test
    void aTransactionThatTheApplicationHasBrokenIsNoFailureOfTheStore() {
        leader.begin(state).insert(1).fence().commit();
        Transaction transaction = leader.begin(state);
        assertThatThrownBy(() -> transaction.insert(1)).hasMessageContaining("duplicate key");

        assertThatThrownBy(() -> transaction.checkpoint("offset", "1"))
                .isInstanceOfSatisfying(
                        TransactionFailure.class,
                        e -> assertThat(e.isConflict()).isFalse());
        transaction.rollBack();
    }

    @Test
    void aWriteConflictIsReportedAsAConflict() {
        Transaction transaction = leader.begin(state).insert(1);
        failOnce("update", "errorCode", 112);

        assertThatThrownBy(() -> transaction.checkpoint("offset", "1"))
                .isInstanceOfSatisfying(
                        TransactionFailure.class,
                        e -> assertThat(e.isConflict()).isTrue());
        transaction.rollBack();
    }

    @Test
    void aRollbackKeepsNeither() {
        leader.begin(state).insert(1).checkpoint("offset", "1").commit();

        assertThat(leader.begin(state).insert(2).checkpoint("offset", "2").rollBack())
                .isFalse();

        state.write(setting("other", "x"));
        assertThat(leader.orders()).containsExactly(1);
        assertThat(successor.open(2).entries()).isEqualTo(Map.of("offset", "1", "other", "x"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void overlappingTransactionsAndPlainCommitsDoNotConflict(boolean fromTheBeginning) {
        List<Transaction> open = IntStream.range(0, fromTheBeginning ? 40 : 32)
                .mapToObj(i -> (fromTheBeginning ? leader.begin(state) : leader.beginUntagged(state)).insert(i))
                .toList();

        for (int i = 0; i < open.size(); i++) {
            Transaction each = open.get(i).tag();
            state.write(setting("plain", "" + i));
            assertThat((i % 2 == 0 ? each.checkpoint("key " + i, "x") : each.fence()).commit())
                    .isTrue();
        }

        assertThat(leader.orders()).hasSameSizeAs(open);
        assertThat(successor.open(2).entries()).hasSize(open.size() / 2 + 1);
    }

    @Test
    void aTransactionThatJoinsLateOutlastsAnyNumberOfTheLeadersOwn() {
        Transaction late = leader.beginUntagged(state).insert(0);
        for (int i = 1; i < 50; i++) {
            leader.begin(state).insert(i).fence().commit();
        }

        assertThat(late.tag().checkpoint("offset", "0").commit()).isTrue();
    }

    @Test
    void partitionsThatShareTheStateJoinOneTransactionEach() {
        Transaction transaction = leader.begin(state).insert(1);
        StateSession.Enlistment second = Objects.requireNonNull(state.enlist(transaction.session));
        second.tag();
        StateSession.Joined joined = second.join(OrderWriter.LIMIT, setting("b", "2"));
        transaction.checkpoint("a", "1").send();

        assertThat(joined.ended(true)).isTrue();
        second.close();
        assertThat(transaction.end(true)).isTrue();

        state.write(setting("c", "3"));
        assertThat(successor.open(2).entries()).isEqualTo(Map.of("a", "1", "b", "2", "c", "3"));
    }

    @Test
    void theSessionOfAnotherClientIsRefused() {
        try (ClientSession own = leader.client.startSession();
                ClientSession other = successor.client.startSession()) {
            assertThat(leader.store.isReachedBySession(own)).isTrue();
            assertThat(leader.store.isReachedBySession(other)).isFalse();
            assertThat(state.enlist(other)).isNull();
            assertThat(state.enlist("no session")).isNull();
        }
    }

    @Test
    void aCommitWhoseReplyWasLostIsFound() {
        assertThat(leader.begin(state)
                        .insert(1)
                        .checkpoint("offset", "1")
                        .send()
                        .end(false))
                .isTrue();

        assertThat(state.entries()).isEqualTo(Map.of("offset", "1"));
    }

    @Test
    void afterAnUnknownOutcomeNoWriteHidesTheCheckpoint() {
        Transaction transaction =
                leader.begin(state).insert(1).checkpoint("offset", "1").send();
        failOnce("findAndModify");

        assertThatThrownBy(() -> transaction.end(false)).isInstanceOf(StateStoreException.class);

        assertThatThrownBy(() -> state.write(setting("other", "x")))
                .hasMessageContaining("can't be written until the next term");
        assertThat(successor.open(2).entries()).isEqualTo(Map.of("offset", "1"));
    }

    @Test
    void aCheckpointThatCouldNotBeCopiedIsCopiedBeforeTheNextWrite() {
        Transaction transaction =
                leader.begin(state).insert(1).checkpoint("offset", "1").send();
        failOnce("update");

        assertThat(transaction.end(true)).isTrue();

        assertThat(storedState()).doesNotContain("offset");
        assertThat(state.entries()).isEqualTo(Map.of("offset", "1"));
        state.write(setting("other", "x"));
        assertThat(successor.open(2).entries()).isEqualTo(Map.of("offset", "1", "other", "x"));
    }

    @Test
    void anUnansweredWriteBeforeATransactionDoesNotHideItsCheckpoint() {
        failOnce("update", "writeConcernError", Map.of("code", 64, "errmsg", "no majority"));
        assertThatThrownBy(() -> state.write(setting("other", "x"))).isInstanceOf(StateStoreException.class);
        assertThat(storedState()).contains("other");

        leader.begin(state).insert(1).checkpoint("offset", "1").send();

        assertThat(successor.open(2).entries()).containsEntry("offset", "1");
    }

    @Test
    void aChangeByHandIsKept() {
        state.write(setting("offset", "1"));
        String edited = storedState().replace("\"offset\":\"1\"", "\"offset\":\"99\"");
        leader.collection("leasehold").updateOne(Filters.eq("states/orders"), Updates.set("value", edited));

        leader.begin(state).insert(2).checkpoint("offset", "2").commit();

        assertThatThrownBy(state::verify).isInstanceOf(StateFenceException.class);
        assertThatThrownBy(() -> leader.begin(state).insert(3).checkpoint("offset", "3"))
                .isInstanceOf(StateFenceException.class);
        assertThat(successor.open(2).entries()).isEqualTo(Map.of("offset", "99"));
    }

    @Test
    void aRestoredStateEndsTheTermAndKeepsItsOlderCheckpoint() {
        leader.begin(state).insert(1).checkpoint("offset", "1").commit();
        String backup = storedState();
        leader.begin(state).insert(2).checkpoint("offset", "2").commit();

        leader.collection("leasehold").updateOne(Filters.eq("states/orders"), Updates.set("value", backup));

        assertThatThrownBy(state::verify).isInstanceOf(StateFenceException.class);
        assertThat(successor.open(2).entries()).isEqualTo(Map.of("offset", "1"));
    }

    @Test
    void aTransactionWhoseEndWasLostBlocksNoLaterOne() {
        for (int order = 0; order < 40; order++) {
            Transaction lost = leader.begin(state).insert(order).fence();
            failOnce("abortTransaction");
            lost.session.getServerSession().markDirty();
            lost.rollBack();
        }

        assertThat(leader.begin(state).insert(100).checkpoint("offset", "100").commit())
                .isTrue();
        assertThat(leader.beginUntagged(state)
                        .insert(101)
                        .checkpoint("offset", "101")
                        .commit())
                .isTrue();
        successor.begin(successor.open(2)).insert(0).fence().commit();
        assertThat(leader.orders()).containsExactly(0, 100, 101);
    }

    @Test
    void deletedFenceDocumentsCostOneTransaction() {
        leader.collection("leasehold_fences").drop();
        Transaction first = leader.begin(state).insert(1);

        assertThatThrownBy(() -> first.checkpoint("offset", "1")).isExactlyInstanceOf(StateStoreException.class);
        first.rollBack();

        assertThat(leader.begin(state).insert(1).checkpoint("offset", "1").commit())
                .isTrue();
    }

    @Test
    void aCheckpointOverTheLimitIsRefusedAndNothingIsLost() {
        leader.begin(state).insert(1).checkpoint("offset", "1").commit();
        Transaction transaction = leader.begin(state).insert(2);

        assertThatThrownBy(() -> transaction.checkpoint("large", "x".repeat(5_000_000)))
                .hasMessageContaining("holds at most");
        transaction.rollBack();

        leader.begin(state).insert(2).checkpoint("offset", "2").commit();
        assertThat(successor.open(2).entries()).isEqualTo(Map.of("offset", "2"));
    }

    @Test
    void onlyTheLastTwoTermsKeepTheirDocuments() {
        for (int epoch = 2; epoch <= 5; epoch++) {
            leader.begin(leader.open(epoch))
                    .insert(epoch)
                    .checkpoint("offset", "" + epoch)
                    .commit();
        }

        assertThat(leader.collection("leasehold_fences").distinct("epoch", Long.class))
                .containsExactlyInAnyOrder(4L, 5L);
    }
}
