package io.leasehold.mongodb;

import com.mongodb.MongoClientSettings;
import com.mongodb.MongoException;
import com.mongodb.ReadConcern;
import com.mongodb.ReadPreference;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.bson.BsonArray;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonValue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Recognizes the transactions of one client, and aborts those of its user. Neither needs a privilege. Thread-safe. */
final class OpenTransactions {

    private static final Logger LOG = LoggerFactory.getLogger(OpenTransactions.class);

    private static final String SESSION = "session";

    private static final List<BsonDocument> LIST = List.of(
            BsonDocument.parse("{$currentOp: {allUsers: false, idleSessions: true}}"),
            BsonDocument.parse("{$match: {'transaction.parameters.txnNumber': {$exists: true}}}"),
            BsonDocument.parse(
                    "{$project: {_id: 0, session: {id: '$lsid.id'}, number: '$transaction.parameters.txnNumber'}}"));

    private final MongoDatabase admin;

    /** What the driver compares. It is the client itself, unless that is a proxy. */
    private final Object originator;

    OpenTransactions(MongoClient client, Duration timeout) {
        this.admin = client.getDatabase("admin")
                .withCodecRegistry(MongoClientSettings.getDefaultCodecRegistry())
                .withReadPreference(ReadPreference.primary())
                .withReadConcern(ReadConcern.LOCAL)
                .withTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
        try (ClientSession session = client.startSession()) {
            this.originator = session.getOriginator();
        }
    }

    /** The driver refuses the sessions of other clients. */
    boolean isOwn(Object session) {
        return session instanceof ClientSession candidate && originator.equals(candidate.getOriginator());
    }

    /** The number is part of the id, because the driver reuses sessions. */
    static BsonDocument idOf(ClientSession transaction) {
        return new BsonDocument(SESSION, transaction.getServerSession().getIdentifier())
                .append("number", new BsonInt64(transaction.getServerSession().getTransactionNumber()));
    }

    /** Aborts those of the transactions that are still open. This only saves time, so a failure is merely logged. */
    void abort(List<BsonValue> ids) {
        if (ids.isEmpty()) {
            return;
        }
        try {
            List<BsonValue> sessions = admin.aggregate(LIST, BsonDocument.class).into(new ArrayList<>()).stream()
                    .filter(ids::contains)
                    .<BsonValue>map(id -> id.getDocument(SESSION))
                    .toList();
            if (!sessions.isEmpty()) {
                admin.runCommand(new BsonDocument("killSessions", new BsonArray(sessions)));
                LOG.warn("Aborted {} open transaction(s) of a former leader", sessions.size());
            }
        } catch (MongoException e) {
            LOG.warn(
                    "Can't abort the transactions of a former leader. If one is open, it keeps its locks until"
                            + " transactionLifetimeLimitSeconds have passed. {}",
                    e.getMessage());
        }
    }
}
