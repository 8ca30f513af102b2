package io.leasehold.mongodb;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.exists;
import static com.mongodb.client.model.Filters.gt;
import static com.mongodb.client.model.Filters.in;
import static com.mongodb.client.model.Filters.lt;
import static com.mongodb.client.model.Updates.combine;
import static com.mongodb.client.model.Updates.inc;
import static com.mongodb.client.model.Updates.set;
import static com.mongodb.client.model.Updates.unset;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.mongodb.MongoException;
import com.mongodb.ReadConcern;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import com.mongodb.client.MongoCollection;
import com.mongodb.client.model.ReplaceOptions;
import io.leasehold.internal.Texts;
import io.leasehold.internal.json.Json;
import io.leasehold.state.StateRecord;
import io.leasehold.state.StateStoreException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.conversions.Bson;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The fence documents of one state. Thread-safe.
 *
 * <p>MongoDB has no shared locks, and aborts a transaction that updates a document which has changed since the
 * transaction began. So a transaction doesn't update the state, but a fence document that no other transaction is
 * using. A successor seals all fence documents before it opens the state. Sealing waits for the transactions that have
 * updated their fence, and makes all later updates fail.
 */
final class Fences {

    private static final Logger LOG = LoggerFactory.getLogger(Fences.class);

    static final String ID = "_id";
    static final String EPOCH = "epoch";
    static final String HOLDER = "holder";
    static final String SEALED = "sealed";
    /** Incremented so that no update is a no-op, which would take no lock. */
    static final String UPDATES = "updates";

    static final String REPLACES = "replaces";
    static final String TRANSACTION = "transaction";
    /** The suffix that turns the id of a fence document into the id of its tag. */
    static final String TAG = "/tag";

    private static final String STATE = "state";
    private static final String ENTRIES = "entries";

    private final MongoCollection<BsonDocument> collection;
    private final MongoCalls calls;
    private final OpenTransactions transactions;
    private final String state;

    /**
     * @param collection a collection with majority writes and local reads from the primary
     */
    Fences(MongoCollection<BsonDocument> collection, MongoCalls calls, OpenTransactions transactions, String state) {
        this.calls = calls;
        this.collection = collection.withTimeout(calls.driverTimeoutMillis(), TimeUnit.MILLISECONDS);
        this.transactions = transactions;
        this.state = state;
    }

    /**
     * Creates fence documents, and deletes them again after a failure.
     *
     * @param confirm receives the ids, and has to write the state before it uses them. A successor may miss them until
     *     then
     */
    <T> T create(long epoch, String holder, int count, Function<List<String>, T> confirm) {
        List<String> ids = Stream.generate(() -> newId(state)).limit(count).toList();
        try {
            call(
                    "insert",
                    () -> collection.insertMany(ids.stream()
                            .map(id -> document(id, state, epoch, holder))
                            .toList()));
            return confirm.apply(ids);
        } catch (RuntimeException e) {
            deleteUnused(ids);
            throw e;
        }
    }

    private void deleteUnused(List<String> ids) {
        try {
            call("remove", () -> collection.withWriteConcern(WriteConcern.W1).deleteMany(in(ID, ids)));
        } catch (StateStoreException e) {
            LOG.debug("Can't delete unused fence documents; a later term will retry", e);
        }
    }

    /** A new document of the usual shape, for the check of the collection. */
    static BsonDocument sample() {
        return document(newId("check"), "check", 1, "check");
    }

    private static String newId(String state) {
        return state + "/" + UUID.randomUUID();
    }

    private static BsonDocument document(String id, String state, long epoch, String holder) {
        return new BsonDocument(ID, new BsonString(id))
                .append(STATE, new BsonString(state))
                .append(EPOCH, new BsonInt64(epoch))
                .append(HOLDER, new BsonString(holder));
    }

    /**
     * Records which transaction uses a fence, so that a successor can abort it. The tag usually needs no majority,
     * because a change of the primary ends the transaction anyway.
     *
     * <p>A transaction with the read concern {@code snapshot} is the exception. Its snapshot ends before the oldest
     * write in progress, so it can miss the last use of the fence, which causes a write conflict. Once a majority has
     * the tag, no earlier write is in progress.
     */
    void tag(String fence, long epoch, String holder, ClientSession transaction) {
        String id = fence + TAG;
        BsonDocument tag = document(id, state, epoch, holder).append(TRANSACTION, OpenTransactions.idOf(transaction));
        boolean readsSnapshot =
                ReadConcern.SNAPSHOT.equals(transaction.getTransactionOptions().getReadConcern());
        call(
                "update",
                () -> collection
                        .withWriteConcern(readsSnapshot ? WriteConcern.MAJORITY : WriteConcern.W1)
                        .replaceOne(eq(id), tag, new ReplaceOptions().upsert(true)));
    }

