package io.leasehold.spring.internal;

import io.leasehold.Lease;
import io.leasehold.internal.InFlight;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/** What the messages and calls of one term share. Thread-safe. */
final class TermWork {

    private final Lease term;

    /** Asynchronous calls that haven't begun. Counted for each term, because an executor may discard one. */
    private final InFlight queued = new InFlight();

    private final AtomicLong dequeued = new AtomicLong();

    private volatile boolean open = true;
    private volatile boolean incomplete;

    TermWork(Lease term) {
        this.term = term;
    }

    Lease term() {
        return term;
    }

    /** Counts a queued call. Returns an idempotent callback that removes it from the count. */
    Runnable enqueue() {
        AtomicBoolean waiting = new AtomicBoolean(true);
        queued.begin();
        return () -> {
            if (waiting.getAndSet(false)) {
                dequeued.incrementAndGet();
                queued.end();
            }
        };
    }

    long dequeued() {
        return dequeued.get();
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

    /** Records a failed call or transaction. Ignored while the term lasts, because the application can still recover. */
    void markIncomplete() {
        if (!open || !term.isHeld()) {
            incomplete = true;
        }
    }

    boolean isIncomplete() {
        return incomplete;
    }
}
