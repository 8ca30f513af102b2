package io.leasehold.mongodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandSucceededEvent;
import io.leasehold.mongodb.OrderWriter.Transaction;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStoreException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.bson.Document;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A seal has two writes, a deletion and an update. Each has its own timeout, and no transaction gets lost between them. */
@NullMarked
@Tag("servers")
class MongoSealTest {
    private final MongoReplicaSet server = MongoReplicaSet.shared();
    private final String database = MongoReplicaSet.newDatabase();
    private final String successorUri = server.uri() + "&appName=" + database;

    @AutoClose
    private final OrderWriter leader = new OrderWriter(server.uri(), database);

    private final StateSession state = leader.open(1);
    private final CompletableFuture<Transaction> between = new CompletableFuture<>();

    @BeforeEach
    void storeTheFirstOrder() {
        leader.begin(state).insert(1).checkpoint("offset", "1").commit();
    }

    @AfterEach
    void stopFailing() {
        server.stopFailing();
    }

    /** Runs the leader's step after the given deletion and before the next command. Returns the successor's entries. */
    private Map<String, String> takeOver(int deletion, Supplier<Transaction> step) {
        AtomicInteger deletions = new AtomicInteger();
        CommandListener listener = new CommandListener() {
            @Override
            public void commandSucceeded(CommandSucceededEvent event) {
                if (event.getCommandName().equals("delete") && deletions.incrementAndGet() == deletion) {
                    var unused = between.completeAsync(step, Runnable::run);
                }
            }
        };
        try (OrderWriter successor = new OrderWriter(successorUri, database, listener)) {
            return successor.open(2).entries();
        }
    }

    private Transaction secondOrder() {
        return leader.begin(state).insert(2);
    }

    @Test
    void aTakeoverSucceedsIfEachWriteTakesMostOfTheTimeout() {
        server.failCommand(
                database, "insert update delete", "alwaysOn", Map.of("blockConnection", true, "blockTimeMS", 600));
        AtomicInteger epoch = new AtomicInteger(1);

        try (OrderWriter successor = new OrderWriter(successorUri, database, Duration.ofSeconds(1))) {
            // A slow machine can time out too. If two writes shared the timeout, no attempt would succeed.
            await().ignoreException(StateStoreException.class)
                    .until(() -> successor.open(epoch.incrementAndGet()).entries(), Map.of("offset", "1")::equals);
        }

        assertThatThrownBy(leader.begin(state)::fence).isInstanceOf(StateFenceException.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCommitBetweenTheWritesReachesTheSuccessor(boolean isCopied) {
        Map<String, String> entries = takeOver(1, () -> {
            Transaction sent = secondOrder().checkpoint("offset", "2").send();
            assertThat(!isCopied || sent.end(true)).isTrue();
            return sent;
        });

        assertThat(between).isCompleted();
        assertThat(entries).isEqualTo(Map.of("offset", "2"));
        assertThat(leader.orders()).containsExactly(1, 2);
    }

    @Test
    void aTransactionThatLocksItsFenceBetweenTheWritesIsAwaited() {
        CompletableFuture<Map<String, String>> entries = CompletableFuture.supplyAsync(
                () -> takeOver(1, () -> secondOrder().checkpoint("offset", "2")));
        Document waiting =
                new Document("currentOp", 1).append("appName", database).append("writeConflicts", Map.of("$gt", 0));
        await().until(() ->
                !server.admin(waiting).getList("inprog", Document.class).isEmpty());
        assertThat(entries).isNotDone();

        between.join().send();

        assertThat(entries.join()).isEqualTo(Map.of("offset", "2"));
    }

    @Test
    void aTransactionThatBeginsBetweenTheWritesIsFenced() {
        assertThat(takeOver(1, this::secondOrder)).isEqualTo(Map.of("offset", "1"));

        assertThatThrownBy(between.join()::fence).isInstanceOf(StateFenceException.class);
        between.join().rollBack();
        assertThat(leader.orders()).containsExactly(1);
    }

    /** If the documents fill a batch, the deletion removes those of the previous term too. */
    @Test
    void aTransactionWhoseFenceWasDeletedCannotCommitBeforeTheUpdate() {
        List<Document> leaked = LeakedFences.of("orders", 1, "holder of 1", 600);
        leader.collection("leasehold_fences").insertMany(leaked);

        Map<String, String> entries =
                takeOver(2, () -> secondOrder().checkpoint("offset", "2").send());

        assertThatThrownBy(between::join).hasCauseInstanceOf(StateStoreException.class);
        assertThat(entries).isEqualTo(Map.of("offset", "1"));
        assertThat(leader.orders()).containsExactly(1);
    }
}
