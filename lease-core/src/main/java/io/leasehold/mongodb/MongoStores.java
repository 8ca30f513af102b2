package io.leasehold.mongodb;

import com.mongodb.MongoClientSettings;
import com.mongodb.ReadConcern;
import com.mongodb.ReadPreference;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.leasehold.state.StateStore;
import io.leasehold.store.ConditionalLeaseStore;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.bson.BsonDocument;

/**
 * Leases and their states in MongoDB, through the application's client. Writes wait for a majority and reads go to the primary,
 * whatever the client's settings are. Thread-safe.
 */
public final class MongoStores {

    /**
     * Where the documents are, and how long a call may take.
     *
     * @param database the database
     * @param collection the collection of the leases and states. Transactions use a second one, with the suffix {@code _fences}
     * @param timeout how long a call may take; at most half the renew interval
     */
    public record Options(String database, String collection, Duration timeout) {}

    private final MongoDocuments documents;
    private final MongoStateStore.Server states;

    private MongoStores(MongoClient client, Options options) {
        MongoDatabase database = client.getDatabase(options.database())
                .withCodecRegistry(MongoClientSettings.getDefaultCodecRegistry())
                .withWriteConcern(WriteConcern.MAJORITY)
                .withReadConcern(ReadConcern.LOCAL)
                .withReadPreference(ReadPreference.primary());
        MongoCollection<BsonDocument> collection = database.getCollection(options.collection(), BsonDocument.class)
                .withTimeout(options.timeout().toMillis(), TimeUnit.MILLISECONDS);
        this.documents = new MongoDocuments(collection);
        OpenTransactions transactions = new OpenTransactions(client, options.timeout());
        MongoCollection<BsonDocument> fences = database.getCollection(options.collection() + "_fences", BsonDocument.class);
        this.states = new MongoStateStore.Server(documents, transactions, name -> new Fences(fences, options.timeout(), transactions, name));
    }

    /**
     * Creates the stores without I/O.
     *
     * @param client the application's client, which is neither changed nor closed
     * @param options where the documents are
     * @return the factory of stores
     */
    public static MongoStores of(MongoClient client, Options options) {
        return new MongoStores(client, options);
    }

    /**
     * A lease, which need not exist yet.
     *
     * @param name the lease's name
     * @return a new store, for one instance
     */
    public ConditionalLeaseStore lease(String name) {
        return documents.lease(name);
    }

    /**
     * The state of a lease, which need not exist yet. Transactions of the same client can include it.
     *
     * @param name the lease's name
     * @return a new store, for one instance
     */
    public StateStore state(String name) {
        return new MongoStateStore(states, name);
    }
}
