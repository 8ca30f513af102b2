package io.leasehold.spring.internal.work;

import io.leasehold.Lease;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** What the messages and calls of one term share. Thread-safe. */
final class TermWork {

    private final Lease term;
    private final long begunNs = System.nanoTime();

    /** Asynchronous calls that haven't begun. Counted for each term, because an executor may discard one. */
    private final AtomicInteger queued = new AtomicInteger();

    private CompletableFuture<Void> dequeued = new CompletableFuture<>();

    private volatile boolean open = true;
    private volatile boolean incomplete;

    TermWork(Lease term) {
        this.term = term;
    }

    Lease term() {
        return term;
    }

    long begunNs() {
        return begunNs;
    }

    /** Counts a queued call. Returns an idempotent callback that removes it from the count. */
    Runnable enqueue() {
        AtomicBoolean waiting = new AtomicBoolean(true);
        queued.incrementAndGet();
        return () -> {
            if (waiting.getAndSet(false)) {
                dequeue();
            }
        };
    }

    private synchronized void dequeue() {
        dequeued.complete(null);
        queued.decrementAndGet();
    }

    /** Completes when the next queued call begins. For one waiting thread, which has to check {@link #queued()} afterwards. */
    synchronized CompletableFuture<Void> nextDequeue() {
        dequeued = new CompletableFuture<>();
        return dequeued;
    }

    synchronized int queued() {
        return queued.get();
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
