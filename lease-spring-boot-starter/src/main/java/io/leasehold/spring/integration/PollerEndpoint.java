package io.leasehold.spring.integration;

import io.leasehold.LeaderLease;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.StopTimeouts;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.integration.endpoint.SourcePollingChannelAdapter;
import org.springframework.messaging.Message;

/**
 * The poller of a source that can't take a message back. A stop waits for its running polls, because the source may have marked an
 * item before the guard sees it, and a poll's transaction commits after the guard. Thread-safe.
 */
final class PollerEndpoint extends InboundEndpoint {
    private static final Logger LOG = LoggerFactory.getLogger(PollerEndpoint.class);
    private static final String EXECUTOR = "taskExecutor";

    private final SourcePollingChannelAdapter poller;
    private final EndpointGroup group;
    private final LeaseRuntime runtime;
    private final boolean marksItems;

    private int running;
    private boolean goesOn;
    private boolean cutOff;
    private long stopNs;
    private volatile long activeNs;

    PollerEndpoint(SourcePollingChannelAdapter poller, EndpointGroup group, LeaseRuntime runtime) {
        super(poller);
        this.poller = poller;
        this.group = group;
        this.runtime = runtime;
        this.marksItems = isFrom(sourceOf(poller), "feed", "file", "jdbc", "jpa", "mail", "mongodb");
        // The application can start a poller that it has added during the term.
        beforeStart();
    }

    /** Only the executor sees a whole poll. It has no public getter, and its setter would make the poller count as asynchronous. */
    @Override
    void beforeStart() {
        DirectFieldAccessor fields = new DirectFieldAccessor(poller);
        Executor executor = (Executor) Objects.requireNonNull(fields.getPropertyValue(EXECUTOR));
        if (!(executor instanceof CountingExecutor)) {
            fields.setPropertyValue(EXECUTOR, new CountingExecutor(this, executor));
        }
    }

    /** Skips a poll that has waited in the executor's queue until the stop, or that is due after a freeze. */
    private void run(Runnable poll) {
        if (group.followedLease().isHeld() && begin()) {
            try {
                poll.run();
            } finally {
                end();
            }
        }
    }

    private synchronized boolean begin() {
        boolean begins = !group.isStopping() && poller.isActive();
        running += begins ? 1 : 0;
        return begins;
    }

    private synchronized void end() {
        running--;
    }

    @Override
    void received(Message<?> message) {
        activeNs = runtime.nowNs();
    }

    /** Ends each running poll after its current message, unless the source keeps further items in memory. */
    synchronized void beginStop() {
        stopNs = runtime.nowNs();
        activeNs = stopNs;
        cutOff = false;
        goesOn = RiskySource.of(sourceOf(poller)) != null;
        if (!goesOn) {
            poller.setMaxMessagesPerPoll(0);
        }
    }

    /** Whether the stop has to keep waiting. A receive and a commit each have a limit, and a message has that of the whole stop. */
    synchronized boolean delaysStop() {
        if (running == 0) {
            return false;
        }
        LeaderLease lease = group.followedLease();
        boolean hasTime = lease.current().filter(StopTimeouts::hasTime).isPresent();
        long nowNs = runtime.nowNs();
        if (goesOn
                && (!hasTime
                        || nowNs - stopNs >= lease.settings().drainTimeout().toNanos())) {
            poller.setMaxMessagesPerPoll(0);
            cutOff = true;
        }
        if (handlesMessages()) {
            activeNs = nowNs;
            return true;
        }
        Duration limit = marksItems ? StopTimeouts.markingPoll(lease.settings()) : StopTimeouts.RECEIVE;
        return hasTime && nowNs - activeNs < limit.toNanos();
    }

    @Override
    void stop(LeaderLease lease) {
        if (isCutOff()) {
            LOG.warn(
                    "Listener {} has cut off a running poll, so the items that its source has already taken may be lost."
                            + " Unless the store has failed, fetch fewer items at a time, or raise lease.drain-timeout",
                    group.name());
        }
        super.stop(lease);
    }

    private synchronized boolean isCutOff() {
        return cutOff || (marksItems && running > 0);
    }

    private record CountingExecutor(PollerEndpoint endpoint, Executor executor) implements Executor {
        @Override
        public void execute(Runnable poll) {
            executor.execute(() -> endpoint.run(poll));
        }
    }
}
