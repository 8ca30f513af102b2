package io.leasehold.spring.internal.listener;

import io.leasehold.spring.internal.runtime.StopTimeouts;
import io.leasehold.spring.internal.runtime.Waits;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The last step of the stop of a listener whose client acknowledges messages in the background. */
public final class Acknowledgements {
    private static final Logger LOG = LoggerFactory.getLogger(Acknowledgements.class);

    private Acknowledgements() {}

    /**
     * Waits until a stopped listener has sent its acknowledgements. Otherwise a shutdown could close the connection first, and
     * handled messages would be delivered again.
     *
     * @param awaitQuiet waits for the running messages
     * @param pending whether acknowledgements are still to be sent
     * @param handled counts the prefetched messages that are handled during stops; each restarts the time limit
     */
    public static void awaitSent(String listener, Runnable awaitQuiet, BooleanSupplier pending, LongSupplier handled) {
        long before;
        do {
            before = handled.getAsLong();
            awaitQuiet.run();
            Waits.pollWhile(pending, StopTimeouts.FLUSH);
        } while (pending.getAsBoolean() && handled.getAsLong() != before);
        if (pending.getAsBoolean()) {
            LOG.warn(
                    "Listener {} has stopped with unacknowledged messages, so they reach the next leader late. Check that its source is reachable, and that its handler acks or nacks every message",
                    listener);
        }
    }
}
