package io.leasehold.mongodb;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.bson.BsonBinary;
import org.bson.Document;

/** The fence documents and tags that an earlier release leaves, one pair for each aborted transaction. */
public final class LeakedFences {
    private LeakedFences() {}

    /** The same documents for the same arguments. */
    public static List<Document> of(String state, long epoch, String holder, int count) {
        Random random = new Random(count);
        Map<String, Object> session = Map.of("id", new BsonBinary(new UUID(random.nextLong(), random.nextLong())));
        List<Document> documents = new ArrayList<>();
        for (long number = 1; documents.size() < count; number++) {
            String id = state + "/" + new UUID(random.nextLong(), random.nextLong());
            Document fence = new Document("_id", id)
                    .append("state", state)
                    .append("epoch", epoch)
                    .append("holder", holder);
            documents.add(fence);
            documents.add(new Document(fence)
                    .append("_id", id + "/tag")
                    .append("transaction", new Document("session", session).append("number", number)));
        }
        return documents;
    }
}
