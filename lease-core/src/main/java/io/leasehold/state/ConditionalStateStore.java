package io.leasehold.state;

import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import java.util.function.BiFunction;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The base class of state stores with compare-and-set writes, such as databases and key-value stores. A subclass reads
 * and conditionally writes the whole state. This class implements the fence.
 *
 * <p>Each write is conditional on the epoch, the holder and the sequence, and within a term also on the entries that it
 * changes. Opening an epoch is such a write. So it makes every write of an older epoch fail, and a late write can't
 * replace a newer one.
 *
 * <p>After a refused write, the leader reads the state. If it finds its own earlier write, or a state that was deleted
 * or restored, it writes again. If it finds a higher epoch or an external change, its term ends. The term also ends if
 * a database shows an older state, because that database has lost the work that was committed since.
 *
 * <p>A subclass gives every call a timeout, and never retries a write. If the outcome is unknown, it throws, and this
 * class finds out what has happened. To test a subclass, extend {@code StateStoreContract},
 * {@code StateStoreRaceContract}, {@code ConditionalStateContract} and, for partitions, {@code PartitionStateContract}.
 */
public abstract class ConditionalStateStore implements StateStore {
    /** The old leader may keep winning the race with its commits until the open succeeds. */
    private static final int OPEN_ATTEMPTS = 64;

    /** Cached by {@link #head()}, which precedes every claim, so that {@link #open} saves a read. */
    private volatile @Nullable StateRecord seen;

    /** For subclasses. Does no I/O. */
    protected ConditionalStateStore() {}

    /**
     * Reads the whole state.
     *
     * @return the stored state; null if there is none
     * @throws StateStoreException if the state can't be read or parsed
     */
    protected abstract @Nullable StateRecord read();

    /**
     * Writes the state if it is unchanged. Sends one conditional write, without a retry or a read.
     *
     * @param expected the state to compare with; null if there must be none. If it is of another term than
     *     {@code next}, compare only epoch, holder and sequence, because another release may have formatted it. A store
     *     that writes only the changed entries needn't compare the others
     * @param next the state to write
     * @return false if the condition failed and nothing was written
     * @throws StateStoreException when it is not known whether the state was written
     */
    protected abstract boolean write(@Nullable StateRecord expected, StateRecord next);

    @Override
    public boolean hasConditionalWrites() {
        return true;
    }

    @Override
    public final StateHead head() {
        StateRecord found = read();
        seen = found;
        return found == null ? StateHead.NONE : new StateHead(found.epoch(), found.leaseId(), found.version());
    }

    @Override
    public final Map<String, String> snapshot() {
        StateRecord found = read();
        return found == null ? Map.of() : found.entries();
    }

    @Override
    public final StateSession open(long epoch, String holder, String leaseId) {
        StateRecord known = seen;
        seen = null;
        for (int attempt = 0; attempt < OPEN_ATTEMPTS; attempt++) {
            StateRecord found = attempt == 0 && known != null ? known : read();
            if (known != null && (found == null || found.version().compareTo(known.version()) < 0)) {
                throw new StateStoreException(
                        "The state at " + location() + " was deleted or set back while epoch " + epoch + " opened it");
            }
            if (found != null) {
                requireOwn(found, epoch, holder, leaseId);
            }
            StateRecord next = new StateRecord(
                    leaseId,
                    holder,
                    epoch,
                    found == null ? 0 : found.sequence() + 1,
                    found == null ? Map.of() : found.entries());
            if (write(found, next)) {
                return new ConditionalSession(this, next);
            }
        }
        throw new StateStoreException("The state at " + location() + " repeatedly refused a write with epoch " + epoch
                + ", although no higher epoch was found");
    }

    /** The fence: throws if the state belongs to another lease, a higher epoch, or another holder of this epoch. */
    void requireOwn(StateRecord found, long epoch, String holder, String leaseId) {
        if (!found.leaseId().equals(leaseId)) {
            throw new StateStoreException(
                    "The state at " + location() + " belongs to lease id " + found.leaseId() + ", not " + leaseId
                            + ". Undo the change of the lease's location. If the lease was moved on purpose, stop all"
                            + " instances, and set the id in the state to the new one.");
        }
        if (found.epoch() > epoch || (found.epoch() == epoch && !found.holder().equals(holder))) {
            throw new StateFenceException(location(), epoch, found.epoch());
        }
    }

