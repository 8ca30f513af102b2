package io.leasehold.spring;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Reads a source that resumes from a position, such as an event feed, or one that redelivers unacknowledged events, such as an MQTT
 * broker. Every bean of this type runs on the leader only, on a thread of its own. With a partitioned lease, it runs once for each
 * partition.
 *
 * <pre>{@code
 * @Bean
 * LeaderStream orders(Feed feed, OrderService orders) {
 *     return reading -> {
 *         for (Event event : reading.closeOnStop(feed.open(reading.position()))) {
 *             reading.handle(event.id(), () -> orders.process(event));
 *         }
 *     };
 * }
 * }</pre>
 *
 * <p>Guaranteed: no event is skipped unless the application sets it aside, and the lease is released only after the running event. If the state is in the database of
 * the application's transaction manager, the work of an event with a position commits exactly once in that database. Not
 * guaranteed: that other work is done only once, or that code outside {@link Reading#handle} stops with the term.
 *
 * <p>The position is the entry {@code stream.<bean name>} of the state. With several leases, name the stream's lease with
 * {@code @LeaderOnly} or {@code @Qualifier} on the bean.
 */
@FunctionalInterface
public interface LeaderStream {
    /**
     * Opens the source at {@link Reading#position()}, and passes each event to {@link Reading#handle}. Blocks for as
     * long as the source is open. After it has returned or thrown, it is called again with a new reading, after a
     * back-off. Calls for different partitions run concurrently.
     *
     * <p>At a hand-over, the starter closes the connections of {@link Reading#closeOnStop}, and waits for the running
     * event. It then interrupts this method, and waits for it for at most half a second. If the method still blocks, it
     * keeps its thread, but can't handle any more events.
     *
     * @param reading valid for this call only
     * @throws Exception if the source fails; after {@code lease.start-attempts} failures in a row, another instance may
     *     take over
     */
    void read(Reading reading) throws Exception;

    /**
     * One connection of a stream to its source. It ends when {@link #read} returns, an event fails, the source is
     * silent for {@code lease.silence-timeout}, or the term ends. The methods that change the position then throw
     * {@link CancellationException}. Thread-safe: events of several threads are handled one after the other.
     */
    interface Reading {
        /**
         * {@return the last committed position, or empty if there is none} The source has to continue after it. If the
         * source would begin at its newest event, commit that position with {@link #keepAlive(String)} first. Otherwise
         * the events before the first commit can be lost.
         */
        Optional<String> position();

        /**
         * Closes a connection when this reading ends. Closing the connection must make a blocked {@link #read} return.
         * Each connection is closed on a thread of its own. If {@code read} still blocks, its thread is interrupted.
         *
         * @param <C> the connection's type
         * @param connection the socket, call, cursor or client
         * @return the connection
         * @throws CancellationException if this reading has ended; the connection is closed
         */
        <C extends AutoCloseable> C closeOnStop(C connection);

        /**
         * Runs the work on this thread, in a new transaction if the application has a transaction manager, and commits
         * the position in that transaction or afterwards. For a batch, pass the position of its last event. The work is
         * never interrupted.
         *
         * <p>An exception is rethrown and ends this reading, even if the caller catches it. The next reading begins at
         * the last committed position, so the event isn't skipped.
         *
         * <p>The transaction manager is the only or primary one, or else the bean {@code transactionManager}. If the
         * work takes longer than {@code lease.silence-timeout}, the health is DOWN until it returns.
         *
         * @param position where to continue after this work; any text, which is never interpreted. After a failure,
         *     its first line is logged
         * @param work the event's work
         * @throws CancellationException if this reading has ended; the work hasn't run
         * @throws IllegalStateException if this thread is already in a transaction or an event
         */
        void handle(String position, Runnable work);

        /**
         * Handles an event of a source that has no position. The work runs as in {@link #handle(String, Runnable)}, and
         * the position stays unchanged.
         *
         * <p>Acknowledge the event to its source only if this method returns normally. After an exception, the source
         * has to deliver it again. An event is handled twice if the reading ends before its acknowledgement is sent.
         *
         * <p>The default implementation is for test doubles. It uses no transactions.
         *
         * @param work the event's work
         * @throws CancellationException if this reading has ended; the work hasn't run
         * @throws IllegalStateException if this thread is already in a transaction or an event
         */
        default void handle(Runnable work) {
            keepAlive();
            work.run();
        }

        /**
         * Handles one event or a batch, and lets the application set aside an event that fails. The events run in one
         * transaction, as in {@link #handle(String, Runnable)}. If that rolls back, each event runs again in a
         * transaction of its own, so work outside the transaction can be repeated.
         *
         * <p>If an event fails alone, {@code setAside} is called after the rollback, in a new transaction that also
         * commits the event's position. It can store the event, or throw to have it read again. It isn't called for an
         * {@link Error}, for a failure of the lease or its state, or once the term is ending. Those failures end this
         * reading.
         *
         * <p>The default implementation is for test doubles. It uses no transactions, and handles the events one by
         * one.
         *
         * @param <E> the type of the events
         * @param events in the order of the source; may be empty
         * @param position returns where to continue after an event
         * @param work the work of one event
         * @param setAside receives an event that has failed, and its exception
         * @throws CancellationException if this reading has ended; the events after the committed position are read
         *     again
         * @throws IllegalStateException if this thread is already in a transaction or an event
         */
        default <E> void handle(
                List<E> events, Function<E, String> position, Consumer<E> work, BiConsumer<E, Exception> setAside) {
            for (E event : events) {
                handle(position.apply(event), () -> {
                    try {
                        work.accept(event);
                    } catch (RuntimeException failure) {
                        setAside.accept(event, failure);
                    }
                });
            }
        }

        /**
         * Reports a keep-alive that moves the position, and commits the position if it has changed. All events before
         * that position must have been handled.
         *
         * @param position where to continue
         * @throws CancellationException if this reading has ended
         */
        void keepAlive(String position);

        /**
         * Reports that the source has answered, so that it doesn't count as silent. Needs no I/O.
         *
         * @throws CancellationException if this reading has ended
         */
        void keepAlive();

        /**
         * Removes a position that the source no longer knows, and logs a warning. Events can be lost or repeated after
         * this, so the starter never does it by itself. Open the source again, or return from {@link #read}.
         *
         * @throws CancellationException if this reading has ended
         */
        void forgetPosition();

        /**
         * Like {@link #forgetPosition()}, but commits another position in its place. Use it if a stream without a
         * position would begin somewhere else, such as at the newest event.
         *
         * @param replacement where to continue
         * @throws CancellationException if this reading has ended
         */
        void forgetPosition(String replacement);

        /** {@return the number of the partition to read; 0 if the lease has no partitions} */
        int partition();

        /** {@return the fencing token of the term, or of the partition} */
        long epoch();
    }
}
