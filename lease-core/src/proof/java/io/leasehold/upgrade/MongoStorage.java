package io.leasehold.upgrade;

import com.mongodb.WriteConcern;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import io.leasehold.mongodb.LeakedFences;
import io.leasehold.mongodb.MongoReplicaSet;
import java.util.Map;
import java.util.TreeMap;
import org.bson.BsonDocument;
import org.bson.json.JsonMode;
import org.bson.json.JsonWriterSettings;

/**
 * A database of a replica set. Its contents are named by collection and id, with a blank between them. A lease's id includes the
 * database's name, so all tests use the same name, one after the other.
 */
final class MongoStorage implements Storage {
    /** Keeps the types of numbers. */
    private static final JsonWriterSettings EXACT =
            JsonWriterSettings.builder().outputMode(JsonMode.EXTENDED).build();

    private final MongoReplicaSet server = MongoReplicaSet.shared();
    private final MongoClient client = server.newClient();
    private final MongoDatabase database =
            client.getDatabase(StoreClient.NAMESPACE).withWriteConcern(WriteConcern.MAJORITY);

    @Override
    public String address() {
        return server.uri().replace("/?", "/" + database.getName() + "?");
    }

    @Override
    public Map<String, String> dump() {
        Map<String, String> contents = new TreeMap<>();
        for (String collection : database.listCollectionNames()) {
            for (BsonDocument document :
                    database.getCollection(collection, BsonDocument.class).find()) {
                contents.put(collection + " " + document.getString("_id").getValue(), document.toJson(EXACT));
            }
        }
        return contents;
    }

    @Override
    public void load(Map<String, String> contents) {
        contents.forEach((name, json) -> database.getCollection(name.split(" ", 2)[0], BsonDocument.class)
                .insertOne(BsonDocument.parse(json)));
    }

    /** Adds more fence documents than a successor handles at once. */
    void leakFences(long epoch) {
        database.getCollection("leasehold_fences")
                .insertMany(LeakedFences.of(MongoInvoices.NAME, epoch, "leaking", 1_200));
    }

    @Override
    public void close() {
        try (client) {
            database.drop();
        }
    }
}
