package io.leasehold.mongodb;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.mongodb.ErrorCategory;
import com.mongodb.MongoWriteException;
import com.mongodb.ReadConcern;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Updates;
import io.leasehold.versioned.VersionedStore;
import io.leasehold.versioned.VersionedValue;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.jspecify.annotations.Nullable;

/** One document for each key. The value is its own version, so a write also detects a change by hand. Thread-safe. */
final class MongoDocuments implements VersionedStore {

    private static final String VALUE = "value";

    private final MongoCollection<BsonDocument> collection;

    /** @param collection with majority writes, reads from the primary, and a timeout */
    MongoDocuments(MongoCollection<BsonDocument> collection) {
        this.collection = collection;
    }

    @Override
    public @Nullable VersionedValue read(String key) {
        BsonDocument found = collection
                .withReadConcern(ReadConcern.LINEARIZABLE)
                .find(eq(key))
                .first();
        if (found == null) {
            return null;
        }
        String text = found.getString(VALUE).getValue();
        return new VersionedValue(text.getBytes(UTF_8), text);
    }

    @Override
    public @Nullable String write(String key, byte[] bytes, @Nullable String expectedVersion) {
        String text = new String(bytes, UTF_8);
        if (expectedVersion != null) {
            long matched = collection
                    .updateOne(and(eq(key), eq(VALUE, expectedVersion)), Updates.set(VALUE, text))
                    .getMatchedCount();
            return matched == 1 ? text : null;
        }
        try {
            collection.insertOne(new BsonDocument("_id", new BsonString(key)).append(VALUE, new BsonString(text)));
            return text;
        } catch (MongoWriteException e) {
            if (e.getError().getCategory() == ErrorCategory.DUPLICATE_KEY) {
                return null;
            }
            throw e;
        }
    }

    /** An update carries the old and the new value, and may have 16 MiB. */
    @Override
    public long sizeLimit() {
        return 4L * 1024 * 1024;
    }

    @Override
    public String location(String key) {
        return "mongodb:" + collection.getNamespace().getFullName() + "/" + key;
    }
}
