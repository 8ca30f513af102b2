package io.leasehold.spring.integration;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.StopTimeouts;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.integration.endpoint.AbstractPollingEndpoint;
import org.springframework.integration.endpoint.SourcePollingChannelAdapter;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageChannel;
import org.springframework.scheduling.concurrent.SimpleAsyncTaskScheduler;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ReflectionUtils;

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

    /** The threads of the running polls, each with the time from which its current receive or commit is limited. */
    private final Map<Thread, Long> polls = new HashMap<>();

    private boolean goesOn;
    private boolean cutOff;
    private long stopNs;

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
    synchronized void beforeStart() {
        cutOff = false;
        DirectFieldAccessor fields = new DirectFieldAccessor(poller);
        Executor executor = (Executor) Objects.requireNonNull(fields.getPropertyValue(EXECUTOR));
        if (!(executor instanceof CountingExecutor)) {
            fields.setPropertyValue(EXECUTOR, new CountingExecutor(this, executor));
        }
    }

    /** Skips a poll that has waited in the executor's queue until the stop, or that is due after a freeze. */
    private void run(Runnable poll, Thread scheduler) {
        if (group.followedLease().isHeld() && begin()) {
            boolean failed = true;
            try {
                poll.run();
                finishIfStopped();
                failed = false;
            } finally {
                end(scheduler, failed);
            }
        }
    }

    /**
     * Lets a poll without a limit finish the items that its source has queued and marked for all instances, until the drain
     * timeout. A shutdown would otherwise lose them, because Spring Integration 7.2.1 ends a poll when its poller stops.
     */
    private void finishIfStopped() {
        if (poller.isActive() || !group.isContextClosed()) {
            return;
        }
        Object source = sourceOf(poller);
        if (RiskySource.of(source) == null || !SharedMarks.areSetBy(source)) {
            return;
        }
        // The stop's interrupt would fail each item.
        boolean wasInterrupted = Thread.interrupted();
        try {
            while (poller.getMaxMessagesPerPoll() < 0
                    && SharedMarks.isNextQueuedIn(source)
                    && group.followedLease().isHeld()) {
                if (!pollOnce()) {
                    break;
                }
            }
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Receives and handles one message, with the poller's advice chain. Returns false if there was none. */
    private boolean pollOnce() {
        Method poll =
                Objects.requireNonNull(ReflectionUtils.findMethod(AbstractPollingEndpoint.class, "pollForMessage"));
        ReflectionUtils.makeAccessible(poll);
        return ReflectionUtils.invokeMethod(poll, poller) != null;
    }

    /** Whether the poller's stop has interrupted this thread. It can't reach the threads that a scheduler starts for each task. */
    private boolean hasInterrupted(Thread scheduler) {
        return scheduler.equals(Thread.currentThread())
                && !poller.isActive()
                && !(new DirectFieldAccessor(poller).getPropertyValue("taskScheduler")
                        instanceof SimpleAsyncTaskScheduler);
    }

    private synchronized boolean begin() {
        boolean begins = !group.isStopping() && poller.isActive();
        if (begins) {
            polls.put(Thread.currentThread(), runtime.nowNs());
        }
        return begins;
    }

    /** Notes whether the poll has left marked items behind because of the stop. */
    private synchronized void end(Thread scheduler, boolean failed) {
        // The poller hides a receive that its stop has interrupted, but clears the thread's flag then.
        boolean endedByInterrupt = hasInterrupted(scheduler) && (failed || !scheduler.isInterrupted());
        if (polls.remove(Thread.currentThread()) != null) {
            cutOff |= marksItems && group.isStopping() && (endedByInterrupt || (failed && goesOn));
        }
    }

    /** Restarts the poll's limit while the message still counts, so that a stop sees no gap. */
    @Override
    boolean send(MessageChannel channel, Message<?> message, long timeout) {
        if (group.isStopping()
                && (group.isContextClosed() || !poller.isActive())
                && !SharedMarks.areSetBy(sourceOf(poller))) {
            throw refuse();
        }
        MessageChannel restarting = (sent, limit) -> {
            try {
                return channel.send(sent, limit);
            } finally {
                restartLimit();
            }
        };
        return super.send(restarting, message, timeout);
    }

    /** A closing context rejects scheduled tasks and interrupts polls. The next leader would repeat a message that fails halfway. */
    private synchronized NotHolderException refuse() {
        polls.remove(Thread.currentThread());
        cutOff |= !(marksItems && TransactionSynchronizationManager.isActualTransactionActive());
        return new NotHolderException("Listener " + group.name() + " received a message during the shutdown");
    }

    private synchronized void restartLimit() {
        polls.replace(Thread.currentThread(), runtime.nowNs());
    }

    /** Ends each running poll after its current message, unless the source keeps further items in memory. */
    synchronized void beginStop() {
        stopNs = runtime.nowNs();
        polls.replaceAll((thread, sinceNs) -> stopNs);
        goesOn = RiskySource.of(sourceOf(poller)) != null;
        if (!goesOn) {
            poller.setMaxMessagesPerPoll(0);
        }
    }

    /** Whether the stop has to keep waiting. A receive and a commit each have a limit, and a message has that of the whole stop. */
    synchronized boolean delaysStop() {
        if (polls.isEmpty()) {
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
        Duration limit = marksItems ? StopTimeouts.markingPoll(lease.settings()) : StopTimeouts.RECEIVE;
        return handlesMessages()
                || (hasTime && polls.values().stream().anyMatch(sinceNs -> nowNs - sinceNs < limit.toNanos()));
    }

    @Override
    void stop(LeaderLease lease) {
        if (isCutOff()) {
            LOG.warn(
                    "Listener {} has cut off a running poll. Items that its source has marked as taken may be lost, unless a"
                            + " transaction was rolled back. If the poll needed more time, fetch fewer items or raise"
                            + " lease.drain-timeout. If a shutdown has ended it, step down before the next one",
                    group.name());
        }
        super.stop(lease);
    }

    private synchronized boolean isCutOff() {
        return cutOff || (marksItems && !polls.isEmpty());
    }

    private record CountingExecutor(PollerEndpoint endpoint, Executor executor) implements Executor {
        @Override
        public void execute(Runnable poll) {
            Thread scheduler = Thread.currentThread();
            executor.execute(() -> endpoint.run(poll, scheduler));
        }
    }
}
