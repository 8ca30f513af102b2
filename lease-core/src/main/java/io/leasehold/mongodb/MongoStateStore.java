package io.leasehold.mongodb;

import com.mongodb.ReadConcern;
import io.leasehold.internal.MemberNames;
import io.leasehold.state.StateHead;
import io.leasehold.state.StateRecord;
import io.leasehold.state.StateSession;
import io.leasehold.state.StateStore;
import io.leasehold.state.StateStoreException;
import io.leasehold.versioned.VersionedStateStore;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.bson.BsonValue;
import org.jspecify.annotations.Nullable;

/** A state in one document, which the application's transactions include through {@link Fences}. Thread-safe. */
final class MongoStateStore implements StateStore {

    /** A transaction that joins after its first statement needs a fence that no other has used since. */
    private static final int FENCES = 32;

    /** The transactions of a partition's work join when they begin, and there may be thousands of partitions. */
    private static final int FENCES_OF_PARTITION = 2;

    /** What the states of one {@link MongoStores} share. */
    record Server(
            MongoDocuments documents,
            OpenTransactions transactions,
            Function<String, Fences> fences,
            MongoCollectionCheck fencesCheck) {}

    private final Server server;
    private final String name;
    private final int initialFences;
    private final Fences fences;
    private final StateDocument document;

    MongoStateStore(Server server, String name) {
        this(server, name, FENCES);
    }

    private MongoStateStore(Server server, String name, int initialFences) {
        this.server = server;
        this.name = name;
        this.initialFences = initialFences;
        this.fences = server.fences().apply(name);
        this.document = new StateDocument(server.documents(), name, fences, initialFences == FENCES_OF_PARTITION);
    }

    @Override
    public void check() {
        document.check();
        try {
            server.fencesCheck().runWithRemoval(fences.ofState());
        } catch (MongoCalls.Failure e) {
            throw new StateStoreException(
                    "Can't check the fence documents of " + location() + ": " + e.getMessage(), e);
        }
        server.transactions().warnUnlessAbortable();
    }

    @Override
    public StateHead head() {
        return document.head();
    }

    @Override
    public StateSession open(long epoch, String holder, String leaseId) {
        return fences.create(epoch, holder, initialFences, created -> {
            TermDocument term = new TermDocument(document.open(epoch, holder, leaseId), leaseId, holder, location());
            return new MongoSession(
                    term, new FencePool(fences, term, epoch, holder, created), fences, server.transactions());
        });
    }

    @Override
    public Map<String, String> snapshot() {
        StateRecord found = document.read();
        if (found == null) {
            return Map.of();
        }
        Map<String, String> newer = fences.entriesAfter(found, ReadConcern.MAJORITY);
        if (newer != null) {
            return Map.copyOf(newer);
        }
        // A checkpoint may have left its fence document since the first read. Then the state has it now.
        StateRecord current = document.read();
        return current == null ? Map.of() : current.entries();
    }

    @Override
    public boolean isTransactional() {
        return true;
    }

    @Override
    public boolean hasConditionalWrites() {
        return true;
    }

    @Override
    public boolean isReachedBySession(Object session) {
        return server.transactions().isOwn(session);
    }

    @Override
    public Optional<StateStore> partition(int number) {
        return Optional.of(new MongoStateStore(server, MemberNames.partition(name, number), FENCES_OF_PARTITION));
    }

    @Override
    public String location() {
        return document.location();
    }

    /** Before a term opens the state, this ends the previous term's transactions and copies the checkpoint of the last one. */
    private static final class StateDocument extends VersionedStateStore {

        private final Fences fences;
        private final MongoCollectionCheck collection;
        private final boolean isPartition;

        /** Identifies the collection in which the term has opened; null if that is unknown. */
        private volatile @Nullable BsonValue termCollection;

        StateDocument(MongoDocuments documents, String name, Fences fences, boolean isPartition) {
            super(documents, name);
            this.collection = documents.check;
            this.isPartition = isPartition;
            this.fences = fences;
        }

        @Override
        public boolean isTransactional() {
            return true;
        }

        /** Overridden for access from this package. */
        @Override
        protected @Nullable StateRecord read() {
            return super.read();
        }

        @Override
        protected boolean write(@Nullable StateRecord expected, StateRecord next) {
            if (expected != null && expected.sameTerm(next)) {
                return super.write(expected, next);
            }
            BsonValue uuid = uuid(isPartition);
            boolean opened = openTerm(expected, next);
            if (opened) {
                // The write may have created the collection.
                termCollection = uuid == null ? uuid(true) : uuid;
            }
            return opened;
        }

        /** All members of a replica set have the same UUID. */
        @Override
        protected Storage storage() {
            BsonValue before = termCollection;
            if (before == null) {
                return Storage.REPLACED;
            }
            return before.equals(uuid(false)) ? Storage.SAME : Storage.RESTORING;
        }

        private @Nullable BsonValue uuid(boolean mayReuse) {
            try {
                return collection.uuid(mayReuse);
            } catch (RuntimeException e) {
                throw new StateStoreException(
                        "Can't identify the collection of " + location() + ": " + e.getMessage(), e);
            }
        }

        private boolean openTerm(@Nullable StateRecord expected, StateRecord next) {
            fences.seal(expected, next);
            Map<String, String> newer = expected == null ? null : fences.entriesAfter(expected, ReadConcern.LOCAL);
            if (expected == null || newer == null) {
                return super.write(expected, next);
            }
            // The caller reads the state again, whether this write or the previous leader has copied the checkpoint.
            super.write(
                    expected,
                    new StateRecord(
                            expected.leaseId(), expected.holder(), expected.epoch(), expected.sequence() + 1, newer));
            return false;
        }
    }
}
