package io.leasehold.mongodb;

import static com.mongodb.client.model.Filters.and;
import static com.mongodb.client.model.Filters.eq;
import static com.mongodb.client.model.Filters.exists;
import static com.mongodb.client.model.Filters.gt;
import static com.mongodb.client.model.Filters.lt;
import static com.mongodb.client.model.Filters.nor;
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
import com.mongodb.client.model.DeleteManyModel;
import com.mongodb.client.model.ReplaceOptions;
import com.mongodb.client.model.UpdateManyModel;
import io.leasehold.internal.json.Json;
import io.leasehold.state.StateRecord;
import io.leasehold.state.StateStoreException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.bson.BsonDocument;
import org.bson.BsonInt64;
import org.bson.BsonString;
import org.bson.conversions.Bson;
import org.jspecify.annotations.Nullable;

/**
 * The fence documents of one state. Thread-safe.
 *
 * <p>MongoDB has no shared locks, and aborts a transaction that updates a document which has changed since the transaction began.
 * So a transaction doesn't update the state, but a fence document that no other transaction is using. A successor seals all
 * fence documents before it opens the state. That waits for the transactions which have updated one, and fails all later ones.
 */
final class Fences {

    private static final String ID = "_id";
    private static final String STATE = "state";
    private static final String EPOCH = "epoch";
    private static final String HOLDER = "holder";
    private static final String SEALED = "sealed";
    /** Incremented so that no update is a no-op, which would take no lock. */
    private static final String UPDATES = "updates";

    private static final String REPLACES = "replaces";
    private static final String ENTRIES = "entries";
    private static final String TRANSACTION = "transaction";

    /** Without a timeout, because a transaction has its own. */
    private final MongoCollection<BsonDocument> inTransaction;

    private final MongoCollection<BsonDocument> collection;
    private final MongoCalls calls;
    private final OpenTransactions transactions;
    private final String state;

    /** @param collection with majority writes and local reads from the primary */
    Fences(MongoCollection<BsonDocument> collection, MongoCalls calls, OpenTransactions transactions, String state) {
        this.inTransaction = collection;
        this.calls = calls;
        this.collection = collection.withTimeout(calls.driverTimeoutMillis(), TimeUnit.MILLISECONDS);
        this.transactions = transactions;
        this.state = state;
    }

    /** Returns the ids. They may be used only after a later write of the state, because a successor may miss them until then. */
    List<String> create(long epoch, String holder, int count) {
        List<String> ids = Stream.generate(() -> newId(state)).limit(count).toList();
        call(
                "insert",
                () -> collection.insertMany(
                        ids.stream().map(id -> document(id, state, epoch, holder)).toList()));
        return ids;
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

    /** Names the transaction that uses a fence, so that a successor can abort it. Transactions end with their primary. */
    void tag(String fence, long epoch, String holder, ClientSession transaction) {
        String id = fence + "/tag";
        BsonDocument tag = document(id, state, epoch, holder).append(TRANSACTION, OpenTransactions.idOf(transaction));
        call(
                "update",
                () -> collection
                        .withWriteConcern(WriteConcern.W1)
                        .replaceOne(eq(id), tag, new ReplaceOptions().upsert(true)));
    }

    /** Updates a fence in a transaction. Returns false if the transaction sees it sealed, or doesn't see it. */
    boolean lock(ClientSession transaction, String fence) {
        return update(transaction, fence, inc(UPDATES, 1L));
    }

    /** Like {@link #lock}, and stores the entries that follow a version of the state. */
    boolean write(ClientSession transaction, String fence, StateRecord replaced, byte[] entries) {
        return update(
                transaction,
                fence,
                combine(inc(UPDATES, 1L), set(REPLACES, hash(replaced)), set(ENTRIES, new String(entries, UTF_8))));
    }

    private boolean update(ClientSession transaction, String fence, Bson update) {
        try {
            return inTransaction.updateOne(transaction, unsealed(fence), update).getMatchedCount() == 1;
        } catch (MongoException e) {
            // Applications look for this label to repeat a transaction. Other errors may quote the document.
            boolean repeatable = e.hasErrorLabel(MongoException.TRANSIENT_TRANSACTION_ERROR_LABEL);
            throw failure(calls.translate("update", e), repeatable ? e : null);
        }
    }

    boolean isUsable(String fence) {
        return call("find", () -> collection.find(unsealed(fence)).first()) != null;
    }

    private static Bson unsealed(String fence) {
        return and(eq(fence), exists(SEALED, false));
    }

    /** Waits until the fence's transaction has ended and a majority has the outcome. Returns whether its write committed. */
    boolean hasCommitted(String fence, StateRecord replaced) {
        BsonDocument found = call("update", () -> collection.findOneAndUpdate(eq(fence), inc(UPDATES, 1L)));
        if (found == null) {
            throw new StateStoreException("A fence document in " + location()
                    + " was deleted before the outcome of its transaction was known");
        }
        return new BsonString(hash(replaced)).equals(found.get(REPLACES));
    }

    /**
     * Aborts and fences the transactions of earlier terms, and deletes the documents that no term needs any more.
     *
     * @param previous the state that the next term replaces. If there is none, the epochs may have started again
     */
    void seal(@Nullable StateRecord previous, StateRecord next) {
        Bson earlier = ofState(
                previous == null
                        ? nor(and(eq(EPOCH, next.epoch()), eq(HOLDER, next.holder())))
                        : lt(EPOCH, next.epoch()));
        transactions.abort(call(
                "find",
                () -> collection
                        .find(and(earlier, exists(TRANSACTION)))
                        .map(tag -> tag.get(TRANSACTION))
                        .into(new ArrayList<>())));
        call(
                "update",
                () -> collection.bulkWrite(List.of(
                        new DeleteManyModel<>(ofState(lt(EPOCH, previous == null ? 0 : previous.epoch()))),
                        new UpdateManyModel<>(earlier, combine(set(SEALED, true), inc(UPDATES, 1L))))));
    }

    /** Removes a checkpoint that the state has, so that it doesn't return if the state is restored from a backup. */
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
                        .find(ofState(eq(REPLACES, hash(record))))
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

    /** The range lets the server use the index on the ids. The character after the slash is the zero. */
    private Bson ofState(Bson filter) {
        return and(gt(ID, state + "/"), lt(ID, state + "0"), eq(STATE, state), filter);
    }

    /** Covers the entries too, so that a checkpoint never replaces a state that was changed by hand. */
    private static String hash(StateRecord record) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(Json.write(record)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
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
