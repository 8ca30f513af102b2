package io.leasehold.mongodb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.LeaderLease;
import io.leasehold.Programs;
import io.leasehold.Requirements;
import io.leasehold.SteppedLeases;
import io.leasehold.state.StateFenceException;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.bson.Document;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** mongorestore skips a document whose id exists, and still succeeds. */
@Tag("servers")
@Tag("full")
class MongoRestoreTest {
    private static final Map<String, String> SAVED = Map.of("orders", "10");

    @RegisterExtension
    final SteppedLeases leases = new SteppedLeases();

    @TempDir
    Path directory;

    private final ScratchDatabase database = new ScratchDatabase(MongoReplicaSet.shared());

    @AfterEach
    void close() {
        database.close();
    }

    @Test
    void aRestoreKeepsItsCheckpoint() throws Exception {
        MongoStores stores = database.stores();
        LeaderLease lease = leases.start(stores.lease("orders"), stores.state("orders"));
        lease.state().commit("orders", "10");
        run("mongodump", "--db", database.name);
        lease.state().commit("orders", "70");

        // The leader renews after the collection is dropped, and before its documents arrive.
        Path documents = directory.resolve("dump/" + database.name + "/leasehold.bson");
        byte[] saved = Files.readAllBytes(documents);
        Files.write(documents, new byte[0]);
        run("mongorestore", "--drop");
        leases.pass(SteppedLeases.TTL.multipliedBy(2));
        Files.write(documents, saved);
        run("mongorestore", "--nsInclude", database.name + ".leasehold");
        leases.pass(SteppedLeases.TTL.multipliedBy(2));
        assertThat(lease.isHeld())
                .as("before the end of the restore is confirmed")
                .isFalse();

        Document id = new Document("_id", "leases/orders");
        String value =
                Objects.requireNonNull(database.collection().find(id).first()).getString("value");
        database.collection().replaceOne(id, new Document("value", value.replaceFirst("(\"state\":\")[^\"]*", "$1")));

        leases.passUntil(lease::isHeld);
        assertThat(lease.state().entries()).isEqualTo(SAVED);
    }

    @Test
    void aStateIsWrittenAgainOnlyIntoTheCollectionThatHadIt() {
        StateStore member = database.stores().state("orders-0");
        StateStore partition = member.partition(1).orElseThrow();
        List<StateSession> sessions = List.of(member.open(1, "a", "lease"), partition.open(1, "a", "lease"));
        database.collection().deleteMany(new Document());
        sessions.forEach(session -> session.write(SAVED));
        assertThat(partition.snapshot()).isEqualTo(SAVED);

        database.collection().drop();

        for (StateSession session : sessions) {
            assertThatThrownBy(() -> session.write(SAVED)).isInstanceOf(StateFenceException.class);
        }
    }

    private void run(String tool, String... arguments) throws Exception {
        String program = Requirements.serverProgram("mongo-tools", tool).toString();
        List<String> command = new ArrayList<>(
                List.of(program, "--uri", MongoReplicaSet.shared().uri()));
        command.addAll(List.of(arguments));
        Programs.run(directory, command);
    }
}
