package io.leasehold.spring.internal.work;

import java.util.concurrent.atomic.LongAdder;

/** The outcomes of one listener's messages, whatever its technology. A refused message has no outcome. Thread-safe. */
public final class MessageCounts {
    private final LongAdder handled = new LongAdder();
    private final LongAdder failed = new LongAdder();

    public void countHandled() {
        handled.increment();
    }

    public void countHandled(int messages) {
        handled.add(messages);
    }

    public void countFailed() {
        failed.increment();
    }

    /** For a listener whose failures never become refusals. */
    public void count(Runnable handling) {
        try {
            handling.run();
            countHandled();
        } catch (Throwable failure) {
            countFailed();
            throw failure;
        }
    }

    public long handled() {
        return handled.sum();
    }

    public long failed() {
        return failed.sum();
    }
}
