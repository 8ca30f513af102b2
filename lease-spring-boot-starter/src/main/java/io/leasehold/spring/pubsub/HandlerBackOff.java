package io.leasehold.spring.pubsub;

import com.google.cloud.spring.pubsub.support.BasicAcknowledgeablePubsubMessage;
import io.leasehold.LeaderLease;
import io.leasehold.internal.Causes;
import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.term.Term;
import io.leasehold.internal.term.Terms;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.pubsub.internal.Subscription;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Slows down the redeliveries while different messages fail and none succeeds. Thread-safe.
 *
 * <p>The back-off holds the failed messages, and nacks them after a pause that doubles. It blocks no thread, so a new message
 * reaches the handler at once, and ends the back-off if it succeeds. Google's client extends the deadlines of the held messages.
 *
 * <p>Under a dead-letter policy, each nack uses up a delivery attempt. Until another instance has had its turn, only one message
 * is therefore nacked after each pause.
 *
 * <p>The pause grows from {@code lease.retry-delay} to half the ttl. An {@link #OUTAGE} that lasts for a ttl fails the container.
 */
final class HandlerBackOff {
    /** Fewer failed messages between two successes are probably bad messages, and not an outage. */
    private static final int OUTAGE = 5;

    /** A dead-letter policy allows at least five attempts. The last two are for the next leader. */
    private static final int OWN_ATTEMPTS = 3;

    /** Limits how long attempts are saved for an offer that doesn't come, and how far apart related failures can be. */
    private static final int LONGEST_WAIT_TTLS = 10;

    private static final int REMEMBERED_BAD = 10_000;

    private final LeaderLease lease;
    private final LeaseRuntime runtime;
    private final LongSupplier prefetch;
    private final KeyOrder order;
    private final long ttlNs;

    /** The ids of the first messages that have failed since the last success. */
    private final Set<String> failing = new HashSet<>();

    /** The ids of messages that have failed while others succeeded. Their failures say nothing about this instance. */
    private final Set<String> bad = new LinkedHashSet<>();

    private final List<BasicAcknowledgeablePubsubMessage> held = new ArrayList<>();

    /** If one fails again, it goes to the front. Otherwise its key's later messages would be nacked before it, and again with it. */
    private final Set<BasicAcknowledgeablePubsubMessage> taken = new HashSet<>();

    private Future<?> alarm = CompletableFuture.completedFuture(null);
    private boolean closed;
    private long failures;
    private String cause = "";
    private long sinceNs;
    private long lastFailureNs;

    /** The latest failure, or the end of the latest pause. */
    private long lastFailingNs;

    private long dueNs;

    /** Zero unless the back-off has begun. */
    private long pauseNs;

    /** @param prefetch how many messages the client holds at most */
    HandlerBackOff(LeaderLease lease, LeaseRuntime runtime, LongSupplier prefetch, KeyOrder order) {
        this.lease = lease;
        this.runtime = runtime;
        this.prefetch = prefetch;
        this.order = order;
        this.ttlNs = lease.settings().ttl().toNanos();
    }

    synchronized boolean hasFailures() {
        return !failing.isEmpty();
    }

    synchronized boolean isActive() {
        return pauseNs > 0;
    }

    /**
     * Ends the back-off, unless the message is older than the failures. It may have done its work just before an outage.
     *
     * @param begunAfterFailures {@link #hasFailures()} before the handler was called
     */
    synchronized void succeeded(boolean begunAfterFailures) {
        sinceNs = runtime.nowNs();
        if (begunAfterFailures) {
            if (failing.size() < OUTAGE) {
                bad.addAll(failing);
            }
            while (bad.size() > REMEMBERED_BAD) {
                bad.remove(bad.iterator().next());
            }
            reset();
        }
    }

    /** Returns true if the message is held. Otherwise the caller has to nack it. */
    synchronized boolean failed(BasicAcknowledgeablePubsubMessage delivery, Throwable failure) {
        long nowNs = runtime.nowNs();
        if ((nowNs - lastFailingNs) / LONGEST_WAIT_TTLS > ttlNs) {
            reset();
        }
        String id = delivery.getPubsubMessage().getMessageId();
        if (closed || (bad.contains(id) && !isActive())) {
            return false;
        }
        failures++;
        cause = Causes.rootType(failure);
        lastFailureNs = nowNs;
        lastFailingNs = nowNs;
        if (!failsBeyondPrefetch()) {
            failing.add(id);
        }
        // The nack of an ordered message costs its whole key an attempt. Once it has had one, it waits a pause
        // for a second failure, and the longest pause in an outage.
        boolean savesKey = order.appliesTo(delivery.getPubsubMessage()) && attemptOf(delivery) > 1;
        // With a tiny prefetch, a few bad messages would keep all good ones out.
        int messagesToBegin = prefetch.getAsLong() < OUTAGE ? OUTAGE : savesKey ? 1 : 2;
        if (!isActive() && failing.size() >= messagesToBegin) {
            sinceNs = nowNs;
            pauseNs = Math.max(1, lease.settings().retryDelay().toNanos());
        }
        if (savesKey && failing.size() >= OUTAGE && pauseNs < longestPauseNs()) {
            pauseNs = longestPauseNs();
            retryAfter(pauseNs);
        }
        if (isActive()) {
            hold(delivery);
        }
        return isActive();
    }

    /** Removes the latest held delivery of a message, to which the caller then has to reply. Returns null if there is none. */
    synchronized @Nullable BasicAcknowledgeablePubsubMessage take(String id) {
        for (int index = held.size() - 1; index >= 0; index--) {
            if (held.get(index).getPubsubMessage().getMessageId().equals(id)) {
                taken.add(held.get(index));
                return held.remove(index);
            }
        }
        return null;
    }

    synchronized int held() {
        return held.size();
    }

    private void hold(BasicAcknowledgeablePubsubMessage delivery) {
        held.add(taken.remove(delivery) ? 0 : held.size(), delivery);
        if (held.size() == 1) {
            retryAfter(pauseNs);
        }
        // A small prefetch gets a shorter pause, so that it passes bad messages equally fast.
        boolean fillsSmallPrefetch = isFull() && held.size() < Subscription.DEFAULT_PREFETCH;
        if (fillsSmallPrefetch && !hasOnlySavedAttempts()) {
            long shareNs = longestPauseNs() / Subscription.DEFAULT_PREFETCH * held.size();
            retryAfter(Math.min(shareNs, dueNs - runtime.nowNs()));
        }
    }

    /** Whether the remaining attempts of all held messages are meant for the next leader. */
    private boolean hasOnlySavedAttempts() {
        return attemptOf(leastTried()) >= OWN_ATTEMPTS && expectsOffer();
    }

    /** Whether the held messages keep all new ones out. */
    private boolean isFull() {
        return held.size() == prefetch.getAsLong();
    }

    /** Whether the messages behind the held ones fail too. Making room for more of them would only cost attempts. */
    private boolean failsBeyondPrefetch() {
        return failing.size() - OUTAGE >= Math.min(prefetch.getAsLong(), REMEMBERED_BAD);
    }

    private BasicAcknowledgeablePubsubMessage leastTried() {
        return Collections.min(held, Comparator.comparingInt(HandlerBackOff::attemptOf));
    }

    private void retryAfter(long delayNs) {
        alarm.cancel(false);
        dueNs = runtime.nowNs() + delayNs;
        alarm = runtime.runAfter(delayNs, this::retryIfDue);
    }

    private synchronized void retryIfDue() {
        if (held.isEmpty() || runtime.nowNs() - dueNs < 0) {
            return;
        }
        lastFailingNs = runtime.nowNs();
        pauseNs = failing.size() == 1 ? 0 : Math.min(2 * pauseNs, longestPauseNs());
        int fewestAttempts = attemptOf(leastTried());
        boolean hasDeadLetterPolicy = fewestAttempts != 0;
        boolean needsRoom = isFull() && !failsBeyondPrefetch();
        if (!isActive() || !hasDeadLetterPolicy || !expectsOffer()) {
            nackAll();
        } else if (fewestAttempts < OWN_ATTEMPTS || isLateRetryDue() || needsRoom) {
            BasicAcknowledgeablePubsubMessage next = nextToRetry();
            held.remove(next);
            Future<Void> unused = next.nack();
        }
        if (!held.isEmpty()) {
            retryAfter(pauseNs);
        }
    }

    /**
     * The message with the fewest attempts. Once all have had four, it is the one with the most, so that only one
     * message goes to the dead-letter topic to make room.
     */
    private BasicAcknowledgeablePubsubMessage nextToRetry() {
        BasicAcknowledgeablePubsubMessage leastTried = leastTried();
        return attemptOf(leastTried) > OWN_ATTEMPTS
                ? Collections.max(held, Comparator.comparingInt(HandlerBackOff::attemptOf))
                : leastTried;
    }

    /**
     * Too few messages never move the lease. To notice a recovery, one of them uses its fourth attempt after each ttl. If there are
     * enough, one uses it to confirm the outage.
     */
    private boolean isLateRetryDue() {
        long retried =
                held.stream().filter(each -> attemptOf(each) > OWN_ATTEMPTS).count();
        long ttls = (runtime.nowNs() - sinceNs) / ttlNs;
        return failing.size() < OUTAGE
                ? retried < Math.min(held.size(), ttls)
                : ttls > 0 && !isConfirmed() && canConfirm();
    }

    /** Whether a call has failed a ttl after the back-off began. A nack doesn't count, because the handler may have recovered. */
    private boolean isConfirmed() {
        return lastFailureNs - sinceNs >= ttlNs;
    }

    /**
     * False if no held message has an attempt to spare. The nack of an ordered message may have no effect, because an earlier nack has
     * already made the server deliver it again.
     */
    private boolean canConfirm() {
        return held.isEmpty()
                || (attemptOf(leastTried()) <= OWN_ATTEMPTS
                        && held.stream()
                                .allMatch(each ->
                                        each.getPubsubMessage().getOrderingKey().isEmpty()));
    }

    private long longestPauseNs() {
        return ttlNs / 2;
    }

    private boolean expectsOffer() {
        return (runtime.nowNs() - sinceNs) / LONGEST_WAIT_TTLS < ttlNs
                && lease.current().map(Terms::of).filter(Term::areOffersPaused).isEmpty();
    }

    /**
     * Describes an outage that has lasted for a ttl, or returns null. It stops counting if its messages don't come back, because
     * they may have been dead-lettered. Also makes up for an alarm that was lost for lack of threads.
     */
    synchronized @Nullable String poll() {
        retryIfDue();
        boolean lasts = failing.size() >= OUTAGE
                && (isConfirmed() || (!canConfirm() && lastFailingNs - sinceNs >= ttlNs))
                && runtime.nowNs() - lastFailingNs < 2 * ttlNs;
        return lasts
                ? "has handled no message for " + LeaseClock.seconds(ttlNs) + ": " + failures
                        + " deliveries have failed, the last with " + cause
                : null;
    }

    /** Nacks the held messages, and holds no more. */
    synchronized void close() {
        closed = true;
        nackAll();
    }

    private void reset() {
        failing.clear();
        taken.clear();
        failures = 0;
        pauseNs = 0;
        nackAll();
    }

    /** A nack only queues a request, so it doesn't block. */
    private void nackAll() {
        alarm.cancel(false);
        for (BasicAcknowledgeablePubsubMessage delivery : held) {
            Future<Void> unused = delivery.nack();
        }
        held.clear();
    }

    private static int attemptOf(BasicAcknowledgeablePubsubMessage delivery) {
        return Subscription.attemptOf(delivery.getPubsubMessage());
    }
}
