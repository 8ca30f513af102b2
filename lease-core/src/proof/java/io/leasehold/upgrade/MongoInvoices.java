package io.leasehold.upgrade;

import static java.util.Objects.requireNonNull;

import com.mongodb.ConnectionString;
import com.mongodb.TransactionOptions;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import io.leasehold.state.StateSession;
import java.util.Map;
import org.bson.Document;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/** One term of a state in MongoDB, with one transaction. It has no lease, so only the store can fence it. */
final class MongoInvoices {
    static final String NAME = "invoices";

    private final StoreClient client;
    private final StateSession state;
    private final ClientSession transaction;

    MongoInvoices(StoreClient client, long epoch, String holder) {
        this.client = client;
        this.state = client.open(NAME).state().open(epoch, holder, "lease");
        this.transaction = client.own(client.mongo().startSession());
    }

    Map<String, String> entries() {
        return state.entries();
    }

    /** The first statement starts the transaction on the server. */
    void begin() {
        transaction.startTransaction(
                TransactionOptions.builder().writeConcern(WriteConcern.MAJORITY).build());
        enlistment().tag();
        client.mongo()
                .getDatabase(requireNonNull(new ConnectionString(client.address).getDatabase()))
                .getCollection(NAME)
                .find(transaction, new Document())
                .first();
    }

    /** Doesn't report the outcome, like a leader that crashes now. The entries therefore stay in the fence document. */
    void commit(String json) {
        Map<String, String> entries = JsonMapper.shared().readValue(json, new TypeReference<Map<String, String>>() {});
        StateSession.Joined unused = enlistment().join(StoreClient.TIMEOUT, before -> entries);
        transaction.commitTransaction();
    }

    private StateSession.Enlistment enlistment() {
        return requireNonNull(state.enlist(transaction));
    }
}
