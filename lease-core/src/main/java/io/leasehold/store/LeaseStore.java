package io.leasehold.store;

import java.io.Closeable;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A place that holds one lease.
 *
 * <p>Implementations are thread-safe. They only do I/O, and decide neither when a lease expires nor who leads. A store has
 * three answers: yes, no and unknown. Unknown is an exception, and never means that the lease is free.
 */
public interface LeaseStore extends AutoCloseable {
    /**
     * Finds out whether the process of a leader has ended, so that nobody has to wait for its ttl. It has nothing to do with
     * where the lease is kept. Safe for use by several threads.
     */
    interface CrashDetector {
        /**
         * Names this process, in the words of this detector.
         *
         * @return a text without blanks that no other process ever has; empty if there is none
         * @throws Exception when there is none
         */
        String process() throws Exception;

        /**
         * Whether a process has ended: all of it, and for good. A wrong {@code true} can lead to two leaders.
         *
         * @param process its name, which may be another detector's
         * @param overdue whether it should have renewed the lease by now; called every second, so what costs more than
         *     microseconds has to wait for that
         * @return true only if that is certain
         * @throws Exception when it is not
         */
        boolean hasEnded(String process, boolean overdue) throws Exception;
    }

    /**
     * Looks once, before anybody relies on it, whether this process may do with the lease what it has to. Changes no record.
     *
     * @throws LeaseConfigurationException when a person has to change something first
     * @throws LeaseStoreException when that cannot be told, because the server cannot be reached, say
     */
    default void check() throws LeaseStoreException {
        LeaseSnapshot unused = read();
    }

    /**
     * Reads the highest epoch, its contents, and the lease's id. Contents that cannot be understood are contents, with a
     * null record; they are not absent.
     *
     * @return what is there
     * @throws LeaseStoreException when it cannot be told what is there
     */
    LeaseSnapshot read() throws LeaseStoreException;

    /**
     * Reads several leases with as few requests as possible. Instances that share partitions poll their member leases with
     * it. Unlike {@link #read()}, it may answer from a cache that the server keeps up to date.
     *
     * @param leases any stores, usually of the same kind and server as this one
     * @return what {@link #read()} would return for each, in the same order
     * @throws LeaseStoreException if one of them can't be read
     */
    default List<LeaseSnapshot> readAll(List<LeaseStore> leases) throws LeaseStoreException {
        List<LeaseSnapshot> found = new ArrayList<>();
        for (LeaseStore lease : leases) {
            found.add(lease.read());
        }
        return found;
    }

    /**
     * Lists the member leases that exist beside this one, which is the first, {@code <name>-0}. An instance that starts finds
     * the others with it, even if the leases with lower numbers were deleted.
     *
     * @return the highest {@code n} for which the lease {@code <name>-<n>} has been claimed, or 0; by default empty, which
     *     means that the store can't list its leases
     * @throws LeaseStoreException if the listing fails
     */
    default OptionalInt highestMember() throws LeaseStoreException {
        return OptionalInt.empty();
    }

    /**
     * Gives an entirely new lease its random id. Does nothing where another process was faster.
     *
     * <p>Called only where {@link #read()} showed no id and nobody remembers one.
     *
     * @throws LeaseStoreException when the lease is not new, or cannot be created
     */
    void initialize() throws LeaseStoreException;

    /**
     * Writes a record if the lease still is what the caller has seen.
     *
     * <p>A record with sequence 0 is a claim of a new epoch: it is confirmed for at most one claimant, and only where the
     * highest epoch below it still is what {@code expected} shows. Any other record prolongs or releases the holder's own
     * epoch, and doesn't replace another claim. {@code expected} is then what the claim was made on. A write happens entirely
     * or not at all.
     *
     * @param expected the snapshot that the caller's decision rests on
     * @param next the record to write
     * @return what is known after the write
     * @throws LeaseStoreException when it is not known whether the record was written
     */
    WriteOutcome replace(LeaseSnapshot expected, LeaseRecord next) throws LeaseStoreException;

    /**
     * Whether {@link #replace} is one conditional write, and reading an unused lease creates nothing. Partitions then send
     * fewer requests, because a claim may rest on an older read. If the store can't list its leases, they also search for
     * them by name. Does no I/O.
     *
     * <p>A store that wraps another one should forward this method.
     *
     * @return by default false; a wrong {@code true} can lead to two leaders
     */
    default boolean hasConditionalWrites() {
        return false;
    }

    /**
     * Reads the lease before a renewal or release, in a store that has no conditional write. The leader checks its deadline
     * after this read, and then writes through the result instead of {@link #replace}.
     *
     * <p>A store that wraps another one should forward this method. If it doesn't, the file store reads within {@code replace},
     * and still confirms no renewal without a read. But there is then no pause before the second read, and no deadline check
     * before the write.
     *
     * @param expected what the claim was made on
     * @param own a record of the leader's term
     * @return the result, also of a read that failed; by default empty, which makes the leader call {@code replace}
     * @throws LeaseStoreException when nothing may be written, because this is not the lease that was claimed
     */
    default Optional<PreparedWrite> prepare(LeaseSnapshot expected, LeaseRecord own) throws LeaseStoreException {
        return Optional.empty();
    }

    /**
     * Asks to be told when the lease may have changed. It is a hint that saves time: notices may be missing, late or
     * superfluous, and a store that has none never calls. A store that cannot be watched at present may throw: it is asked
     * again after a ttl.
     *
     * @param onChange called on a thread of the store's choosing; must return at once
     * @return closes the subscription
     */
    default Closeable watch(Runnable onChange) {
        return () -> {};
    }

    /**
     * Warms up the store without changing its data. Does nothing by default.
     *
     * @throws LeaseStoreException when the store cannot be reached
     * @deprecated Leasehold does not call this method. Remove the override.
     */
    @Deprecated
    default void rehearse() throws LeaseStoreException {}

    /** {@return a path or an address for messages and logs} It must not contain secrets. */
    String location();

    /** Gives back what is kept from call to call, such as a connection. Later calls work, and keep nothing. */
    @Override
    default void close() {}
}
