package io.leasehold.spring.rabbit;

import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.amqp.core.Message;
import org.springframework.amqp.core.MessagePostProcessor;

/**
 * Decides whether a stop handles a prefetched message instead of returning it. A quorum queue counts each return, and drops the
 * message at its delivery limit. Other queues send no count. Thread-safe.
 *
 * <p>A lower prefetch would need a restart of the consumers to rise again, and would give one message all failures of an outage.
 */
final class RepeatedReturns implements MessagePostProcessor {
    /** Fewer are normal in a rolling update. The default limit is 20. */
    private static final int RETURNS = 3;

    private final LeaseRuntime runtime;
    private final Duration phaseTimeout;

    private boolean atRisk;
    private long receivedNs;
    private long callNs;
    private @Nullable Long stopNs;
    private boolean returning;

    RepeatedReturns(LeaseRuntime runtime, Duration phaseTimeout) {
        this.runtime = runtime;
        this.phaseTimeout = phaseTimeout;
        this.receivedNs = runtime.nowNs();
    }

    static long countOf(Message message) {
        return message.getMessageProperties().getHeaders().get("x-delivery-count") instanceof Number returns
                ? returns.longValue()
                : 0;
    }

    @Override
    public Message postProcessMessage(Message message) {
        received(message);
        return message;
    }

    /** To be called when it is a message's turn. */
    synchronized void received(Message message) {
        long nowNs = runtime.nowNs();
        callNs = nowNs - receivedNs;
        receivedNs = nowNs;
        atRisk = countOf(message) >= RETURNS;
    }

    /** Whether the latest message was returned repeatedly, so that the next ones probably were too. */
    synchronized boolean isAtRisk() {
        return atRisk;
    }

    synchronized void beginStop() {
        if (stopNs == null) {
            stopNs = runtime.nowNs();
        }
    }

    synchronized void reset() {
        stopNs = null;
        returning = false;
    }

    /**
     * Whether the leader's stop has time for another call like the last one. It leaves a third of the shorter timeout for the rest
     * of the stop. After the first no, the answer stays no, which keeps the order. The application's own stop handles no message.
     */
    synchronized boolean handlesNext(LeaderLease lease) {
        Lease term = lease.current().orElse(null);
        // A closing context can reach the container before the starter does.
        if (term != null && term.isSurrendering()) {
            beginStop();
        }
        Duration time = Collections.min(List.of(phaseTimeout, lease.settings().stepDownTimeout()));
        returning |= !atRisk
                || stopNs == null
                || runtime.nowNs() - stopNs + callNs > time.toNanos() / 3 * 2
                || term == null
                || term.remaining().compareTo(lease.settings().drainTimeout()) <= 0;
        return !returning;
    }
}
