package io.leasehold.mongodb;

import com.mongodb.MongoClientSettings;
import com.mongodb.MongoCommandException;
import com.mongodb.MongoException;
import com.mongodb.ReadConcern;
import com.mongodb.ReadPreference;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoDatabase;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.bson.BsonArray;
import org.bson.BsonBinary;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonValue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Recognizes the transactions of one client, and aborts those of its user. Neither needs a privilege. Thread-safe. */
final class OpenTransactions {

    private static final Logger LOG = LoggerFactory.getLogger(OpenTransactions.class);

    private static final String SESSION = "session";
    private static final int API_STRICT_ERROR = 323;

    private static final List<BsonDocument> LIST = List.of(
            BsonDocument.parse("{$currentOp: {allUsers: false, idleSessions: true}}"),
            BsonDocument.parse("{$match: {'transaction.parameters.txnNumber': {$exists: true}}}"),
            BsonDocument.parse(
                    "{$project: {_id: 0, session: {id: '$lsid.id'}, number: '$transaction.parameters.txnNumber'}}"));

    private final MongoDatabase admin;
    private final AtomicBoolean checked = new AtomicBoolean();

    /**
     * The object by which the driver recognizes its sessions. It is the client, or its target if the client is a proxy.
     */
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

    /**
     * Aborts those of the transactions that are still open, and returns their number.
     *
     * @throws MongoCalls.Failure if the abort fails. Its message is a whole sentence
     */
    int abort(List<BsonValue> ids) {
        try {
            List<BsonValue> sessions = ids.isEmpty() ? List.of() : sessionsOfOpen(Set.copyOf(ids));
            // An empty list would kill all sessions of the user.
            if (!sessions.isEmpty()) {
                kill(sessions);
            }
            return sessions.size();
        } catch (MongoException e) {
            throw new MongoCalls.Failure(explain(e));
        }
    }

    /** Tries both commands of an abort, on a session that doesn't exist. Logs a refusal once. */
    void warnUnlessAbortable() {
        if (checked.getAndSet(true)) {
            return;
        }
        try {
            admin.aggregate(LIST, BsonDocument.class).first();
            kill(List.of(new BsonDocument("id", new BsonBinary(UUID.randomUUID()))));
        } catch (MongoCommandException e) {
            LOG.warn(
                    "A new leader can't abort the transactions of a former one. If a leader fails during a transaction,"
                            + " the takeover can wait for transactionLifetimeLimitSeconds, by default 60 s. {}",
                    explain(e));
        } catch (MongoException e) {
            checked.set(false);
            LOG.debug("Can't check yet whether transactions can be aborted", e);
        }
    }

    private List<BsonValue> sessionsOfOpen(Set<BsonValue> ids) {
        return admin.aggregate(LIST, BsonDocument.class).into(new ArrayList<>()).stream()
                .filter(ids::contains)
                .<BsonValue>map(id -> id.getDocument(SESSION))
                .toList();
    }

    private void kill(List<BsonValue> sessions) {
        admin.runCommand(new BsonDocument("killSessions", new BsonArray(sessions)));
    }

    private static String explain(MongoException failure) {
        return MongoCalls.hasCode(failure, API_STRICT_ERROR)
                ? "The client's strict Stable API refuses $currentOp and killSessions. Build its ServerApi with strict(false)."
                : "An abort needs $currentOp and killSessions: " + MongoCalls.describeAll(failure) + ".";
    }
}
