package io.leasehold.spring.internal.listener;

import java.util.Map;

/** Wraps each call of a Pub/Sub container's handler. Keeps Micrometer out of the container's package. Thread-safe. */
@FunctionalInterface
public interface MessageObserver {
    /** The conversion and the handling of one message, or the handling of a batch. */
    interface Handling {
        void run() throws Exception;
    }

    /** Handles the message on this thread, and rethrows its exception. The attributes can carry the publisher's trace. */
    void observe(String lease, String listener, Map<String, String> attributes, Handling handling) throws Exception;
}
