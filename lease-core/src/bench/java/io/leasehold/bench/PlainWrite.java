package io.leasehold.bench;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Updates.combine;
import static com.mongodb.client.model.Updates.set;

import com.mongodb.WriteConcern;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.MongoDatabase;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.bson.Document;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;

/** A hand-written conditional write of one value, by one thread. It throws after a conflict. */
interface PlainWrite {

    void write(String value);

    /** PutObject with If-Match. */
    static PlainWrite toS3(S3Client client, String bucket, String key) {
        PutObjectRequest put =
                PutObjectRequest.builder().bucket(bucket).key(key).build();
        AtomicReference<String> etag = new AtomicReference<>(
                client.putObject(put, RequestBody.fromString("{}")).eTag());
        return value ->
                etag.set(client.putObject(put.toBuilder().ifMatch(etag.get()).build(), RequestBody.fromString(value))
                        .eTag());
    }

    /** updateOne on a version field, acknowledged by a majority. */
    static PlainWrite toMongo(MongoDatabase database, String id) {
        MongoCollection<Document> collection = database.getCollection("plain").withWriteConcern(WriteConcern.MAJORITY);
        collection.insertOne(new Document("_id", id).append("version", 0L));
        AtomicLong version = new AtomicLong();
        return value -> {
            long expected = version.getAndIncrement();
            long matched = collection
                    .updateOne(
                            and(eq(id), eq("version", expected)),
                            combine(set("version", expected + 1), set("value", value)))
                    .getMatchedCount();
            if (matched != 1) {
                throw new IllegalStateException(id + " doesn't have version " + expected);
            }
        };
    }
}
