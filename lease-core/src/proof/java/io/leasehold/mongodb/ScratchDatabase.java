package io.leasehold.mongodb;

import static com.mongodb.client.model.Filters.eq;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.bson.BsonDocument;
import org.bson.Document;

/** An empty database for one test. Closing it drops the database and closes its clients. */
final class ScratchDatabase implements AutoCloseable {
    static final String COLLECTION = "leasehold";
    static final Duration PATIENT = Duration.ofSeconds(60);

    final String name = MongoReplicaSet.newDatabase();
    private final MongoReplicaSet server;
    private final List<MongoClient> clients = new CopyOnWriteArrayList<>();
    private final MongoClient root;

    ScratchDatabase(MongoReplicaSet server) {
        this.server = server;
        this.root = connect(server.uri(), settings -> {});
        server.flushJournalOften();
    }

    MongoClient connect(String uri, Consumer<MongoClientSettings.Builder> customizer) {
        MongoClientSettings.Builder settings =
                MongoClientSettings.builder().applyConnectionString(new ConnectionString(uri));
        customizer.accept(settings);
        MongoClient client = MongoClients.create(settings.build());
        clients.add(client);
        return client;
    }

    MongoStores stores() {
        return stores(root, PATIENT);
    }

    /** Stores on a client of their own. */
    MongoStores stores(String uri) {
        return stores(connect(uri, settings -> {}), PATIENT);
    }

    MongoStores stores(MongoClient client, Duration timeout) {
        return MongoStores.of(client, new MongoStores.Options(name, COLLECTION, timeout));
    }

    MongoDocuments documents() {
        return documents(root, PATIENT);
    }

    MongoDocuments documents(MongoClient client, Duration timeout) {
        MongoDatabase database = client.getDatabase(name).withWriteConcern(WriteConcern.MAJORITY);
        return new MongoDocuments(client, database.getCollection(COLLECTION, BsonDocument.class), timeout);
    }

    /** For changes by hand. */
    MongoDatabase database() {
        return root.getDatabase(name).withWriteConcern(WriteConcern.MAJORITY);
    }

    MongoCollection<Document> collection() {
        return database().getCollection(COLLECTION);
    }

    void delete(String key) {
        assertThat(collection().deleteOne(eq(key)).getDeletedCount()).isOne();
    }

    /** Makes a command fail for the clients whose application name is this database's name. */
    void failCommand(String command, Object mode, Map<String, Object> failure) {
        server.failCommand(name, command, mode, failure);
    }

    @Override
    public void close() {
        try {
            server.stopFailing();
            database().drop();
        } finally {
            clients.forEach(MongoClient::close);
        }
    }
}
