package io.leasehold.spring.rabbit;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.spring.internal.runtime.Waits;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;

/**
 * Stops a container so that its running messages finish, and its prefetched ones return to the queue once. It replaces the
 * container's {@code forceStop} and {@code shutdownTimeout}, which have no public getters. Thread-safe.
 */
final class RabbitStop {
    /** Spring AMQP's default shutdown timeout. */
    private static final Duration MIN_TIMEOUT = Duration.ofSeconds(5);

    /** The time that a container gets to cancel its consumers. It doesn't report when it has. */
    private static final Duration CANCEL_TIME = Duration.ofSeconds(1);

    private final AbstractMessageListenerContainer container;
    private final Duration phaseTimeout;
    private @Nullable Long firstReturnNs;

    RabbitStop(AbstractMessageListenerContainer container, Duration phaseTimeout) {
        this.container = container;
        this.phaseTimeout = phaseTimeout;
    }

    /** Sets the options for a stop by other code. A context that stops or pauses reaches the container before the starter. */
    void applyDefaults() {
        container.setForceStop(false);
        setTimeout(phaseTimeout);
    }

    /** Returns when the consumers have ended, or their channels were closed at the timeout. */
    void stop(LeaderLease lease, boolean handlesMessages) {
        if (container instanceof SimpleMessageListenerContainer simple) {
            // This returns the messages in their order, before the stop ends. With siblings, they would go to those.
            container.setForceStop(simple.getActiveConsumerCount() == 1);
            setTimeout(timeToFinish(lease));
        } else {
            // A direct container that has lost its connection waits for the whole timeout.
            setTimeout(handlesMessages ? timeToFinish(lease) : MIN_TIMEOUT);
        }
        try {
            container.stop();
        } finally {
            applyDefaults();
        }
    }

    /** A leader that can't renew has only the rest of its term. After that, its successor needs the prefetched messages. */
    private Duration timeToFinish(LeaderLease lease) {
        Duration remaining = lease.current().map(Lease::remaining).orElse(Duration.ZERO);
        if (remaining.compareTo(lease.settings().drainTimeout()) <= 0) {
            return remaining;
        }
        Duration stepDownTimeout = lease.settings().stepDownTimeout();
        return stepDownTimeout.compareTo(phaseTimeout) > 0 ? stepDownTimeout : phaseTimeout;
    }

    private void setTimeout(Duration timeout) {
        container.setShutdownTimeout(Math.max(timeout.toMillis(), MIN_TIMEOUT.toMillis()));
    }

    synchronized void beforeStart() {
        firstReturnNs = null;
    }

    /** Delays the return of a message, which would otherwise go to each consumer that isn't cancelled yet. */
    void awaitCancelledConsumers() {
        Waits.pollWhile(container::isRunning, CANCEL_TIME.minusNanos(sinceFirstReturnNs()));
    }

    private synchronized long sinceFirstReturnNs() {
        if (firstReturnNs == null) {
            firstReturnNs = System.nanoTime();
        }
        return System.nanoTime() - firstReturnNs;
    }
}
