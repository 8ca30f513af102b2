package io.leasehold.mongodb;

import com.mongodb.client.ClientSession;
import io.leasehold.state.StateSession;
import io.leasehold.store.StateVersion;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The open state of one term in MongoDB. */
final class MongoSession implements StateSession {

    private final TermDocument document;
    private final FencePool pool;
    private final Fences fences;
    private final OpenTransactions transactions;

    /**
     * The enlistment of each transaction. Several partitions that share this state can enlist in the same transaction.
     */
    private final Map<ClientSession, FencedTransaction> enlisted = new ConcurrentHashMap<>();

    MongoSession(TermDocument document, FencePool pool, Fences fences, OpenTransactions transactions) {
        this.document = document;
        this.pool = pool;
        this.fences = fences;
        this.transactions = transactions;
    }

    @Override
    public Map<String, String> entries() {
        return document.entries();
    }

    @Override
    public void write(UnaryOperator<Map<String, String>> change) {
        document.write(change);
    }

    @Override
    public void verify() {
        document.verify();
    }

    @Override
    public StateVersion version() {
        return document.version();
    }

    @Override
    public long sizeLimit() {
        return document.sizeLimit();
    }

    @Override
    public @Nullable Enlistment enlist(Object session) {
        if (!transactions.isOwn(session)) {
            return null;
        }
        return enlisted.computeIfAbsent(
                        (ClientSession) session,
                        own -> new FencedTransaction(own, document, pool, fences, () -> enlisted.remove(own)))
                .retain();
    }
}
