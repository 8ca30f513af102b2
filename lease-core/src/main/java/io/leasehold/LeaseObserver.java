package io.leasehold;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Observes this instance's operations on a lease, for example to measure or trace them. Add an observer with
 * {@link LeaderLease#addObserver} before the lease starts. This one logs the outcome and the duration of each
 * operation:
 *
 * <pre>{@code
 * lease.addObserver((operation, name, holder, epoch) -> {
 *     long startNs = System.nanoTime();
 *     return (outcome, failure) ->
 *             log.debug("{} of {}: {} after {} ns", operation, name, outcome, System.nanoTime() - startNs);
 * });
 * }</pre>
 *
 * <p>The calls run on the threads that perform the operations, and never under a lock. An observer must be thread-safe.
 * It must not block, because that would delay renewals.
 *
 * <p>An exception from an observer doesn't affect the operation. If an observer keeps failing, only its first exception
 * is logged.
 */
public interface LeaseObserver {

    /**
     * Called when an operation begins. Several operations can run at once. An operation can begin on one thread and end
     * on another.
     *
     * @param operation the operation that begins
     * @param lease the lease's name
     * @param holder this instance's holder id
     * @param epoch the epoch of the operation's term, or the epoch that is being claimed
     * @return a callback for the operation's outcome
     */
    Observed begin(Operation operation, String lease, String holder, long epoch);

    /** The callback for one running operation. */
    interface Observed {

        /**
         * Called when the current thread begins or resumes work on the operation. This can happen several times, and on
         * several threads. It never happens for {@link Operation#DRAIN}, because no thread waits for that operation.
         *
         * @return a scope, which the same thread closes when it stops working on the operation
         */
        default Scope enter() {
            return () -> {};
        }

        /**
         * Called once, when the operation has ended.
         *
         * @param outcome one of the operation's {@linkplain Operation#outcomes() possible outcomes}
         * @param failure the exception that caused the outcome; null if there is none
         */
        void end(Outcome outcome, @Nullable Throwable failure);
    }

    /** The period in which one thread works on an operation. */
    interface Scope {

        /** Called when the thread stops working on the operation. The operation may continue later. */
        void close();
    }

    /** The operations that can be observed. */
    enum Operation {
        /**
         * One attempt to become the leader. It begins before the claim is written to the lease store. It ends when the
         * state is open and the term begins, or when this instance gives up the claim.
         */
        ACQUIRE,
        /**
         * The start of the leader's work. It lasts from the beginning of the term until every listener has returned
         * from {@link LeaseListener#onAcquired}.
         */
        START,
        /** One attempt to renew the lease. It covers the write, and any read that precedes it. */
        RENEW,
        /**
         * One write of the state, which can contain several commits. A write within the application's transaction isn't
         * observed.
         */
        COMMIT,
        /**
         * The end of a term. It begins when the leader starts to step down or loses the lease. It ends when the lease
         * is released, the work has stopped without a release, or the deadline has passed.
         */
        DRAIN;

        /** {@return the possible outcomes, the desired one first} */
        public List<Outcome> outcomes() {
            return switch (this) {
                case ACQUIRE ->
                    List.of(
                            Outcome.ACQUIRED,
                            Outcome.LOST,
                            Outcome.FENCED,
                            Outcome.EXPIRED,
                            Outcome.FAILED,
                            Outcome.ABANDONED);
                case START -> List.of(Outcome.STARTED, Outcome.FAILED, Outcome.ABANDONED);
                case RENEW ->
                    List.of(Outcome.CONFIRMED, Outcome.UNVERIFIED, Outcome.SUPERSEDED, Outcome.EXPIRED, Outcome.FAILED);
                case COMMIT -> List.of(Outcome.ACKNOWLEDGED, Outcome.FENCED, Outcome.FAILED);
                case DRAIN -> List.of(Outcome.RELEASED, Outcome.STOPPED, Outcome.EXPIRED);
            };
        }
    }

    /** How an {@link Operation} ended. */
    enum Outcome {
        /** The claim succeeded, the state is open, and the term begins. */
        ACQUIRED,
        /** Another instance claimed the lease first, or this instance gave up a claim that it couldn't confirm. */
        LOST,
        /** Every listener has started its work. */
        STARTED,
        /** The term began to end, or the lease was closed, before the operation completed. */
        ABANDONED,
        /** The renewal is known to be in the store, and the store has no higher epoch. */
        CONFIRMED,
        /** The renewal was written, but the read before or after the write didn't confirm it. */
        UNVERIFIED,
        /** The lease store has a higher epoch, or another claim of the same epoch. */
        SUPERSEDED,
        /** The write is durable, and every later state includes it. */
        ACKNOWLEDGED,
        /** The state has a higher epoch, or was changed or set back from outside. */
        FENCED,
        /** The work has stopped, and the lease was released. */
        RELEASED,
        /**
         * The work has stopped, but the lease wasn't released. The term had already ended, another instance held the
         * lease, or the write failed.
         */
        STOPPED,
        /**
         * The deadline passed before the operation completed. If exceptions caused the delay, {@link Observed#end}
         * receives the last one.
         */
        EXPIRED,
        /**
         * The operation threw an exception, or the store's response was unreadable. It is unknown whether anything was
         * written. For {@link Operation#START}, the work failed to start.
         */
        FAILED
    }
}
