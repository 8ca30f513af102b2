package io.leasehold.spring.internal;

import io.leasehold.Lease;
import io.leasehold.internal.InFlight;

/** What the messages and calls of one term share. Thread-safe. */
final class TermWork {

    private final Lease term;

    /** Asynchronous calls that haven't begun. Counted for each term, because an executor may discard one. */
    private final InFlight queued = new InFlight();

    private volatile boolean open = true;
    private volatile boolean incomplete;

    TermWork(Lease term) {
        this.term = term;
    }

    Lease term() {
        return term;
    }

    InFlight queued() {
        return queued;
    }

    /** True while the term drains too, until all its work has finished. */
    boolean isOpen() {
        return open;
    }

    void close() {
        open = false;
    }

    /** Records that a call or a transaction has failed, if the term is over. Until then, the application can still handle that. */
    void markIncomplete() {
        if (!open || !term.isHeld()) {
            incomplete = true;
        }
    }

    boolean isIncomplete() {
        return incomplete;
    }
}
