package io.leasehold.spring.manual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import io.leasehold.LeaderLease;
import io.leasehold.mongodb.MongoReplicaSet;
import io.leasehold.state.LeaderState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.bson.Document;
import org.junit.jupiter.api.Test;

/** The manual's claims about transactions of MongoDB's driver, which repeats them after a transient error. */
class DriverTransactionTest {
    private final MongoReplicaSet server = MongoReplicaSet.shared();
    private final String database = MongoReplicaSet.newDatabase();

    @Test
    void aCheckpointInsideTheTransactionMakesTheRetrySkipTheBatch() {
        assertThat(storedAfterATransientError(DriverOrderReader::readOrdersAndLoseThem))
                .isEmpty();
    }

    @Test
    void aCheckpointAfterTheTransactionLosesNothing() {
        assertThat(storedAfterATransientError(DriverOrderReader::readOrders)).containsExactly(1L, 2L, 3L, 4L, 5L);
    }

    private List<Long> storedAfterATransientError(Consumer<DriverOrderReader> job) {
        OrderFeed feed = last -> LongStream.rangeClosed(last + 1, 5)
                .mapToObj(number -> new Order(number, "order"))
                .toList();
        List<Long> stored = new ArrayList<>();
        Applications.with("mongodb.autoconfigure.MongoAutoConfiguration")
                .withPropertyValues(
                        "spring.mongodb.uri=" + server.uri() + "&appName=" + database,
                        "spring.mongodb.database=" + database,
                        "lease.name=orders",
                        "lease.store=mongodb")
                .run(context -> {
                    await().atMost(Duration.ofMinutes(3)).until(context.getBean(LeaderLease.class)::isHeld);
                    MongoClient client = context.getBean(MongoClient.class);
                    client.getDatabase(database).createCollection("orders");
                    MongoCollection<Document> orders =
                            client.getDatabase(database).getCollection("orders");
                    LeaderState state = context.getBean(LeaderState.class);
                    failNextCommit();

                    job.accept(new DriverOrderReader(feed, client, orders, state));

                    assertThat(state.get("last")).contains("5");
                    orders.find().map(order -> order.getLong("number")).into(stored);
                });
        return stored;
    }

    private void failNextCommit() {
        int writeConflict = 112;
        server.admin(new Document("configureFailPoint", "failCommand")
                .append("mode", Map.of("times", 1))
                .append(
                        "data",
                        Map.of(
                                "failCommands",
                                List.of("commitTransaction"),
                                "errorCode",
                                writeConflict,
                                "appName",
                                database)));
    }
}
