package io.leasehold.mongodb;

import static io.leasehold.SteppedLeases.RENEW;
import static io.leasehold.SteppedLeases.TTL;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.event.CommandFailedEvent;
import com.mongodb.event.CommandListener;
import io.leasehold.LeaderLease;
import io.leasehold.SteppedLeases;
import io.leasehold.state.StateStoreException;
import io.leasehold.state.Transactions;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The leader asks for the outcome of a transaction until MongoDB answers, as it does again after an election. */
@Tag("servers")
class MongoCommitOutcomeTest {
    @RegisterExtension
    final SteppedLeases time = new SteppedLeases();

    @AutoClose
    private final ScratchDatabase database = new ScratchDatabase(MongoReplicaSet.shared());

    private final AtomicInteger unanswered = new AtomicInteger();
    private final CommandListener counter = new CommandListener() {
        @Override
        public void commandFailed(CommandFailedEvent event) {
            unanswered.incrementAndGet();
        }
    };
    private final MongoClient client = database.connect(
            MongoReplicaSet.shared().uri() + "&appName=" + database.name,
            settings -> settings.addCommandListener(counter));
    private final MongoStores stores = database.stores(client, ScratchDatabase.PATIENT);
    private final LeaderLease leader = time.start(stores.lease("orders"), stores.state("orders"));
    private final ClientSession session = client.startSession();

    /** Writes a checkpoint in a new transaction. The result reports the transaction's end. */
    private Transactions.Ending checkpoint() {
        session.startTransaction();
        Transactions.TermState state =
                (Transactions.TermState) leader.current().orElseThrow().state();
        Transactions.Enlistment enlistment = Objects.requireNonNull(state.enlist(session));
        Transactions.Ending ending = enlistment.join(Map.of("offset", "1"), Set.of());
        return committed -> {
            try {
                ending.ended(committed);
            } finally {
                enlistment.close();
            }
        };
    }

    private void failTheQuestion(Object mode, int code) {
        database.failCommand("findAndModify", mode, Map.of("errorCode", code));
    }

    private void assertThatTheTermGoesOnWith(Map<String, String> entries) {
        assertThat(leader.state().entries()).isEqualTo(entries);
        leader.state().commit("other", "x");
        time.pass(TTL);
        assertThat(leader.requireEpoch()).isOne();
        assertThat(stores.state("orders").snapshot()).containsAllEntriesOf(entries);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aCommitIsFoundAfterFailedAttempts(boolean acknowledged) {
        Transactions.Ending ending = checkpoint();
        session.commitTransaction();
        failTheQuestion(Map.of("times", 3), 8);

        ending.ended(acknowledged);

        assertThatTheTermGoesOnWith(Map.of("offset", "1"));
    }

    @Test
    void aTransactionWhoseEndNeverArrivedIsAborted() {
        Transactions.Ending ending = checkpoint();
        failTheQuestion(Map.of("times", 1), 50);

        ending.ended(false);

        assertThatThrownBy(session::commitTransaction).hasMessageContaining("NoSuchTransaction");
        assertThatTheTermGoesOnWith(Map.of());
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void afterATtlTheNextTermFindsTheCheckpoint(boolean renewalsSucceed) {
        Transactions.Ending ending = checkpoint();
        session.commitTransaction();
        MongoReplicaSet.shared()
                .failCommand(
                        database.name,
                        renewalsSucceed ? "findAndModify" : "findAndModify update",
                        "alwaysOn",
                        Map.of("errorCode", 8));
        // Its check of the state waits for the transaction.
        time.stopWaitingFor(leader);
        CompletableFuture<Void> ended = CompletableFuture.runAsync(() -> ending.ended(true));
        await().until(() -> unanswered.get() > 1);

        for (long step = 0; step < TTL.dividedBy(RENEW); step++) {
            time.pass(RENEW);
            await().until(() -> !renewalsSucceed
                    || ended.isDone()
                    || leader.current().stream()
                            .allMatch(term -> term.remaining().compareTo(TTL.minus(RENEW)) > 0));
        }

        await().until(ended::isDone);
        assertThatThrownBy(ended::join).hasCauseInstanceOf(StateStoreException.class);
        MongoReplicaSet.shared().stopFailing();
        time.waitFor(leader);
        time.passUntil(() -> leader.current().filter(term -> term.epoch() > 1).isPresent());
        assertThat(leader.state().entries()).isEqualTo(Map.of("offset", "1"));
    }

    @Test
    void aMissingPermissionIsReportedAtOnce() {
        Transactions.Ending ending = checkpoint();
        session.commitTransaction();
        failTheQuestion("alwaysOn", 13);

        assertThatThrownBy(() -> ending.ended(true)).hasMessageContaining("lacks the permission");
    }
}
