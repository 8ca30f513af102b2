package io.leasehold.spring.manual;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.Aggregates;
import com.mongodb.client.model.Filters;
import com.mongodb.client.model.changestream.OperationType;
import io.leasehold.spring.LeaderStream;
import java.util.List;
import org.bson.BsonDocument;
import org.bson.Document;
import org.springframework.stereotype.Component;

@Component
class OrderChanges implements LeaderStream {
    private final MongoCollection<Document> orders;
    private final OrderCopy copy;

    OrderChanges(MongoClient mongo, OrderCopy copy) {
        this.orders = mongo.getDatabase("shop").getCollection("orders");
        this.copy = copy;
    }

    @Override
    public void read(Reading reading) {
        if (reading.position().isEmpty()) reading.keepAlive(now());
        var position = BsonDocument.parse(reading.position().orElseThrow());
        var watch = orders.watch().startAfter(position).maxAwaitTime(250, MILLISECONDS);
        var cursor = reading.closeOnStop(watch.cursor());
        while (true) {
            var change = cursor.tryNext();
            String token = cursor.getResumeToken().toJson();
            if (change == null) reading.keepAlive(token);
            else reading.handle(token, () -> copy.apply(change));
            if (change != null && change.getOperationType() == OperationType.INVALIDATE) return;
        }
    }

    /** The post-batch token of a stream that matches no change. */
    private String now() {
        var nothing = orders.watch(List.of(Aggregates.match(Filters.expr(false))));
        try (var cursor = nothing.maxAwaitTime(1, MILLISECONDS).cursor()) {
            cursor.tryNext();
            return cursor.getResumeToken().toJson();
        }
    }
}
