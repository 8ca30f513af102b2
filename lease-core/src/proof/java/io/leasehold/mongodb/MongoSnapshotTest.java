package io.leasehold.mongodb;

import static io.leasehold.mongodb.OrderWriter.setting;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandSucceededEvent;
import io.leasehold.mongodb.OrderWriter.Transaction;
import io.leasehold.state.StateSession;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A reader finds a committed checkpoint, although it moves from its fence document to the state between two reads. */
@Tag("servers")
class MongoSnapshotTest {
    private final MongoReplicaSet server = MongoReplicaSet.shared();
    private final String database = MongoReplicaSet.newDatabase();
    private final OrderWriter leader = new OrderWriter(server.uri(), database);
    private final StateSession state = leader.open(1);

    @AfterEach
    void close() {
        leader.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void theLeaderCopiesTheCheckpoint(int afterRead) {
        Transaction committed = commitWithoutCopy();

        assertThat(snapshot(afterRead, () -> {
                    committed.end(true);
                    // Makes the cleared fence document visible to majority reads.
                    state.write(setting("other", "x"));
                }))
                .containsEntry("offset", "2");
        assertThat(state.entries()).containsKey("other");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void successorsCopyTheCheckpointAndDeleteItsFenceDocument(int afterRead) {
        commitWithoutCopy();

        assertThat(snapshot(afterRead, () -> {
                    leader.open(2);
                    leader.open(3);
                }))
                .isEqualTo(Map.of("offset", "2"));
        assertThat(leader.store.head().epoch()).isEqualTo(3);
    }

    private Transaction commitWithoutCopy() {
        state.write(setting("offset", "1"));
        return leader.begin(state).insert(2).checkpoint("offset", "2").send();
    }

    private Map<String, String> snapshot(int afterRead, Runnable meanwhile) {
        AtomicInteger reads = new AtomicInteger();
        CommandListener interruption = new CommandListener() {
            @Override
            public void commandSucceeded(CommandSucceededEvent event) {
                if (event.getCommandName().equals("find") && reads.incrementAndGet() == afterRead) {
                    meanwhile.run();
                }
            }
        };
        try (OrderWriter reader = new OrderWriter(server.uri(), database, interruption)) {
            return reader.store.snapshot();
        }
    }
}
