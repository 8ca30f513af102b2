package io.leasehold.spring.internal.stream;

import io.leasehold.NotHolderException;
import io.leasehold.internal.Causes;
import io.leasehold.internal.LeaseClock;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.stream.StreamReading.End;
import io.leasehold.spring.internal.stream.StreamReading.Ending;
import io.leasehold.spring.internal.work.FailureStreak;
import io.leasehold.spring.internal.work.FailureStreak.Kind;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.StringUtils;

/**
 * Keeps one stream connected for one term or partition. It reconnects with the pauses of its {@link FailureStreak}. Thread-safe.
 *
 * <p>A reading has failed if it throws, if an event fails, or if it ends before the source has sent anything. Earlier failures
 * are forgotten once an event moves the position or is handled without one, or once a source that answers has stayed connected for a ttl.
 */
final class StreamRunner {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderStream.class);

    private final StreamBean bean;
    private final StreamOwner owner;
    private final String subject;
    private final String description;
    private final StreamFailures failures;
    private final FailureStreak streak;

    /** Null during a back-off. */
    private @Nullable StreamReading reading;

    private boolean finishing;
    private boolean stopped;
    private long activeNs;
    private Future<?> alarm = CompletableFuture.completedFuture(null);

    StreamRunner(StreamBean bean, StreamOwner owner) {
        this.bean = bean;
        this.owner = owner;
        this.subject = "Stream " + bean.name + (owner.partition() == null ? "" : ", partition " + owner.partition());
        this.description = withLease(subject);
        this.failures = bean.failuresOf(owner.partition());
        this.streak = failures.streak;
        this.activeNs = bean.nowNs();
        failures.resumeAt(owner.state().get(bean.key));
    }

    private String withLease(String text) {
        return "Lease " + bean.lease.name() + ": " + StringUtils.uncapitalize(text);
    }

    /** Connects when the back-off is over, ends a reading that is silent, and finishes one that has ended. Doesn't block. */
    void poll() {
        StreamReading current = connectIfDue();
        if (current != null && !current.isInEvent() && isOverdue(current)) {
            current.end(End.SILENT, null);
        }
        finishIfEnded();
    }

    private synchronized void finishIfEnded() {
        StreamReading current = reading;
        if (current != null && current.ending() != null && !finishing) {
            finishing = bean.setup.runtime().tryRun(() -> finish(current));
        }
    }

    private synchronized @Nullable StreamReading connectIfDue() {
        if (reading != null || stopped || owner.ending().getAsBoolean()) {
            return reading;
        }
        LeaseRuntime runtime = bean.setup.runtime();
        alarm.cancel(false);
        long leftNs = streak.pauseLeftNs();
        if (leftNs > 0) {
            alarm = runtime.runAfter(leftNs, this::poll);
        } else {
            streak.runsAgain();
            // On a worker, because the reading reports its end under its own lock.
            reading = new StreamReading(bean, owner, description, () -> runtime.tryRun(this::finishIfEnded));
            reading.start();
        }
        return reading;
    }

    private boolean isOverdue(StreamReading current) {
        Duration timeout = bean.lease.silenceTimeout();
        return !timeout.isZero() && bean.nowNs() - current.activeNs() >= timeout.toNanos();
    }

    /** Returns when no event is running, and none can begin. */
    void stop() {
        StreamReading last;
        synchronized (this) {
            stopped = true;
            alarm.cancel(false);
            last = reading;
        }
        if (last != null) {
            last.end(End.STOPPED, null);
            awaitEnd(last);
            resetIfRecovered(last);
        }
    }

    private void awaitEnd(StreamReading ended) {
        if (!ended.finish()) {
            LOG.warn(
                    "{}: read() or the closing of its connection hasn't returned, and still occupies a thread. No more"
                            + " events are handled on that thread. Register the connection with closeOnStop",
                    description);
        }
    }

    private void finish(StreamReading ended) {
        awaitEnd(ended);
        String reason = beginPause(ended, Objects.requireNonNull(ended.ending()));
        if (reason != null) {
            owner.giveUp().accept(reason);
        }
        poll();
    }

    private Optional<String> rememberPosition() {
        try {
            Optional<String> position = owner.state().get(bean.key);
            failures.pausesAt(position);
            return position;
        } catch (NotHolderException termEnded) {
            LOG.debug("{}: the position can't be read after the term", description, termEnded);
            return Optional.empty();
        }
    }

    /** Returns the failure if it ends a round of attempts. */
    private synchronized @Nullable String beginPause(StreamReading ended, Ending ending) {
        activeNs = ended.hasAnswered() ? ended.activeNs() : activeNs;
        if (stopped || owner.ending().getAsBoolean()) {
            // The reading stays, for stop().
            return null;
        }
        reading = null;
        finishing = false;
        resetIfRecovered(ended);
        Optional<String> committed = rememberPosition();
        bean.reconnects.increment();
        Throwable cause = ending.cause();
        if (cause == null && ended.hasAnswered()) {
            streak.closed(ended.begunNs());
            if (ending.end() == End.SILENT) {
                LOG.warn("{}: {}; reconnecting", description, describe(ending));
            }
            return null;
        }
        bean.failures.increment();
        boolean ofEvent = cause != null
                && ending.end() == End.EVENT_FAILED
                && ended.hasBegunWork()
                && !EventBatch.isOfLease(cause);
        String failure = withLease(streak.failed(subject, ofEvent ? Kind.EVENT : Kind.CONNECTION, describe(ending)));
        // Only the log names positions. The failure also appears in health details.
        LOG.warn(
                "{}; reconnecting in {}{}{}",
                failure,
                LeaseClock.seconds(streak.pauseLeftNs()),
                committed
                        .map(at -> ". The committed position is " + Positions.quote(at))
                        .orElse(""),
                ended.eventPosition()
                        .filter(at -> ofEvent)
                        .map(at -> ". The failed event or batch has the position " + Positions.quote(at))
                        .orElse(""),
                cause);
        return streak.hasFinishedARound() ? failure : null;
    }

    /** A keep-alive isn't enough for an event that fails, or that event would never use up its attempts. */
    private void resetIfRecovered(StreamReading ended) {
        boolean lasted =
                bean.nowNs() - ended.begunNs() >= bean.lease.settings().ttl().toNanos();
        boolean eventFailed = Objects.requireNonNull(ended.ending()).end() == End.EVENT_FAILED;
        if (ended.hasMoved() || (lasted && ended.hasAnswered() && !eventFailed)) {
            streak.reset();
        }
    }

    /** Omits the exception's message, which may quote an event. */
    private String describe(Ending ending) {
        Throwable cause = ending.cause();
        if (cause != null) {
            return (ending.end() == End.EVENT_FAILED ? "an event failed with " : "read() threw ")
                    + Causes.rootType(cause);
        }
        return ending.end() == End.SILENT
                ? "no event or keep-alive within lease.silence-timeout, " + bean.lease.silenceTimeout()
                : "read() returned without an event or a keep-alive";
    }

    synchronized boolean isReading() {
        return reading != null && reading.ending() == null;
    }

    /** The time since the last event or keep-alive, across reconnects. */
    synchronized Duration silence() {
        long lastNs = reading != null && reading.hasAnswered() ? reading.activeNs() : activeNs;
        return Duration.ofNanos(Math.max(0, bean.nowNs() - lastNs));
    }

    /** Whether an event has been running for the silence timeout. */
    synchronized boolean hangs() {
        return reading != null && reading.isInEvent() && isOverdue(reading);
    }

    /** Not null during the back-off after a failure, and while an event hangs. */
    synchronized @Nullable String failure() {
        return hangs()
                ? description + ": an event hasn't finished within " + bean.lease.silenceTimeout()
                        + ". A thread dump shows where it waits"
                : Optional.ofNullable(streak.failure()).map(this::withLease).orElse(null);
    }
}
