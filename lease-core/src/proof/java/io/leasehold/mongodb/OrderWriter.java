package io.leasehold.mongodb;

import com.mongodb.ConnectionString;
import com.mongodb.MongoClientSettings;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import com.mongodb.client.MongoCollection;
import com.mongodb.event.CommandListener;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.UnaryOperator;
import org.bson.Document;

/** An application with its own client, which stores orders and their checkpoints in transactions. */
final class OrderWriter implements AutoCloseable {
    static final Duration LIMIT = Duration.ofMinutes(1);

    final MongoClient client;
    final StateStore store;
    private final String database;

    OrderWriter(String uri, String database, CommandListener... listeners) {
        this(uri, database, LIMIT, listeners);
    }

    OrderWriter(String uri, String database, Duration timeout, CommandListener... listeners) {
        this.client = MongoClients.create(MongoClientSettings.builder()
                .applyConnectionString(new ConnectionString(uri))
                .commandListenerList(List.of(listeners))
                .build());
        this.database = database;
        this.store = MongoStores.of(client, new MongoStores.Options(database, "leasehold", timeout))
                .state("orders");
    }

    static UnaryOperator<Map<String, String>> setting(String key, String value) {
        return before -> {
            Map<String, String> after = new HashMap<>(before);
            after.put(key, value);
            return after;
        };
    }

    StateSession open(long epoch) {
        return store.open(epoch, "holder of " + epoch, "lease");
    }

    MongoCollection<Document> collection(String name) {
        return client.getDatabase(database).getCollection(name);
    }

    List<Integer> orders() {
        return collection("orders")
                .find()
                .sort(new Document("_id", 1))
                .map(order -> order.getInteger("_id"))
                .into(new ArrayList<>());
    }

    /** A transaction that includes the state from its beginning, as those of the leader's work do. */
    Transaction begin(StateSession state) {
        return beginUntagged(state).tag();
    }

    Transaction beginUntagged(StateSession state) {
        ClientSession session = client.startSession();
        session.startTransaction();
        return new Transaction(session, Objects.requireNonNull(state.enlist(session)));
    }

    @Override
    public void close() {
        client.close();
    }

    final class Transaction {
        final ClientSession session;
        private final StateSession.Enlistment enlistment;
        private StateSession.Joined joined = committed -> committed;

        private Transaction(ClientSession session, StateSession.Enlistment enlistment) {
            this.session = session;
            this.enlistment = enlistment;
        }

        Transaction tag() {
            enlistment.tag();
            return this;
        }

        Transaction insert(int order) {
            collection("orders").insertOne(session, new Document("_id", order));
            return this;
        }

        Transaction checkpoint(String key, String value) {
            joined = enlistment.join(LIMIT, setting(key, value));
            return this;
        }

        Transaction fence() {
            joined = enlistment.join(LIMIT, null);
            return this;
        }

        /** Commits, and tells the state nothing yet. */
        Transaction send() {
            session.commitTransaction();
            return this;
        }

        boolean commit() {
            return send().end(true);
        }

        boolean rollBack() {
            if (session.hasActiveTransaction()) {
                session.abortTransaction();
            }
            return end(false);
        }

        boolean end(boolean committed) {
            try (session) {
                return joined.ended(committed);
            } finally {
                enlistment.close();
            }
        }
    }
}
