package io.leasehold.mongodb;

import com.mongodb.MongoClientSettings;
import com.mongodb.ReadConcern;
import com.mongodb.ReadPreference;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import io.leasehold.internal.ChangeAdvice;
import io.leasehold.state.StateStore;
import io.leasehold.store.ConditionalLeaseStore;
import io.leasehold.store.LeaseConfigurationException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.bson.BsonDocument;

/**
 * Creates stores for leases and their states in MongoDB, through the application's client. Writes wait for a majority
 * and reads go to the primary, whatever the client's settings are. Thread-safe.
 *
 * <p>Leases are read with the read concern {@code majority}, and states with {@code linearizable} unless the server is
 * standalone. In a replica set of one member, a read of the state can wait 100 ms for the journal. The documents
 * contain no date, so a TTL index doesn't delete them. Without the permission {@code listCollections}, a leader can't
 * recognize a restore, and ends its term if the state is deleted.
 *
 * <p>Fencing adds two writes to a transaction, and four or five if it has a checkpoint. These writes run on the
 * caller's thread, so a DNS look-up or a blocked socket can exceed the timeout. A term has 32 fence documents, and a
 * partition has two. A transaction that is fenced after its first statement fails with a write conflict if that many
 * others of its kind have committed meanwhile.
 */
public final class MongoStores {

    /**
     * The location of the documents, and the timeout of a call.
     *
     * @param database the database
     * @param collection the collection of the leases and states. Transactions use a second one, with the suffix
     *     {@code _fences}
     * @param timeout how long a call may take; at most half the renew interval
     */
    public record Options(String database, String collection, Duration timeout) {
        private static final int MAX_DATABASE_BYTES = 63;

        /** MongoDB allows 255 bytes for both names, the dot and the suffix. */
        private static final int MAX_NAMES_BYTES = 255 - "._fences".length();

        /**
         * Validates the options.
         *
         * @param database a name that MongoDB allows, other than {@code admin}, {@code config} and {@code local}
         * @param collection a name that MongoDB allows
         * @param timeout from 1 ms to one day
         * @throws LeaseConfigurationException if an option breaks its rule
         */
        public Options {
            if (!database.matches("[^/\\\\. \"$\\x00]+") || bytes(database) > MAX_DATABASE_BYTES) {
                throw invalid(
                        "database",
                        database,
                        "it must have 1 to " + MAX_DATABASE_BYTES + " bytes, without spaces or any of /\\.\"$");
            }
            if (database.matches("(?i)admin|config|local")) {
                throw invalid("database", database, "MongoDB reserves admin, config and local for itself");
            }
            if (!collection.matches("(?!system\\.|\\.)[^$\\x00]+")) {
                throw invalid(
                        "collection", collection, "it must not be empty, contain $, or begin with system. or a dot");
            }
            if (bytes(database) + bytes(collection) > MAX_NAMES_BYTES) {
                throw invalid(
                        "collection",
                        collection,
                        "together with the database's name, it must have at most " + MAX_NAMES_BYTES + " bytes");
            }
            // The driver takes 0 ms as no timeout.
            if (timeout.compareTo(Duration.ofMillis(1)) < 0 || timeout.compareTo(Duration.ofDays(1)) > 0) {
                throw LeaseConfigurationException.ofSetting(
                        "timeout",
                        timeout.toString(),
                        "it must be from 1 ms to one day",
                        "Use half the renew interval or less.");
            }
        }

        private static int bytes(String name) {
            return name.getBytes(StandardCharsets.UTF_8).length;
        }

        private static LeaseConfigurationException invalid(String option, String name, String rule) {
            return LeaseConfigurationException.ofSetting(
                    option, "'" + name + "'", rule, "Choose another name." + ChangeAdvice.KEEP_IF_IN_USE);
        }
    }

    private final MongoDocuments documents;
    private final MongoStateStore.Server states;

    private MongoStores(MongoClient client, Options options) {
        MongoDatabase database = client.getDatabase(options.database())
                .withCodecRegistry(MongoClientSettings.getDefaultCodecRegistry())
                .withWriteConcern(WriteConcern.MAJORITY)
                .withReadConcern(ReadConcern.LOCAL)
                .withReadPreference(ReadPreference.primary());
        MongoCollection<BsonDocument> collection = database.getCollection(options.collection(), BsonDocument.class);
        this.documents = new MongoDocuments(client, collection, options.timeout());
        OpenTransactions transactions = new OpenTransactions(client, options.timeout());
        MongoCollection<BsonDocument> fences =
                database.getCollection(options.collection() + "_fences", BsonDocument.class);
        MongoCalls calls = new MongoCalls(client, fences.getNamespace(), options.timeout());
        this.states = new MongoStateStore.Server(
                documents,
                transactions,
                name -> new Fences(fences, calls, transactions, name),
                new MongoCollectionCheck(
                        client,
                        fences.withTimeout(calls.driverTimeoutMillis(), TimeUnit.MILLISECONDS),
                        calls,
                        Fences::sample));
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
     * Creates the store of a lease, which need not exist yet.
     *
     * @param name the lease's name
     * @return a new store, for one instance
     */
    public ConditionalLeaseStore lease(String name) {
        return documents.lease(name);
    }

    /**
     * Creates the store of a lease's state, which need not exist yet. Transactions of the same client can include the
     * state.
     *
     * @param name the lease's name
     * @return a new store, for one instance
     */
    public StateStore state(String name) {
        return new MongoStateStore(states, name);
    }
}
