package io.leasehold.state;

import io.leasehold.store.StateVersion;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * The state opened for one epoch. Only one thread at a time writes or verifies the state. Any thread may call the other
 * methods.
 */
public interface StateSession {

    /**
     * The entries that were found when the epoch was opened, or as the last acknowledged write left them.
     *
     * @return an unmodifiable map
     */
    Map<String, String> entries();

    /**
     * Changes the state atomically, and returns only if no higher epoch had been opened by then.
     *
     * @param change computes the new entries from the old ones; may be called more than once
     * @throws StateFenceException when a higher epoch was opened; the outcome is unknown
     * @throws StateStoreException when the outcome is unknown for any other reason; a later write settles it
     */
    void write(UnaryOperator<Map<String, String>> change);

    /**
     * Makes these entries the whole state, like {@link #write(UnaryOperator)}.
     *
     * @param entries all entries
     */
    default void write(Map<String, String> entries) {
        write(before -> entries);
    }

    /**
     * Checks that the store has this session's last write. Repeats the write if the state was deleted, or restored to an
     * older version.
     *
     * @throws StateFenceException when a higher epoch was opened, or the state was changed externally
     * @throws StateStoreException if the read fails, or the outcome of the write is unknown
     */
    void verify();

    /** {@return the version of the last acknowledged write} A successor has to find at least this version. */
    StateVersion version();

    /** {@return the state's database, or null if it has none} Without one, {@link #join} can't be called. */
    default @Nullable DataSource database() {
        return null;
    }

    /** {@return the maximum size of the entries, in bytes of a JSON object in UTF-8} */
    default long sizeLimit() {
        return Long.MAX_VALUE;
    }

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
     * Whether a connection is known not to reach the state, although it comes from the state's own data source. This
     * can happen if each tenant has its own database. The transaction of such a connection can't include the state. May
     * send statements.
     *
     * @param connection the transaction's connection
     * @return false in case of doubt
     * @throws StateStoreException if the state's own database doesn't answer
     */
    default boolean leadsElsewhere(Connection connection) {
        return false;
    }

    /**
     * Tags a transaction as work of the term, so that a successor can abort it. Call this method before the transaction
     * takes any lock.
     *
     * @param transaction the transaction's connection
     * @throws StateStoreException if the transaction could not be tagged
     */
    default void tag(Connection transaction) {}

    /**
     * Removes the tag and the timeouts from a connection, which may be broken. The end of a joined transaction does this, too.
     *
     * @param connection the transaction's connection
     */
    default void restore(Connection connection) {}

    /**
     * Locks the state until a transaction of the application ends, and changes it as a part of that transaction. Called just
     * before the transaction commits, because a successor waits for the lock.
     *
     * @param transaction the connection of the transaction
     * @param limit the transaction's idle timeout, if the database supports one
     * @param change makes the new entries; null to change nothing, and only keep a successor from opening the state until the
     *     transaction has ended
     * @return the callback for the transaction's outcome
     * @throws StateFenceException when a higher epoch was opened, or the state was changed externally
     * @throws StateStoreException when the state could not be locked or written
     */
    default Joined join(Connection transaction, Duration limit, @Nullable UnaryOperator<Map<String, String>> change) {
        throw new UnsupportedOperationException("The state isn't stored in a database");
    }

    /**
     * Includes the state in a transaction of a database without JDBC. Does no I/O.
     *
     * @param session the driver's object for the transaction, such as MongoDB's {@code ClientSession}
     * @return null if the transaction can't include the state
     */
    default @Nullable Enlistment enlist(Object session) {
        return null;
    }

    /** The state in one transaction. Only the transaction's thread uses it. */
    interface Enlistment {
        /**
         * Like {@link StateSession#tag}. If it fails, the transaction can still be joined.
         *
         * @throws StateStoreException if the transaction could not be tagged
         */
        void tag();

        /**
         * Like {@link StateSession#join}.
         *
         * @param limit how long this may wait for other transactions
         * @param change makes the new entries; null to only fence the transaction
         * @return the callback for the transaction's outcome
         */
        Joined join(Duration limit, @Nullable UnaryOperator<Map<String, String>> change);

        /** To be called once, after the transaction has ended and its outcome was reported. */
        void close();
    }

    /** A write that is part of a transaction. */
    interface Joined {

        /**
         * Reports the end of the transaction. If it has committed, the session's entries include its write from now on.
         *
         * @param committed true if it is known to have committed; otherwise the database is checked
         * @return whether it was committed
         * @throws StateStoreException if the outcome is unknown
         */
        boolean ended(boolean committed);
    }
}