    /**
     * Called when the leader finds that its state is missing, or older than its last write. May do I/O.
     *
     * @return what has happened to the state's table or collection since the term opened
     * @throws StateStoreException if the store doesn't answer
     */
    protected Storage storage() {
        return Storage.SAME;
    }

    /** What has happened to a state's table or collection. */
    public enum Storage {
        /** The table or collection is the same. The leader writes a missing state again. */
        SAME,
        /**
         * The table or collection was replaced. The leader doesn't write a missing state again, because that write
         * would displace the state from a backup.
         */
        REPLACED,
        /**
         * The table or collection was replaced, and a restore may still overwrite the application's data. An operator
         * has to confirm that the restore has finished.
         */
        RESTORING
    }

    /** {@return the state's database, or null if transactions can't include the state} */
    protected @Nullable Database database() {
        return null;
    }

    @Override
    public @Nullable DataSource transactionalDataSource() {
        Database database = database();
        return database == null ? null : database.dataSource();
    }

    @Override
    public boolean isReachedBy(Connection connection) {
        Database database = database();
        return database != null && database.isReachedBy(connection);
    }

    /** {@return the maximum size of the entries, in bytes of a JSON object in UTF-8} */
    protected long sizeLimit() {
        return Long.MAX_VALUE;
    }

    /** A database whose transactions can include a write of the state. Every method may throw a {@link StateStoreException}. */
    public interface Database {

        /** {@return the source of the transactions' connections} */
        DataSource dataSource();

        /**
         * Whether a transaction on a connection of another data source can include the state. May send a statement.
         *
         * @param connection the connection
         * @return true if the connection reaches the state's table, and is allowed to change it
         * @throws StateStoreException if that is unknown
         */
        default boolean isReachedBy(Connection connection) {
            return false;
        }

        /**
         * Whether a connection is known not to reach the state, although it comes from the state's own data source.
         * This can happen if each tenant has its own database. The transaction of such a connection can't include the
         * state. May send statements.
         *
         * @param connection the transaction's connection
         * @return false in case of doubt
         * @throws StateStoreException if the state's own database doesn't answer
         */
        default boolean leadsElsewhere(Connection connection) {
            return false;
        }

        /**
         * Tags a transaction as work of the term, so that a successor can abort it. Call this method before the
         * transaction takes any lock.
         *
         * @param transaction the transaction's connection
         * @param term the term's first write
         * @throws StateStoreException if the transaction could not be tagged
         */
        default void tag(Connection transaction, StateRecord term) {}

        /**
         * Removes a term's tag and the idle timeout from a connection, if it has them. Must not throw.
         *
         * @param connection the connection, which may be broken
         * @param term the term's first write
         */
        void restore(Connection connection, StateRecord term);

        /** Called after a transaction has committed a change of the state. Must not throw. */
        default void committed() {}

        /**
         * Takes a shared lock on the state if the term still owns it. A successor waits for that lock.
         *
         * @param transaction the connection of the transaction
         * @param limit the transaction's idle timeout, if the database supports one
         * @param term the term's first write
         * @return false if the term no longer owns the state, and nothing was locked
         */
        boolean fence(Connection transaction, Duration limit, StateRecord term);

        /**
         * Writes the state if it is unchanged, and locks it until the transaction ends.
         *
         * @param transaction the connection of the transaction
         * @param limit the transaction's idle timeout
         * @param expected the state to compare with
         * @param next the new state
         * @return false if the condition failed and nothing was written
         */
        boolean write(Connection transaction, Duration limit, StateRecord expected, StateRecord next);

        /**
         * Takes an exclusive lock on the state until the transaction ends. Waits for other locks.
         *
         * @param transaction the connection of the transaction
         * @param limit the transaction's idle timeout
         * @return the stored state; null if there is none
         */
        @Nullable
        StateRecord lock(Connection transaction, Duration limit);

        /**
         * Runs work in a new transaction on another connection, and commits it.
         *
         * @param <T> the type of the result
         * @param work receives the connection and the idle timeout
         * @return the result
         */
        <T extends @Nullable Object> T inTransaction(BiFunction<Connection, Duration, T> work);
    }
}
