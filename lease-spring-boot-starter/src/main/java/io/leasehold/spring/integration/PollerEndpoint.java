package io.leasehold.spring.integration;

import io.leasehold.LeaderLease;
import io.leasehold.NotHolderException;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.StopTimeouts;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.integration.endpoint.SourcePollingChannelAdapter;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageChannel;
import org.springframework.messaging.MessagingException;

/**
 * The poller of a source that has no broker to take a message back. While the term holds, an item that a poll has taken goes down
 * its flow, unless it is certain that the next leader gets it. A stop lets a running poll continue only with its source's {@link
 * Backlog}, waits for it and its commit, and gives the rest of the backlog back. Thread-safe.
 *
 * <p>For JDBC, JPA, MongoDB, feeds, files and mail, a stop waits up to the drain timeout for a receive, and again for a
 * commit. For other sources it waits one second. A shutdown interrupts a message that outlasts the drain timeout by a
 * second.
 *
 * <p>A directory's file or a transactional query's rows go to the next leader if they are refused. Neither the error
 * flow nor a rollback action gets them. For any other source, the error flow gets the refused message.
 */
final class PollerEndpoint extends InboundEndpoint {
    private static final Logger LOG = LoggerFactory.getLogger(PollerEndpoint.class);

    private final SourcePollingChannelAdapter poller;
    private final EndpointGroup group;
    private final ApplicationContext context;
    private final LeaseRuntime runtime;
    private final PollerHooks hooks;
    private final Backlog backlog;
    private final boolean marksItems;
    private final MethodInterceptor advice = this::receive;

    /** The threads of the running polls, each with the time from which its current receive or commit is limited. */
    private final Map<Thread, Long> polls = new HashMap<>();

    /** True from the beginning of a stop until the next poll. */
    private volatile boolean stopped;

    /** True until the first poll of each term, because another instance may have led meanwhile. */
    private volatile boolean mayBeStale = true;

    /** True if the poller was already running when the advice was added. */
    private volatile boolean lacksAdvice;

    private volatile long stopNs;
    private volatile long progressNs;

    PollerEndpoint(SourcePollingChannelAdapter poller, EndpointGroup group, ApplicationContext context) {
        super(poller);
        this.poller = poller;
        this.group = group;
        this.context = context;
        this.runtime = LeaseRuntime.of(context);
        this.hooks = new PollerHooks(poller);
        this.backlog = Backlog.of(sourceOf(poller));
        this.marksItems = isFrom(sourceOf(poller), "feed", "file", "jdbc", "jpa", "mail", "mongodb");
        installHooks();
        lacksAdvice = poller.isActive();
    }

    private void installHooks() {
        hooks.aroundPolls(this::run);
        hooks.aroundMessages(advice);
    }

    @Override
    void beforeStart() {
        if (!poller.isActive()) {
            installHooks();
            lacksAdvice = false;
        }
    }

    /** Skips a poll that has waited in the executor's queue until the stop, or that is due after a freeze. */
    private void run(Runnable poll) {
        if (group.followedLease().isHeld() && begin()) {
            try {
                dropStale();
                poll.run();
            } finally {
                end();
            }
        }
    }

    private synchronized boolean begin() {
        boolean begins = !group.isStopping() && poller.isActive();
        if (begins) {
            stopped = false;
            polls.put(Thread.currentThread(), runtime.nowNs());
        }
        return begins;
    }

    private void dropStale() {
        synchronized (backlog) {
            if (mayBeStale) {
                backlog.dropStale();
                mayBeStale = false;
            }
        }
    }

    private void end() {
        // This poll may have outlasted the stop.
        if (stopped && !poller.isActive()) {
            giveBackQueued();
        }
        synchronized (this) {
            polls.remove(Thread.currentThread());
        }
    }

    /** Runs inside the poll's transaction. An item that goes back leaves an empty poll, so that no error flow sets it aside. */
    private @Nullable Object receive(MethodInvocation poll) throws Throwable {
        if ((isStopped() && !goesOn()) || !group.followedLease().isHeld()) {
            return null;
        }
        try {
            return poll.proceed();
        } catch (MessagingException failure) {
            Message<?> message = failure.getFailedMessage();
            boolean isRefused = IntegrationChannel.refusalIn(failure) != null && (isStopped() || isTermEnding());
            if (isRefused && message != null && tryReturn(message)) {
                return null;
            }
            throw failure;
        }
    }

    private boolean isStopped() {
        return stopped || group.isStopping();
    }

    private boolean isTermEnding() {
        return group.followedLease()
                .current()
                .filter(term -> !term.isSurrendering())
                .isEmpty();
    }

