package io.leasehold.mongodb;

import static io.leasehold.SteppedLeases.RENEW;
import static io.leasehold.store.LeaseRecords.claim;
import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandStartedEvent;
import io.leasehold.LeaderLease;
import io.leasehold.SteppedLeases;
import io.leasehold.state.StateSession;
import io.leasehold.store.LeaseStore;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonString;
import org.bson.Document;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What the stores send, through a client whose own settings are the weakest. */
@Tag("servers")
class MongoCommandsTest {
    private static final String WEAK = "&w=1&readPreference=secondary&readConcernLevel=available";

    @RegisterExtension
    final SteppedLeases time = new SteppedLeases();

    @AutoClose
    private final ScratchDatabase database = new ScratchDatabase(MongoReplicaSet.shared());

    private final List<BsonDocument> sent = new CopyOnWriteArrayList<>();
    private final CommandListener recorder = new CommandListener() {
        @Override
        public void commandStarted(CommandStartedEvent event) {
            sent.add(event.getCommand().clone());
        }
    };
    private final MongoStores stores = database.stores(
            database.connect(MongoReplicaSet.shared().uri() + WEAK, settings -> settings.addCommandListener(recorder)),
            ScratchDatabase.PATIENT);

    private Stream<String> names() {
        return sent.stream().map(BsonDocument::getFirstKey);
    }

    private Stream<String> readConcerns() {
        return sent.stream()
                .map(find -> find.getDocument("readConcern").getString("level").getValue());
    }

    @Test
    void writesWaitForAMajorityAndReadsGoToThePrimary() {
        LeaderLease leader = time.start(stores.lease("orders"), stores.state("orders"));
        leader.state().commit("offset", "1");
        time.pass(RENEW);

        assertThat(sent)
                .filteredOn(command -> List.of("insert", "update").contains(command.getFirstKey()))
                .hasSizeGreaterThanOrEqualTo(4)
                .allMatch(write -> new BsonString("majority")
                        .equals(write.getDocument("writeConcern").get("w")));
        assertThat(names()).contains("find");
        assertThat(sent).noneMatch(command -> command.containsKey("$readPreference"));
    }

    @Test
    void aLeaseIsReadFromTheMajorityAndAStateLinearizably() throws Exception {
        assertThat(stores.lease("orders").read().epoch()).isZero();
        assertThat(stores.state("orders").snapshot()).isEmpty();

        assertThat(readConcerns()).containsExactly("majority", "linearizable");
    }

    @Test
    void aRenewalIsOneCommand() {
        LeaderLease leader = time.start(stores.lease("orders"), null);
        time.pass(RENEW);
        sent.clear();

        time.pass(RENEW.multipliedBy(3));

        assertThat(leader.isHeld()).isTrue();
        assertThat(names()).containsExactly("update", "update", "update");
    }

    @Test
    void aRenewalWithAStateAlsoReadsTheState() {
        time.start(stores.lease("orders"), stores.state("orders"));
        time.pass(RENEW);
        sent.clear();

        time.pass(RENEW);

        assertThat(names()).containsExactlyInAnyOrder("update", "find");
    }

    @Test
    void aCommitIsOneCommand() {
        StateSession session = stores.state("orders").open(1, "a", "lease");
        sent.clear();

        session.write(Map.of("offset", "1"));

        assertThat(names()).containsExactly("update");
    }

    @Test
    void moreLeasesThanADefaultBatchAreReadAndListedInOneCommandEach() throws Exception {
        LeaseStore first = stores.lease("orders-0");
        first.replace(first.read(), claim("a", 1));
        Document stored = Objects.requireNonNull(database.collection().find().first());
        database.collection()
                .insertMany(IntStream.range(1, 150)
                        .mapToObj(number -> new Document(stored).append("_id", "leases/orders-" + number))
                        .toList());
        List<LeaseStore> members = IntStream.range(0, 150)
                .<LeaseStore>mapToObj(number -> stores.lease("orders-" + number))
                .toList();
        sent.clear();

        assertThat(first.readAll(members)).hasSize(150).allMatch(lease -> lease.epoch() == 1);
        assertThat(first.highestMember()).hasValue(149);

        assertThat(names()).containsExactly("find", "find");
        assertThat(readConcerns()).containsOnly("majority");
    }
}
