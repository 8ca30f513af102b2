package io.leasehold.spring.manual;

import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import io.leasehold.state.LeaderState;
import java.util.List;
import org.bson.Document;

/** The README's job in a transaction of MongoDB's driver. */
record DriverOrderReader(OrderFeed feed, MongoClient client, MongoCollection<Document> orders, LeaderState state) {

    void readOrders() {
        long last = state.get("last", Long.class).orElse(0L);
        List<Order> batch = feed.ordersAfter(last);
        if (batch.isEmpty()) {
            return;
        }
        try (ClientSession session = client.startSession()) {
            session.withTransaction(() -> orders.insertMany(session, documents(batch)));
        }
        state.commitValue("last", batch.get(batch.size() - 1).number());
    }

    void readOrdersAndLoseThem() {
        try (ClientSession session = client.startSession()) {
            session.withTransaction(() -> {
                long last = state.get("last", Long.class).orElse(0L);
                for (Order order : feed.ordersAfter(last)) {
                    orders.insertMany(session, documents(List.of(order)));
                    state.commitValue("last", order.number());
                }
                return true;
            });
        }
    }

    private static List<Document> documents(List<Order> batch) {
        return batch.stream()
                .map(order -> new Document("number", order.number()).append("text", order.text()))
                .toList();
    }
}