    private boolean tryReturn(Message<?> message) {
        Object source = sourceOf(poller);
        boolean returns =
                PollTransaction.tryRollBack() && (PollTransaction.includes(source) || backlog.tryTakeBack(message));
        if (returns) {
            PollTransaction.forgetMessage(source);
        }
        return returns;
    }

    /** Leaves rows to the next leader if a rollback returns them, because a shutdown could cut their handler off halfway. */
    @Override
    boolean tryGiveBackPrefetched(Message<?> message) {
        if (group.isContextClosed() && PollTransaction.includes(sourceOf(poller))) {
            throw new NotHolderException("Listener " + group.name() + " received a message during the shutdown");
        }
        return false;
    }

    /** Restarts the poll's limit while the message still counts, so that a stop sees no gap. */
    @Override
    boolean send(MessageChannel channel, Message<?> message, long timeout) {
        MessageChannel restarting = (sent, limit) -> {
            progressNs = runtime.nowNs();
            try {
                return channel.send(sent, limit);
            } finally {
                restartLimit();
            }
        };
        return super.send(restarting, message, timeout);
    }

    private synchronized void restartLimit() {
        progressNs = runtime.nowNs();
        polls.replace(Thread.currentThread(), progressNs);
    }

    /** Ends each running poll after its current message, unless it {@linkplain #goesOn() goes on}. */
    synchronized void beginStop() {
        stopNs = runtime.nowNs();
        progressNs = stopNs;
        polls.replaceAll((thread, sinceNs) -> stopNs);
        stopped = true;
    }

    /**
     * Whether a running poll takes its next queued item during a stop. The drain timeout ends that, unless a step-down would strand
     * marked items. A shutdown takes only items that are marked for all instances.
     */
    private boolean goesOn() {
        if (!group.isStopping() || !hasTime() || !backlog.hasNext()) {
            return false;
        }
        boolean isEarly = !stopped || isWithin(group.followedLease().settings().drainTimeout(), stopNs);
        return group.isContextClosed()
                ? isEarly && backlog.isShared()
                : isEarly || (backlog.marked() > 0 && isTermEnding());
    }

    private boolean hasTime() {
        return group.followedLease().current().filter(StopTimeouts::hasTime).isPresent();
    }

    private boolean isWithin(Duration limit, long sinceNs) {
        return runtime.nowNs() - sinceNs < limit.toNanos();
    }

    /** Whether the stop has to keep waiting. A receive and a commit each have a limit, and a message has that of the whole stop. */
    synchronized boolean delaysStop() {
        if (polls.isEmpty()) {
            return false;
        }
        if (lacksAdvice && !goesOn()) {
            poller.setMaxMessagesPerPoll(0);
        }
        Duration limit =
                marksItems ? StopTimeouts.markingPoll(group.followedLease().settings()) : StopTimeouts.RECEIVE;
        return handlesMessages()
                || (hasTime() && polls.values().stream().anyMatch(sinceNs -> isWithin(limit, sinceNs)));
    }

    /** Whether a closing context should still wait before it stops the poller, which interrupts the running message. */
    boolean delaysShutdown() {
        Duration limit =
                StopTimeouts.markingPoll(group.followedLease().settings()).plus(StopTimeouts.RECEIVE);
        return poller.isActive() && (!stopped || isWithin(limit, progressNs));
    }

    /** Whether an item comes again if its flow fails. */
    boolean keepsFailedItems() {
        return (backlog instanceof DirectoryBacklog directory && directory.marksNothing())
                || PollTransaction.willInclude(sourceOf(poller), hooks.adviceChain(), context);
    }

    private void giveBackQueued() {
        try {
            backlog.giveBack();
        } catch (RuntimeException e) {
            LOG.warn("Listener {} can't undo the marks of its queued items", group.name(), e);
        }
    }

    @Override
    void stop(LeaderLease lease) {
        if (isCutOff()) {
            LOG.warn(
                    "Listener {} has cut off a running poll. Items that its source has marked as taken may be lost, unless a"
                            + " transaction was rolled back. If the poll needed more time, fetch fewer items or raise"
                            + " lease.drain-timeout",
                    group.name());
        }
        // The poller's stop closes a download's filter. A poll that ends meanwhile can queue further items.
        giveBackQueued();
        super.stop(lease);
        giveBackQueued();
        mayBeStale = true;
        int left = backlog.marked();
        if (left > 0) {
            LOG.warn(
                    "Listener {} has stopped with {} queued items that no other instance receives. This instance handles them"
                            + " if it leads again. See lease-spring-boot-starter/docs/pollers.md",
                    group.name(),
                    left);
        }
    }

    private synchronized boolean isCutOff() {
        return marksItems && !polls.isEmpty();
    }
}
