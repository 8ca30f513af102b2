package io.leasehold.spring.internal.stream;

import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.internal.Causes;
import io.leasehold.spring.internal.Waits;
import io.leasehold.spring.internal.stream.StreamReading.End;
import io.leasehold.spring.internal.stream.StreamReading.Ending;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.backoff.BackOffExecution;

/**
 * Keeps one stream connected for one term or partition. It reconnects with a back-off, and gives up after repeated failures.
 * Thread-safe.
 *
 * <p>A reading has failed if it throws, if an event fails, or if it ends before the source has sent anything. Earlier failures
 * are forgotten once an event commits, or once a source that answers has stayed connected for a ttl.
 */
final class StreamRunner {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderStream.class);

    private final StreamBean bean;
    private final StreamOwner owner;
    private final String description;

    /** Null during a back-off. */
    private @Nullable StreamReading reading;

    private boolean finishing;
    private boolean stopped;
    private long connectAtNs;
    private long activeNs;
    private int failures;
    private BackOffExecution backOff;
    private @Nullable String failure;

    StreamRunner(StreamBean bean, StreamOwner owner) {
        this.bean = bean;
        this.owner = owner;
        this.description = "Lease " + bean.lease.name() + ": stream " + bean.name
                + (owner.partition() == null ? "" : ", partition " + owner.partition());
        this.backOff = Waits.backOff(bean.lease.settings());
        this.connectAtNs = bean.nowNs();
        this.activeNs = connectAtNs;
        warnOfOrphans();
    }

    /** A renamed bean would begin again without a word. */
    private void warnOfOrphans() {
        List<String> positions = owner.state().entries().keySet().stream()
                .filter(key -> key.startsWith(StreamBean.KEY_PREFIX))
                .map(key -> key.substring(StreamBean.KEY_PREFIX.length()))
                .toList();
        List<String> orphans = positions.stream()
                .filter(name -> !bean.setup.names().contains(name))
                .toList();
        if (!positions.contains(bean.name) && !orphans.isEmpty()) {
            LOG.warn(
                    "{} begins without a position, and the state has the positions of {}, which no bean reads. If you"
                            + " have renamed the bean, give it its old name again",
                    description,
                    orphans);
        }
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
            bean.setup.workers().execute(() -> finish(current));
            finishing = true;
        }
    }

    private synchronized @Nullable StreamReading connectIfDue() {
        if (reading == null
                && !stopped
                && bean.nowNs() - connectAtNs >= 0
                && !owner.ending().getAsBoolean()) {
            failure = null;
            reading = new StreamReading(bean, owner, description);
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
            last = reading;
        }
        if (last != null) {
            last.end(End.STOPPED, null);
            awaitEnd(last);
        }
    }

    private void awaitEnd(StreamReading ended) {
        if (!ended.finish()) {
            LOG.warn(
                    "{}: read() or the closing of its connection hasn't returned. It can't handle events any more, but it"
                            + " keeps its thread. Pass the socket or the call to closeOnStop",
                    description);
        }
    }

    private void finish(StreamReading ended) {
        awaitEnd(ended);
        String reason = scheduleReconnect(ended, Objects.requireNonNull(ended.ending()));
        if (reason != null) {
            owner.giveUp().accept(reason);
        }
    }

    /** Returns the reason to give up instead, if there is one. */
    private synchronized @Nullable String scheduleReconnect(StreamReading ended, Ending ending) {
        reading = null;
        finishing = false;
        activeNs = ended.hasAnswered() ? ended.activeNs() : activeNs;
        if (stopped || owner.ending().getAsBoolean()) {
            return null;
        }
        bean.reconnects.increment();
        boolean failed = ending.cause() != null || !ended.hasAnswered();
        if (!failed || hasRecovered(ended, ending)) {
            failures = 0;
            backOff = Waits.backOff(bean.lease.settings());
        }
        connectAtNs = bean.nowNs() + TimeUnit.MILLISECONDS.toNanos(backOff.nextBackOff());
        if (failed) {
            return countFailure(ending);
        }
        if (ending.end() == End.SILENT) {
            LOG.warn("{}: {}; reconnecting", description, describe(ending));
        }
        return null;
    }

    /** A keep-alive isn't enough for an event that fails, or that event would be retried here for ever. */
    private boolean hasRecovered(StreamReading ended, Ending ending) {
        return ended.hasMoved()
                || (ended.hasAnswered()
                        && ending.end() != End.EVENT_FAILED
                        && bean.nowNs() - ended.begunNs()
                                >= bean.lease.settings().ttl().toNanos());
    }

    private @Nullable String countFailure(Ending ending) {
        bean.failures.increment();
        failures++;
        stopped = failures >= bean.lease.attempts();
        failure =
                description + " failed, attempt " + failures + " of " + bean.lease.attempts() + ": " + describe(ending);
        LOG.warn("{}; {}", failure, stopped ? "another instance can take over" : "reconnecting", ending.cause());
        return stopped ? failure : null;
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

    /** Not null during the back-off after a failure, and while an event hangs. */
    synchronized @Nullable String failure() {
        return reading != null && reading.isInEvent() && isOverdue(reading)
                ? description + ": an event hasn't finished within " + bean.lease.silenceTimeout()
                        + ". A thread dump shows where it waits"
                : failure;
    }
}