    /** Updates a fence in a transaction. Returns false if the transaction sees it sealed, or doesn't see it. */
    boolean lock(ClientSession transaction, String fence) {
        return update(transaction, fence, inc(UPDATES, 1L));
    }

    /** Like {@link #lock}, but also stores new entries and the hash of the state that they replace. */
    boolean write(ClientSession transaction, String fence, StateRecord replaced, byte[] entries) {
        return update(
                transaction,
                fence,
                combine(inc(UPDATES, 1L), set(REPLACES, hash(replaced)), set(ENTRIES, new String(entries, UTF_8))));
    }

    private boolean update(ClientSession transaction, String fence, Bson update) {
        ClientSession bounded = SessionView.withoutTimeout(transaction);
        try {
            return collection.updateOne(bounded, unsealed(fence), update).getMatchedCount() == 1;
        } catch (MongoException e) {
            // Applications look for this label to repeat a transaction. Other errors may quote the document.
            boolean repeatable = e.hasErrorLabel(MongoException.TRANSIENT_TRANSACTION_ERROR_LABEL);
            throw failure(calls.translate("update", e), repeatable ? e : null);
        }
    }

    /** Aborts a transaction of this term, if it is still open. This only saves time. */
    void abort(BsonDocument transaction) {
        try {
            transactions.abort(List.of(transaction));
        } catch (MongoCalls.Failure e) {
            LOG.debug("Can't abort a transaction whose outcome is unknown", e);
        }
    }

    boolean isUsable(String fence) {
        return call("find", () -> collection.find(unsealed(fence)).first()) != null;
    }

    private static Bson unsealed(String fence) {
        return and(eq(fence), exists(SEALED, false));
    }

    /**
     * Waits until the fence's transaction has ended and a majority has the outcome. Returns whether its write
     * committed.
     */
    boolean hasCommitted(String fence, StateRecord replaced) {
        BsonDocument found = call("update", () -> collection.findOneAndUpdate(eq(fence), inc(UPDATES, 1L)));
        if (found == null) {
            throw new StateStoreException("A fence document in " + location()
                    + " was deleted before the outcome of its transaction was known");
        }
        return new BsonString(hash(replaced)).equals(found.get(REPLACES));
    }

    /** See {@link FenceSeal}. */
    void seal(@Nullable StateRecord previous, StateRecord next) {
        try {
            new FenceSeal(collection, calls, transactions, ofState(), previous, next).run();
        } catch (RuntimeException e) {
            throw failure(e, e);
        }
    }

    /** Removes a checkpoint after it was copied, so that it doesn't reappear if the state is restored from a backup. */
    void clear(String fence, StateRecord replaced) {
        call(
                "update",
                () -> collection
                        .withWriteConcern(WriteConcern.W1)
                        .updateOne(
                                and(eq(fence), eq(REPLACES, hash(replaced))),
                                combine(unset(REPLACES), unset(ENTRIES))));
    }

    /**
     * The entries that a transaction has committed on top of this record; null if there are none.
     *
     * @param concern local after {@link #seal}, because the majority view of a new primary can lag
     */
    @Nullable
    Map<String, String> entriesAfter(StateRecord record, ReadConcern concern) {
        BsonDocument found = call(
                "find",
                () -> collection
                        .withReadConcern(concern)
                        .find(and(ofState(), eq(REPLACES, hash(record))))
                        .first());
        if (found == null) {
            return null;
        }
        try {
            String entries = found.isString(ENTRIES) ? found.getString(ENTRIES).getValue() : "";
            return Json.readEntries(entries.getBytes(UTF_8));
        } catch (Json.UnreadableException e) {
            throw new StateStoreException(
                    "The last checkpoint of " + state + " in " + location() + " is damaged: " + e.getMessage()
                            + ". Restore it, or delete its document to repeat the last transaction.",
                    e);
        }
    }

    /**
     * Selects this state's documents. The range uses the index on the ids, because {@code 0} follows {@code /} in
     * ASCII.
     */
    Bson ofState() {
        return and(gt(ID, state + "/"), lt(ID, state + "0"), eq(STATE, state));
    }

    /** Covers the entries too, so that a checkpoint never replaces a state that was changed by hand. */
    private static String hash(StateRecord record) {
        return Texts.sha256(Json.write(record));
    }

    /** @param action the privilege that the call needs */
    private <T extends @Nullable Object> T call(String action, Callable<T> call) {
        try {
            return calls.run(action, call);
        } catch (RuntimeException e) {
            throw failure(e, e);
        }
    }

    private StateStoreException failure(RuntimeException translated, @Nullable Throwable cause) {
        return new StateStoreException(
                "Can't use the fence documents of " + state + " in " + location() + ": " + translated.getMessage(),
                cause);
    }

    private String location() {
        return collection.getNamespace().getFullName();
    }
}
