package io.leasehold.mongodb;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.in;
import static com.mongodb.client.model.Filters.regex;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.mongodb.ErrorCategory;
import com.mongodb.MongoBulkWriteException;
import com.mongodb.MongoException;
import com.mongodb.ReadConcern;
import com.mongodb.WriteError;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Projections;
import com.mongodb.client.model.Updates;
import io.leasehold.internal.ChangeAdvice;
import io.leasehold.versioned.VersionedStore;
import io.leasehold.versioned.VersionedValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.Nullable;

/**
 * One document for each key. The value is its own version, so a write also detects a change by hand. A document has no
 * date, so no TTL index can delete it. Thread-safe.
 *
 * <p>A replaced primary may still answer majority reads. That is safe for a lease, because only a write begins or
 * extends a term. A state is read to learn what was committed, so its reads are linearizable.
 */
final class MongoDocuments implements VersionedStore {

    private static final String ID = "_id";
    private static final String VALUE = "value";
    private static final int NOT_A_REPLICA_SET = 123;
    private static final Pattern OTHER_INDEX = Pattern.compile(" index: (?!_id_( |$))");

    /** The default of 101 documents would need a second request. */
    private static final int ONE_BATCH = Integer.MAX_VALUE;

    private final MongoCollection<BsonDocument> collection;
    private final MongoCollection<BsonDocument> majority;
    private final MongoCollection<BsonDocument> linearizable;
    private final MongoCalls calls;
    final MongoCollectionCheck check;
    private volatile boolean standalone;

    /**
     * @param collection a collection of this client, with majority writes and reads from the primary
     */
    MongoDocuments(MongoClient client, MongoCollection<BsonDocument> collection, Duration timeout) {
        this.calls = new MongoCalls(client, collection.getNamespace(), timeout);
        this.collection = collection.withTimeout(calls.driverTimeoutMillis(), MILLISECONDS);
        this.majority = this.collection.withReadConcern(ReadConcern.MAJORITY);
        this.linearizable = this.collection.withReadConcern(ReadConcern.LINEARIZABLE);
        this.check = new MongoCollectionCheck(client, this.collection, calls, MongoDocuments::sample);
    }

    private static BsonDocument sample() {
        UUID unique = UUID.randomUUID();
        return document("leases/check-" + unique, "{\"holder\":\"" + unique + "\"}");
    }

    private static BsonDocument document(String key, String text) {
        return new BsonDocument(ID, new BsonString(key)).append(VALUE, new BsonString(text));
    }

    @Override
    public @Nullable VersionedValue read(String key) {
        return value(key, calls.<@Nullable BsonDocument>run("find", () -> find(key)));
    }

    private @Nullable BsonDocument find(String key) {
        if (!isLease(key) && !standalone) {
            try {
                return linearizable.find(eq(key)).first();
            } catch (MongoException e) {
                if (!MongoCalls.hasCode(e, NOT_A_REPLICA_SET)) {
                    throw e;
                }
                // A standalone server has the only copy, so all its reads are current.
                standalone = true;
            }
        }
        return majority.find(eq(key)).first();
    }

    private static boolean isLease(String key) {
        return key.startsWith("leases/");
    }

    private @Nullable VersionedValue value(String key, @Nullable BsonDocument document) {
        if (document == null) {
            return null;
        }
        if (!(document.get(VALUE) instanceof BsonString text)) {
            throw new MongoCalls.Failure("The document " + key + " is damaged: its field '" + VALUE
                    + "' is not a string. Restore the document"
                    + (isLease(key) ? ", or delete it after one ttl." : "." + ChangeAdvice.BEFORE_A_DELETION));
        }
        return new VersionedValue(text.getValue().getBytes(UTF_8), text.getValue());
    }

    @Override
    public List<@Nullable VersionedValue> readAll(List<String> keys) throws Exception {
        if (keys.isEmpty() || !keys.stream().allMatch(MongoDocuments::isLease)) {
            // A linearizable read covers one document only.
            return VersionedStore.super.readAll(keys);
        }
        Map<String, BsonDocument> found = new HashMap<>();
        calls.run("find", () -> majority.find(in(ID, keys)).batchSize(ONE_BATCH).into(new ArrayList<>()))
                .forEach(document -> found.put(key(document), document));
        List<@Nullable VersionedValue> values = new ArrayList<>();
        keys.forEach(key -> values.add(value(key, found.get(key))));
        return values;
    }

    @Override
    public Optional<List<String>> list(String prefix) {
        return Optional.of(calls.run(
                "find",
                () -> majority.find(regex(ID, "^" + Pattern.quote(prefix)))
                        .projection(Projections.include(ID))
                        .batchSize(ONE_BATCH)
                        .map(MongoDocuments::key)
                        .into(new ArrayList<>())));
    }

    private static String key(BsonDocument document) {
        return document.getString(ID).getValue();
    }

    @Override
    public @Nullable String write(String key, byte[] bytes, @Nullable String expectedVersion) {
        String text = new String(bytes, UTF_8);
        boolean written = expectedVersion == null
                ? calls.run("insert", () -> insert(key, text))
                : calls.run("update", () -> update(key, text, expectedVersion));
        return written ? text : null;
    }

    private boolean update(String key, String text, String expected) {
        return collection
                        .updateOne(and(eq(key), eq(VALUE, expected)), Updates.set(VALUE, text))
                        .getMatchedCount()
                == 1;
    }

    /** Avoids {@code insertOne}, whose exception drops the write concern error if there is also a duplicate key. */
    private boolean insert(String key, String text) {
        try {
            collection.insertMany(List.of(document(key, text)));
            return true;
        } catch (MongoBulkWriteException e) {
            if (e.getWriteConcernError() == null && e.getWriteErrors().stream().anyMatch(MongoDocuments::isTakenId)) {
                return false;
            }
            throw e;
        }
    }

    private static boolean isTakenId(WriteError error) {
        return error.getCategory() == ErrorCategory.DUPLICATE_KEY
                && !OTHER_INDEX.matcher(error.getMessage()).find();
    }

    @Override
    public void check(String key) {
        check.run(new BsonDocument(ID, new BsonString(key)));
    }

    /** An update carries the old and the new value, and MongoDB limits it to 16 MiB. */
    @Override
    public long sizeLimit() {
        return 4L * 1024 * 1024;
    }

    @Override
    public String location(String key) {
        return "mongodb:" + collection.getNamespace().getFullName() + "/" + key;
    }
}
