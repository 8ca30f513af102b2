package io.leasehold;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Watches what a contender does, such as to measure or to trace it. It is called on the threads that do the work, never under
 * a lock, and must not block: a renew waits for it. Whatever it throws is logged, once for a streak, and changes nothing.
 */
public interface LeaseObserver {

    /**
     * An operation begins. Several can be under way at once, and one can end on another thread than it began.
     *
     * @param operation what begins
     * @param lease the lease's name
     * @param holder the id of this contender
     * @param epoch the term that it belongs to, or that is claimed
     * @return what is told how it goes on
     */
    Observed begin(Operation operation, String lease, String holder, long epoch);

    /** One operation that is under way. */
    interface Observed {

        /**
         * This thread goes on with the operation until the scope is closed. May be called several times, by several threads;
         * {@link Operation#DRAIN} is waited for by no thread and has no scope.
         *
         * @return the scope, closed by the same thread
         */
        default Scope enter() {
            return () -> {};
        }

        /**
         * The operation has ended. Called once.
         *
         * @param outcome one of the outcomes of the operation
         * @param failure why it failed, where an exception tells
         */
        void end(Outcome outcome, @Nullable Throwable failure);
    }

    /** The time for which a thread works on an operation. */
    interface Scope {

        /** The thread leaves the operation, which has ended or goes on later. */
        void close();
    }

    /** What a contender does that can be observed. */
    enum Operation {
        /** A claim that was made, from before its write until its state is open and the term begins, or it is given up. */
        ACQUIRE,
        /** The start of a term's work: from the term's beginning until every listener has returned from {@code onAcquired}. */
        START,
        /** One attempt to renew: the look at the lease, and the write that follows it. */
        RENEW,
        /** One write of the state, which may be that of several commits. */
        COMMIT,
        /** The end of a term: from the surrender until the lease is released, its work has stopped or its deadline has passed. */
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

    /** How a {@link Operation} ended. */
    enum Outcome {
        /** The claim was won, its state is open, and the term begins. */
        ACQUIRED,
        /** Another claimed first, or the claim could not be confirmed and was given up. */
        LOST,
        /** Every listener has begun its work. */
        STARTED,
        /** The term's end, or a close, came first. */
        ABANDONED,
        /** The renew is known to be in the store, and nothing higher is. */
        CONFIRMED,
        /** The renewal was written, but is unverified. */
        UNVERIFIED,
        /** A higher epoch, or another claim of the same one, was found. */
        SUPERSEDED,
        /** The write is durable, and in every later state. */
        ACKNOWLEDGED,
        /** A higher epoch was found in the state. */
        FENCED,
        /** The work has stopped, and the lease was given back. */
        RELEASED,
        /** The work has stopped, and the lease was not given back: it was another's already, or the write failed. */
        STOPPED,
        /** The deadline passed first; where an exception is the cause, it is the last of them. */
        EXPIRED,
        /** An exception, or an answer that cannot be understood: what was written, if anything, is not known. */
        FAILED
    }
}
