package io.leasehold.spring.manual;

import static io.leasehold.spring.manual.StoredOrders.awaitTakeover;
import static io.leasehold.spring.manual.StoredOrders.stored;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.changestream.ChangeStreamDocument;
import io.leasehold.LeaderLease;
import io.leasehold.mongodb.MongoReplicaSet;
import io.leasehold.spring.LeaderLifecycle;
import io.leasehold.state.StateStore;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.bson.BsonDocument;
import org.bson.BsonTimestamp;
import org.bson.Document;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;

/** The recipe for a change stream, with the real driver and a real MongoDB. */
@ExtendWith(OutputCaptureExtension.class)
@SuppressWarnings("NullAway.Init")
class OrderChangesTest {
    private static final String STREAM = "orderChanges";

    @AutoClose
    private static MongoReplicaSet server;

    @AutoClose
    private static MongoClient mongo;

    private final MongoCollection<Document> orders = mongo.getDatabase("shop").getCollection("orders");
    private final ApplicationContextRunner application =
            StoredOrders.instances().withBean(MongoClient.class, server::newClient);
    private final ApplicationContextRunner instance =
            application.withBean(StoredChanges.class).withBean(STREAM, OrderChanges.class);

    record StoredChanges(StoredOrders stored) implements OrderCopy {
        @Override
        public void apply(ChangeStreamDocument<Document> change) {
            stored.process(keyOrType(change));
        }
    }

    /** The oplog keeps about 1 MB, and is truncated every second. */
    @BeforeAll
    static void start() {
        server = MongoReplicaSet.start(1, "--oplogSize=1", "--syncdelay=1");
        mongo = server.newClient();
    }

    @BeforeEach
    void createCollection() {
        orders.drop();
        mongo.getDatabase("shop").createCollection("orders");
    }

    @Test
    void everyChangeIsStoredOnceAcrossHandOvers() {
        List<String> keys = IntStream.range(0, 200).mapToObj(Integer::toString).toList();
        instance.run(first -> {
            awaitPosition(first);
            instance.run(second -> {
                for (int round = 0; round < 4; round++) {
                    int before = 50 * round;
                    insert(keys.subList(before, before + 25).toArray(String[]::new));
                    await().until(() -> stored(first).size() > before);
                    (round % 2 == 0 ? first : second).getBean(LeaderLease.class).stepDown();
                    insert(keys.subList(before + 25, before + 50).toArray(String[]::new));
                    awaitTakeover(round % 2 == 0 ? second : first);
                }

                awaitStored(first, keys.toArray(String[]::new));
            });
        });
    }

    @Test
    void nothingIsLostIfTheFirstLeaderStopsBeforeItsFirstChange() {
        instance.run(OrderChangesTest::awaitPosition);
        insert("tea");

        instance.run(successor -> awaitStored(successor, "tea"));
    }

    /** The collection is never quiet, so the first leader's stream has no empty batch before its first change. */
    @Test
    void theFirstChangeIsNotSkippedIfItFails() {
        CompletableFuture<String> refused = new CompletableFuture<>();
        application
                .withBean(OrderCopy.class, () -> change -> {
                    refused.complete(keyOrType(change));
                    throw new IllegalStateException("refused");
                })
                .withBean(STREAM, OrderChanges.class)
                .run(first -> await().until(() -> {
                    insert("order " + orders.countDocuments());
                    return refused.isDone();
                }));

        instance.run(successor -> await().until(() -> stored(successor).contains(refused.join())));
    }

    @Test
    void thePositionOfAQuietCollectionFollowsTheOplog() {
        instance.run(leader -> {
            String before = awaitPosition(leader);

            await().until(() -> {
                mongo.getDatabase("shop").getCollection("other").insertOne(new Document());
                return !awaitPosition(leader).equals(before);
            });

            assertThat(stored(leader)).isEmpty();
        });
    }

    @Test
    void aStepDownEndsTheReadingOfAQuietCollection() {
        instance.run(leader -> {
            awaitPosition(leader);
            insert("tea");
            awaitStored(leader, "tea");
            assertThat(isReading()).isTrue();

            leader.getBean(LeaderLease.class).stepDown();

            await().until(() -> !isReading());
        });
    }

    @Test
    void theStreamContinuesAfterAnInvalidateEvent() {
        instance.run(leader -> {
            awaitPosition(leader);
            insert("tea");
            orders.drop();
            awaitStored(leader, "tea", "drop", "invalidate");
        });
        insert("milk");
        instance.run(successor -> {
            orders.drop();
            insert("sugar");

            awaitStored(successor, "tea", "drop", "invalidate", "milk", "drop", "invalidate", "sugar");
        });
    }

    @Test
    void lostHistoryIsAFailureUntilTheApplicationForgetsThePosition(CapturedOutput log) {
        instance.run(OrderChangesTest::awaitPosition);
        insert("lost");
        overwriteOplog();

        instance.run(strict -> {
            String position = awaitPosition(strict);
            await().until(() -> log.toString().contains("ChangeStreamHistoryLost"));
            assertThat(strict.getBean(LeaderLifecycle.class).listeners().startFailures())
                    .isPositive();
            assertThat(awaitPosition(strict)).isEqualTo(position);
        });
        application
                .withBean(StoredChanges.class)
                .withBean(STREAM, LossyOrderChanges.class)
                .run(lossy -> {
                    await().until(() -> log.toString().contains("has given up the position"));
                    awaitPosition(lossy);
                    insert("tea");

                    awaitStored(lossy, "tea");
                });
    }

    /** Writes to another collection until the server has truncated everything that the oplog has now. */
    private static void overwriteOplog() {
        BsonTimestamp newest = oplogEntry(-1);
        await().until(() -> {
            mongo.getDatabase("shop").getCollection("other").insertOne(new Document("filler", new byte[50_000]));
            return oplogEntry(1).compareTo(newest) > 0;
        });
    }

    private static BsonTimestamp oplogEntry(int order) {
        return requireNonNull(mongo.getDatabase("local")
                        .getCollection("oplog.rs", BsonDocument.class)
                        .find()
                        .sort(new Document("$natural", order))
                        .first())
                .getTimestamp("ts");
    }

    private static boolean isReading() {
        return Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> thread.getName().equals("lease-stream-" + STREAM));
    }

    private static String keyOrType(ChangeStreamDocument<Document> change) {
        BsonDocument key = change.getDocumentKey();
        return key == null
                ? change.getOperationTypeString()
                : key.getString("_id").getValue();
    }

    private void insert(String... keys) {
        for (String key : keys) {
            orders.insertOne(new Document("_id", key));
        }
    }

    private static String awaitPosition(ApplicationContext context) {
        StateStore state = context.getBean(StateStore.class);
        return await().until(() -> state.snapshot().get("stream." + STREAM), Objects::nonNull);
    }

    private static void awaitStored(ApplicationContext context, String... expected) {
        await().untilAsserted(() -> assertThat(stored(context)).containsExactly(expected));
    }
}
