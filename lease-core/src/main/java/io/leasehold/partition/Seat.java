package io.leasehold.partition;

import io.leasehold.state.Transactions;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A lease that one instance holds at a time, and its state. Safe for use by several threads. */
interface Seat {

    /** The number of the seat, from 0. */
    int number();

    /** The term of this instance; null if it does not hold the seat, or is about to lose it. */
    @Nullable
    Term term();

    /** Whether anybody has ever held it. */
    boolean isUsed();

    /** What its holder, whoever that is, has committed. */
    Map<String, String> committed();

    /** A text that changes with each renewal. */
    String pulse();

    /**
     * Stands by for the seat, or goes on to.
     *
     * @param othersFirst whether it is left to others if they want it
     */
    void contend(boolean othersFirst);

    /** Gives the seat up, and stands by for it no longer. */
    void leave();

    /** One term of this instance in a seat. */
    interface Term {

        /** Whether it lasts; false for good once it was false. */
        boolean isHeld();

        /** Whether its work has to stop. */
        boolean isSurrendering();

        Transactions.TermState state();

        Unsettled unsettled();
    }
}
