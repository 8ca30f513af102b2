package io.leasehold.mongodb;

import static org.assertj.core.api.Assertions.assertThat;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.event.CommandListener;
import com.mongodb.event.CommandStartedEvent;
import io.leasehold.LeaderLease;
import io.leasehold.SteppedLeases;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A server without a replica set, as in development. It refuses linearizable reads. */
@Tag("servers")
class MongoStandaloneTest {
    @RegisterExtension
    final SteppedLeases time = new SteppedLeases();

    @Test
    void aLeaderCommitsAndHandsOverAfterOneRefusedRead() throws Exception {
        AtomicInteger linearizable = new AtomicInteger();
        CommandListener counter = new CommandListener() {
            @Override
            public void commandStarted(CommandStartedEvent event) {
                if (event.getCommand().toJson().contains("linearizable")) {
                    linearizable.incrementAndGet();
                }
            }
        };
        try (MongoProcess server = new MongoProcess(List.of())) {
            server.awaitStart();
            server.createRoot(1);
            try (MongoClient client = MongoClients.create(MongoClientSettings.builder()
                    .applyConnectionString(new ConnectionString(MongoReplicaSet.directUri(server.port())))
                    .addCommandListener(counter)
                    .build())) {
                handOver(MongoStores.of(client, new MongoStores.Options("shop", "leasehold", ScratchDatabase.PATIENT)));
            }
        }
        assertThat(linearizable).hasValue(1);
    }

    private void handOver(MongoStores stores) throws Exception {
        stores.lease("orders").check();
        stores.state("orders").check();
        LeaderLease leader = time.start(stores.lease("orders"), stores.state("orders"));
        LeaderLease standby = time.start(stores.lease("orders"), stores.state("orders"));
        leader.state().commit("offset", "1");
        leader.close();

        time.passUntil(standby::isHeld);

        assertThat(standby.requireEpoch()).isEqualTo(2);
        assertThat(stores.state("orders").snapshot()).isEqualTo(Map.of("offset", "1"));
        time.closeAll();
    }
}
