package io.leasehold.mongodb;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import io.leasehold.NetworkFaultsContract;
import java.time.Duration;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

@Tag("servers")
@Tag("full")
class MongoNetworkFaultsTest extends NetworkFaultsContract {
    /**
     * The driver's monitor stays quiet, so that it can't receive a fault meant for a call. The driver doesn't retry, because the
     * contract is about what the store does with a lost reply. {@link MongoRepliesTest} covers the retries.
     */
    private static final String OPTIONS =
            "&serverMonitoringMode=poll&heartbeatFrequencyMS=3600000&retryWrites=false&retryReads=false";

    private static final String DATABASE = MongoReplicaSet.newDatabase();

    private final String name = "test-" + UUID.randomUUID();

    @BeforeAll
    static void speedUpReads() {
        MongoReplicaSet.shared().flushJournalOften();
    }

    @Override
    protected String name() {
        return name;
    }

    @Override
    protected int serverPort() {
        return MongoReplicaSet.shared().primaryPort();
    }

    @Override
    protected boolean tellsOfHandOvers() {
        return false;
    }

    @Override
    protected Handle newHandle(int port, Duration timeout) {
        MongoClient client = MongoClients.create(MongoReplicaSet.directUri(port) + OPTIONS);
        MongoStores stores = MongoStores.of(client, new MongoStores.Options(DATABASE, "leasehold", timeout));
        return new Handle(stores.lease(name), stores.state(name), client);
    }
}
