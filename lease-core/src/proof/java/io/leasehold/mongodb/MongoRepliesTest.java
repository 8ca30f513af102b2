package io.leasehold.mongodb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mongodb.client.MongoClient;
import com.mongodb.client.model.IndexOptions;
import io.leasehold.LeaderLease;
import io.leasehold.SteppedLeases;
import io.leasehold.state.StateStoreException;
import io.leasehold.store.LeaseStore;
import io.leasehold.store.LeaseStoreException;
import java.util.List;
import java.util.Map;
import org.bson.Document;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the stores make of the server's errors, and of documents that were changed by hand. */
@Tag("servers")
class MongoRepliesTest {
    private static final String SECRET = "confidential";
    private static final byte[] VALUE = SECRET.getBytes(UTF_8);
    private static final String KEY = "states/orders";

    @RegisterExtension
    final SteppedLeases time = new SteppedLeases();

    @AutoClose
    private final ScratchDatabase database = new ScratchDatabase(MongoReplicaSet.shared());

    /** After a simulated step-down, the driver finds the primary again with its next heartbeat. */
    private final MongoClient client = database.connect(
            MongoReplicaSet.shared().uri() + "&heartbeatFrequencyMS=500&appName=" + database.name, settings -> {});

    private final MongoDocuments documents = database.documents(client, ScratchDatabase.PATIENT);
    private final MongoStores stores = database.stores(client, ScratchDatabase.PATIENT);

    @Test
    void aDocumentHasNoDateThatATtlIndexCouldExpire() {
        time.start(stores.lease("orders"), stores.state("orders")).state().commit("offset", "1");

        assertThat(database.collection().find())
                .allSatisfy(document -> assertThat(document).containsOnlyKeys("_id", "value"))
                .allMatch(document -> document.get("value") instanceof String)
                .map(document -> document.getString("_id"))
                .containsExactlyInAnyOrder("leases/orders", KEY);
    }

    @ParameterizedTest
    @CsvSource(
            value = {"insert, new, none", "insert, taken, none", "update, taken, old", "update, taken, other"},
            nullValues = "none")
    void aWriteConcernErrorIsAnUnknownOutcomeEvenBesideAConflict(
            String command, String key, @Nullable String expected) {
        documents.write("taken", "old".getBytes(UTF_8), null);
        Map<String, Object> error = Map.of("code", 100, "codeName", "UnsatisfiableWriteConcern", "errmsg", SECRET);
        database.failCommand(command, "alwaysOn", Map.of("writeConcernError", error));

        assertThatThrownBy(() -> documents.write(key, VALUE, expected))
                .hasMessage("No majority confirmed the write: error 100 UnsatisfiableWriteConcern");
    }

    @Test
    void theDriversRetryOfAnAppliedWriteIsNoConflict() {
        Map<String, Object> retryable = Map.of(
                "writeConcernError",
                Map.of("code", 189, "errmsg", "stepped down"),
                "errorLabels",
                List.of("RetryableWriteError"));

        database.failCommand("insert", Map.of("times", 1), retryable);
        assertThat(documents.write(KEY, VALUE, null)).isEqualTo(SECRET);

        database.failCommand("update", Map.of("times", 1), retryable);
        assertThat(documents.write(KEY, "next".getBytes(UTF_8), SECRET)).isEqualTo("next");
    }

    @Test
    void aFailedLinearizableReadIsNotRepeatedWithAWeakerConcern() {
        database.failCommand("find", Map.of("times", 1), Map.of("errorCode", 148));

        assertThatThrownBy(() -> documents.read(KEY)).hasMessageContaining("error 148");
    }

    @Test
    void aDuplicateInAnotherIndexIsAnErrorThatQuotesNoValue() {
        database.collection().createIndex(new Document("value", 1), new IndexOptions().unique(true));
        documents.write("other", VALUE, null);

        assertThatThrownBy(() -> documents.write(KEY, VALUE, null))
                .hasMessageContaining("11000")
                .hasMessageNotContaining(SECRET)
                .hasNoCause();
    }

    @Test
    void aValidatorsRefusalQuotesNoValue() {
        documents.write(KEY, "old".getBytes(UTF_8), null);
        database.database()
                .runCommand(new Document("collMod", ScratchDatabase.COLLECTION)
                        .append("validator", Map.of("value", "old")));

        assertThatThrownBy(() -> documents.write(KEY, VALUE, "old"))
                .hasMessageContaining("error 121")
                .hasMessageNotContaining(SECRET)
                .hasNoCause();
    }

    @ParameterizedTest
    @ValueSource(strings = {"{}", "{value: null}", "{value: 7}", "{value: {epoch: 7}}", "{value: 'no JSON'}"})
    void aDamagedDocumentIsNeverMissing(String fields) {
        database.collection().insertOne(Document.parse(fields).append("_id", "leases/orders"));
        database.collection().insertOne(Document.parse(fields).append("_id", KEY));
        LeaseStore lease = stores.lease("orders");

        assertThatThrownBy(lease::read).isInstanceOf(LeaseStoreException.class).hasMessageContaining("is damaged");
        assertThatThrownBy(() -> lease.readAll(List.of(lease))).hasMessageContaining("is damaged");
        assertThatThrownBy(() -> stores.state("orders").open(1, "a", "lease"))
                .isInstanceOf(StateStoreException.class)
                .hasMessageContaining("is damaged");
    }

    @Test
    void aStateOverTheLimitIsRefusedAndNothingIsLost() {
        LeaderLease leader = time.start(stores.lease("orders"), stores.state("orders"));
        String large = "x".repeat(4_190_000);
        leader.state().commit("large", large);

        assertThatThrownBy(() -> leader.state().commit("more", SECRET.repeat(1000)))
                .isInstanceOf(StateStoreException.class)
                .hasMessageContainingAll("at most 4192256", "Nothing was written")
                .hasMessageNotContaining(SECRET);

        leader.state().commit("offset", "1");
        leader.close();
        LeaderLease successor = time.start(stores.lease("orders"), stores.state("orders"));
        assertThat(successor.requireEpoch()).isEqualTo(2);
        assertThat(Map.of("large", large, "offset", "1")
                        .equals(stores.state("orders").snapshot()))
                .isTrue();
    }
}
