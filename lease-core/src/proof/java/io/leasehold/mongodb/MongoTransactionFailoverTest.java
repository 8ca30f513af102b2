package io.leasehold.mongodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.mongodb.MongoException;
import io.leasehold.mongodb.OrderWriter.Transaction;
import io.leasehold.state.StateSession;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The work and its checkpoint stay together when the primary changes during a transaction. */
@Tag("servers")
@Tag("full")
class MongoTransactionFailoverTest {
    private final MongoReplicaSet server = MongoReplicaSet.start(3);
    private final String database = MongoReplicaSet.newDatabase();

    @AfterEach
    void close() {
        server.close();
    }

    @Test
    void aTransactionEndsWithItsPrimaryAndTheTermGoesOn() {
        try (OrderWriter leader = new OrderWriter(server.uri(), database)) {
            StateSession state = leader.open(1);
            leader.begin(state).insert(1).checkpoint("offset", "1").commit();
            Transaction interrupted = leader.begin(state).insert(2).checkpoint("offset", "2");

            server.stepDown();

            assertThatThrownBy(interrupted::send).isInstanceOf(MongoException.class);
            assertThat(interrupted.end(false)).isFalse();
            assertThat(state.entries()).isEqualTo(Map.of("offset", "1"));

            Transaction repeated =
                    leader.begin(state).insert(2).checkpoint("offset", "2").send();
            server.stepDown();

            assertThat(repeated.end(true)).isTrue();
            assertThat(leader.orders()).containsExactly(1, 2);
            assertThat(leader.open(2).entries()).isEqualTo(Map.of("offset", "2"));
        }
    }

    @Test
    void aCommitThatOnlyTheLostPrimaryHadLeavesNoCheckpoint() {
        try (OrderWriter leader = new OrderWriter(server.uri() + "&w=1", database)) {
            StateSession state = leader.open(1);
            leader.begin(state).insert(1).checkpoint("offset", "1").commit();
            stopReplication("alwaysOn");
            Transaction lost =
                    leader.begin(state).insert(2).checkpoint("offset", "2").send();

            server.killPrimary();
            stopReplication("off");

            assertThatThrownBy(() -> lost.end(true)).hasMessageContaining("rolled back a committed transaction");
            assertThat(leader.orders()).containsExactly(1);
            assertThat(leader.open(2).entries()).isEqualTo(Map.of("offset", "1"));
        }
    }

    @Test
    void aTimeoutWithoutAMajorityNamesTheMembers() {
        try (OrderWriter leader =
                new OrderWriter(server.uri() + "&heartbeatFrequencyMS=500", database, Duration.ofMillis(500))) {
            List<MongoProcess> secondaries = server.secondaries();
            secondaries.forEach(MongoProcess::close);

            // The client needs a heartbeat to notice.
            await().atMost(OrderWriter.LIMIT)
                    .untilAsserted(() -> assertThatThrownBy(() -> leader.open(1))
                            .hasMessageContainingAll(
                                    "needs a majority", secondaries.get(0).address()));
        }
    }

    private void stopReplication(String mode) {
        server.secondaries()
                .forEach(member ->
                        member.admin(new Document("configureFailPoint", "stopReplProducer").append("mode", mode)));
    }
}
