package io.leasehold.mongodb;

import static io.leasehold.store.LeaseRecords.claim;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import com.mongodb.ServerApi;
import com.mongodb.ServerApiVersion;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.event.CommandFailedEvent;
import com.mongodb.event.CommandListener;
import io.leasehold.file.LogCapture;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.store.LeaseStore;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The strict Stable API refuses only the abort of transactions, and the user is told. */
@Tag("servers")
class MongoStableApiTest {
    @AutoClose
    private final ScratchDatabase database = new ScratchDatabase(MongoReplicaSet.shared());

    @AutoClose
    private final LogCapture log = new LogCapture("io.leasehold.mongodb");

    private final Set<String> refused = ConcurrentHashMap.newKeySet();

    private MongoClient connect(boolean strict) {
        ServerApi api = ServerApi.builder()
                .version(ServerApiVersion.V1)
                .strict(strict)
                .deprecationErrors(true)
                .build();
        CommandListener failures = new CommandListener() {
            @Override
            public void commandFailed(CommandFailedEvent event) {
                refused.add(event.getDatabaseName() + "." + event.getCommandName());
            }
        };
        return database.connect(
                MongoReplicaSet.shared().uri(),
                settings -> settings.serverApi(api).addCommandListener(failures));
    }

    @Test
    void theCheckWarnsOnceOfTheStrictMode() {
        MongoStores stores = database.stores(connect(true), ScratchDatabase.PATIENT);

        stores.state("orders").check();
        stores.state("invoices").check();

        assertThat(log.warnings())
                .singleElement()
                .asString()
                .contains("strict(false)", "transactionLifetimeLimitSeconds");
    }

    @Test
    void withoutTheStrictModeTheCheckIsSilentAndAbortsNothing() {
        MongoClient client = connect(false);
        StateStore store = database.stores(client, ScratchDatabase.PATIENT).state("orders");
        try (ClientSession open = client.startSession()) {
            checkpoint(store.open(1, "a", "lease"), open);

            store.check();

            open.commitTransaction();
        }
        assertThat(log.warnings()).isEmpty();
        assertThat(refused).isEmpty();
    }

    @Test
    void aTakeoverThatWaitsForATransactionNamesTheCause() {
        MongoClient client = connect(true);
        StateStore hurried = database.stores(client, Duration.ofMillis(500)).state("orders");
        try (ClientSession frozen = client.startSession()) {
            checkpoint(
                    database.stores(client, ScratchDatabase.PATIENT)
                            .state("orders")
                            .open(1, "a", "lease"),
                    frozen);

            // Repeated, in case a slow machine times out earlier.
            await().atMost(Duration.ofSeconds(30))
                    .untilAsserted(() -> assertThat(catchThrowable(() -> hurried.open(2, "b", "lease")))
                            .hasMessageContainingAll(
                                    "transaction of a former leader",
                                    "transactionLifetimeLimitSeconds",
                                    "strict(false)"));
        }
    }

    @Test
    void everythingElseWorksInTheStrictMode() throws Exception {
        MongoClient client = connect(true);
        MongoStores stores = database.stores(client, ScratchDatabase.PATIENT);
        LeaseStore lease = stores.lease("orders-0");
        StateStore store = stores.state("orders");
        lease.check();
        store.check();
        lease.replace(lease.read(), claim("a", 1));
        assertThat(lease.readAll(List.of(lease))).hasSize(1);
        assertThat(lease.highestMember()).hasValue(0);
        StateSession state = store.open(1, "a", "lease");
        try (ClientSession session = client.startSession()) {
            StateSession.Joined joined = checkpoint(state, session);
            session.commitTransaction();
            assertThat(joined.ended(false)).isTrue();
        }
        state.verify();
        database.database().getCollection("leasehold_fences").insertMany(LeakedFences.of("orders", 1, "a", 2_000));

        assertThat(store.open(2, "b", "lease").entries()).isEqualTo(Map.of("offset", "1"));

        assertThat(store.snapshot()).isEqualTo(Map.of("offset", "1"));
        assertThat(refused).containsExactly("admin.aggregate");
        assertThat(log.warnings()).as("the check and the takeover").hasSize(2);
    }

    private static StateSession.Joined checkpoint(StateSession state, ClientSession session) {
        session.startTransaction();
        return Objects.requireNonNull(state.enlist(session)).join(OrderWriter.LIMIT, before -> Map.of("offset", "1"));
    }
}
