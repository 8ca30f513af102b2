package io.leasehold.state;

import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import java.util.function.BiFunction;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * A state that is replaced as a whole, on the condition that it still is what was read: in a database, a key-value store or
 * an object store. A back end reads, writes under the condition, and says whether it held; the fence is decided here, once
 * for all of them.
 *
 * <p>The condition names the epoch, the holder and the sequence that the writer left there, and within a term at least the
 * entries that it changes. So opening an epoch, which is such a write, refuses every write of an older one, and a write that
 * arrives late replaces no later one. A refused write of the holder of the highest epoch finds its own earlier write, whose
 * outcome was unknown, or a state that was deleted or set back under it: it then writes the whole state again on the condition
 * of what was found. What somebody else changed is never replaced. Neither is the older state of a database that has gone
 * back, because it has also lost the work that was committed since.
 */
public abstract class ConditionalStateStore implements StateStore {
    /** A holder that was succeeded may commit without a pause until it is sealed; each of its commits can come first. */
    private static final int OPEN_ATTEMPTS = 64;

    /** What the last look showed: whoever claims the lease has just looked, and need not ask again. */
    private volatile @Nullable StateRecord seen;

    /** A store without a connection. */
    protected ConditionalStateStore() {}

    /**
     * Reads the whole state.
     *
     * @return what is there; null where there is nothing
     * @throws StateStoreException when it cannot be told, or what is there cannot be understood
     */
    protected abstract @Nullable StateRecord read();

    /**
     * Writes the state if it still is what was read. One conditional write: no retries, no second look.
     *
     * @param expected what has to be there; null for nothing. Its epoch, holder and sequence are enough where it was written
     *     in another term than {@code next}, because its text may be another version's. A store that writes only the entries
     *     that differ need not compare the others
     * @param next the state to write
     * @return false where something else was there and nothing was written
     * @throws StateStoreException when it is not known whether the state was written
     */
    protected abstract boolean write(@Nullable StateRecord expected, StateRecord next);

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
        throw new StateStoreException("The state at " + location() + " refused a write with epoch " + epoch
                + " again and again, though no higher epoch stands against it");
    }

    void requireOwn(StateRecord found, long epoch, String holder, String leaseId) {
        if (!found.leaseId().equals(leaseId)) {
            throw new StateStoreException(
                    "The state at " + location() + " belongs to lease id " + found.leaseId() + ", not " + leaseId
                            + ". If the lease was moved on purpose, set the id in the state to the new one.");
        }
        if (found.epoch() > epoch || (found.epoch() == epoch && !found.holder().equals(holder))) {
            throw new StateFenceException(location(), epoch, found.epoch());
        }
    }

    /**
     * The database that the state is in, if its transactions can include a write of the state.
     *
     * @return null where there is none
     */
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

    /**
     * The size above which the state may not grow.
     *
     * @return the number of bytes of all entries, as a JSON object in UTF-8
     */
    protected long sizeLimit() {
        return Long.MAX_VALUE;
    }

    /** A database whose transactions can include a write of the state. Every method may throw a {@link StateStoreException}. */
    public interface Database {

        /**
         * Where the connections of those transactions come from.
         *
         * @return the data source
         */
        DataSource dataSource();

        /**
         * Whether a transaction on a connection of another data source can include the state. May send a statement.
         *
         * @param connection the connection
         * @return true if it leads to the same table, and may change it
         * @throws StateStoreException if that is unknown
         */
        default boolean isReachedBy(Connection connection) {
            return false;
        }

        /**
         * Tags a transaction as work of the term, so that a successor can abort it. To be called before it takes any lock.
         *
         * @param transaction the transaction's connection
         * @param term what the term wrote when it began
         * @throws StateStoreException if the transaction could not be tagged
         */
        default void tag(Connection transaction, StateRecord term) {}

        /**
         * Removes a term's tag from a connection, if it has one.
         *
         * @param connection the connection, which may be broken
         * @param term what the term wrote when it began
         */
        default void untag(Connection connection, StateRecord term) {}

        /**
         * Lets a successor wait for the end of a transaction, as long as a term is the newest. Several transactions can do so at
         * a time.
         *
         * @param transaction the connection of the transaction
         * @param limit after so long without a statement the database has to end the transaction, if it can
         * @param term what the term wrote when it began
         * @return false where there is no such term any more, and nothing was locked
         */
        boolean fence(Connection transaction, Duration limit, StateRecord term);

        /**
         * Writes the state if it still is what is expected, and locks it until the transaction ends.
         *
         * @param transaction the connection of the transaction
         * @param limit as above
         * @param expected what has to be there
         * @param next the new state
         * @return false where something else was there and nothing was written
         */
        boolean write(Connection transaction, Duration limit, StateRecord expected, StateRecord next);

        /**
         * Waits until nobody else has locked the state, and locks it until the transaction ends.
         *
         * @param transaction the connection of the transaction
         * @param limit as above
         * @return what is there; null where there is nothing
         */
        @Nullable
        StateRecord lock(Connection transaction, Duration limit);

        /**
         * Does something in a transaction of its own, on another connection, and commits that.
         *
         * @param <T> the type of the result
         * @param work is given the connection, and the limit
         * @return the result
         */
        <T extends @Nullable Object> T inTransaction(BiFunction<Connection, Duration, T> work);

        /**
         * A transaction has ended that had locked the state: sets back what was set on its connection.
         *
         * @param connection the connection, which may be broken
         */
        void ended(Connection connection);
    }
}
