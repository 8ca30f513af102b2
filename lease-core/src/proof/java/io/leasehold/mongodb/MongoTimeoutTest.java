package io.leasehold.mongodb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.mongodb.client.MongoClient;
import io.leasehold.faults.FaultProxy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A call ends although the client's own settings would let it wait for an hour. */
@Tag("servers")
class MongoTimeoutTest {
    private static final Duration SHORT = Duration.ofMillis(500);
    private static final String SLOW =
            "&serverSelectionTimeoutMS=3600000&connectTimeoutMS=3600000&waitQueueTimeoutMS=3600000&maxPoolSize=1";

    @AutoClose
    private final ScratchDatabase database = new ScratchDatabase(MongoReplicaSet.shared());

    private MongoClient connect(int port) {
        return database.connect(MongoReplicaSet.directUri(port) + SLOW, settings -> {});
    }

    private static void assertTimesOut(Runnable call) throws Exception {
        assertThat(CompletableFuture.supplyAsync(() -> catchThrowable(call::run))
                        .get(1, TimeUnit.MINUTES))
                .isInstanceOf(MongoCalls.Failure.class)
                .hasMessageFindingMatch("Timeout|didn't answer");
    }

    @Test
    void withoutAServer() throws Exception {
        try (FaultProxy proxy = new FaultProxy(MongoReplicaSet.shared().primaryPort())) {
            proxy.down();
            MongoDocuments documents = database.documents(connect(proxy.port()), SHORT);

            assertTimesOut(() -> documents.read("leases/orders"));
        }
    }

    @Test
    void whileTheApplicationUsesTheWholePool() throws Exception {
        try (FaultProxy proxy = new FaultProxy(MongoReplicaSet.shared().primaryPort())) {
            MongoClient client = connect(proxy.port());
            proxy.holdNextRequest("occupied");
            CompletableFuture<Long> query = CompletableFuture.supplyAsync(() ->
                    client.getDatabase(database.name).getCollection("occupied").countDocuments());
            await().until(proxy::holdsRequests);

            assertTimesOut(() -> database.documents(client, SHORT).read("leases/orders"));

            proxy.deliver();
            assertThat(query.get(1, TimeUnit.MINUTES)).isZero();
        }
    }

    /** The driver blocks in the socket's write, where it has no timeout. */
    @Test
    void whileTheServerDoesNotReadALargeRequest() throws Exception {
        try (MongoProcess server = new MongoProcess(List.of())) {
            server.awaitStart();
            server.createRoot(1);
            MongoDocuments documents = database.documents(connect(server.port()), SHORT);
            await().ignoreExceptions().until(() -> documents.read("leases/orders") == null);
            String large = "x".repeat(7_000_000);
            server.freeze();

            assertTimesOut(() -> documents.write("states/orders", large.getBytes(UTF_8), large));
        }
    }
}
