package io.leasehold.state;

import java.sql.Connection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Lets commits of a state join the application's transactions. The starter implements it for Spring. Implement it to use
 * another transaction framework. Implementations are thread-safe.
 */
public interface Transactions {

    /** For an application without transactions: each commit of a state is written at once. */
    Transactions NONE = new Transactions() {
        @Override
        public boolean join(TermState state, Map<String, String> entries, Set<String> removals) {
            return false;
        }

        @Override
        public Map<String, String> entries(TermState state) {
            return state.acknowledged();
        }

        @Override
        public Optional<String> get(TermState state, String key) {
            return state.acknowledged(key);
        }
    };

    /**
     * Buffers a commit of a state in the current thread's transaction. The implementation writes it later: with {@link
     * TermState#join} if the transaction is on the state's database, and otherwise after the transaction. Writing it
     * earlier would lose events if the transaction rolled back.
     *
     * @param state receives the write
     * @param entries what to set
     * @param removals the keys to remove; with no entries and no keys, the transaction is only fenced
     * @return false if this thread is in no transaction, and nothing was buffered
     * @throws IllegalStateException if the transaction can't take the commit
     */
    boolean join(TermState state, Map<String, String> entries, Set<String> removals);

    /**
     * The entries of a state, including the changes of the current thread's transaction.
     *
     * @param state the state
     * @return an unmodifiable map
     */
    Map<String, String> entries(TermState state);

    /**
     * One of the {@link #entries}. Override it if that method copies the state.
     *
     * @param state the state
     * @param key any text
     * @return the value, or empty
     */
    default Optional<String> get(TermState state, String key) {
        return Optional.ofNullable(entries(state).get(key));
    }

    /**
     * Runs work that only the holder of a state may do. Its transactions are fenced where possible, even without a commit of the
     * state.
     *
     * @param state the state
     * @param work the work, which finishes before this method returns
     */
    default void fenceAll(TermState state, Runnable work) {
        work.run();
    }

    /** The state of one term, as a transaction sees it. */
    interface TermState {

        /** {@return the state's SQL database, or null if it has none} */
        @Nullable
        DataSource database();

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
         * @throws StateStoreException if the transaction could not be tagged
         */
        default void tag(Connection transaction) {}

        /**
         * Removes the tag and the timeouts from a connection, which may be broken. The end of a joined transaction does this, too.
         *
         * @param connection the transaction's connection
         */
        default void restore(Connection connection) {}

        /** {@return the entries without the changes of open transactions, as an unmodifiable map} */
        Map<String, String> acknowledged();

        /**
         * {@return one of the {@link #acknowledged()} entries, or empty}
         *
         * @param key any text
         */
        default Optional<String> acknowledged(String key) {
            return Optional.ofNullable(acknowledged().get(key));
        }

        /**
         * Changes the state as a part of a transaction, or only fences it. To be called just before the transaction commits.
         *
         * @param transaction the transaction's connection
         * @param entries what to set
         * @param removals the keys to remove
         * @return the callback for the transaction's outcome; call it on the same thread
         * @throws io.leasehold.NotHolderException when the term is over; the transaction has to be rolled back
         * @throws StateFenceException when a successor has opened the state; the transaction has to be rolled back
         * @throws StateStoreException when the state could not be locked or written; the transaction has to be rolled
         *     back
         */
        Ending join(Connection transaction, Map<String, String> entries, Set<String> removals);

        /**
         * Includes the state in a transaction of a database without JDBC. Does no I/O.
         *
         * @param session the driver's object for the transaction, such as MongoDB's {@code ClientSession}
         * @return null if the transaction can't include the state
         */
        default @Nullable Enlistment enlist(Object session) {
            return null;
        }

        /**
         * Commits at once, whatever transaction this thread is in.
         *
         * @param entries what to set
         * @param removals the keys to remove
         */
        void commitAlone(Map<String, String> entries, Set<String> removals);

        /**
         * Checks, without I/O, that a commit would be accepted now. If a transaction can't include the state, call this
         * method just before that transaction commits. The check doesn't fence the transaction: the process may freeze
         * after the check.
         *
         * @param entries what to set
         * @param removals the keys to remove
         * @throws io.leasehold.NotHolderException if the term is over; the transaction has to be rolled back
         * @throws StateStoreException if the state would be too large; the transaction has to be rolled back
         */
        default void checkCommit(Map<String, String> entries, Set<String> removals) {}

        /**
         * Commits the checkpoint of a transaction that has committed without it. Retries for 30 seconds, and then ends the
         * term, because further work would start at the old checkpoint.
         *
         * @param entries what to set
         * @param removals the keys to remove
         */
        default void commitAfterTransaction(Map<String, String> entries, Set<String> removals) {
            commitAlone(entries, removals);
        }
    }

    /** The state of one term in one transaction. Only the transaction's thread uses it. */
    interface Enlistment {
        /**
         * Like {@link TermState#tag}. Call it before the transaction's first statement if possible. If it fails, the transaction
         * can still be joined.
         */
        void tag();

        /**
         * Like {@link TermState#join}.
         *
         * @param entries what to set
         * @param removals the keys to remove
         * @return the callback for the transaction's outcome
         */
        Ending join(Map<String, String> entries, Set<String> removals);

        /** To be called once, after the transaction has ended and its outcome was reported. */
        void close();
    }

    /** Receives the outcome of a transaction. */
    interface Ending {

        /**
         * The transaction has ended.
         *
         * @param committed whether it is known to have been committed
         */
        void ended(boolean committed);
    }
}
