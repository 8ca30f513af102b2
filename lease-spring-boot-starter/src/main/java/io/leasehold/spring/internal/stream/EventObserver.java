package io.leasehold.spring.internal.stream;

/** Wraps each event or batch of a stream, with its transactions. Keeps Micrometer out of this package. Thread-safe. */
@FunctionalInterface
public interface EventObserver {
    EventObserver NONE = (lease, stream, event) -> event.run();

    /** Runs the event on this thread, and rethrows its exception. */
    void observe(String lease, String stream, Runnable event);
}
