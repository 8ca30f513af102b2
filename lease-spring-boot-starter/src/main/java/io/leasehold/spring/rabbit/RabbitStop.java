package io.leasehold.spring.rabbit;

import com.rabbitmq.client.Channel;
import io.leasehold.LeaderLease;
import io.leasehold.Lease;
import io.leasehold.spring.internal.listener.EndpointStop;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.runtime.Waits;
import io.leasehold.spring.rabbit.RabbitConnections.DirectConsumer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.springframework.amqp.rabbit.connection.RabbitUtils;
import org.springframework.amqp.rabbit.listener.AbstractMessageListenerContainer;
import org.springframework.amqp.rabbit.listener.SimpleMessageListenerContainer;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.Lifecycle;

/**
 * Stops a container so that its running messages finish, and its prefetched ones return to the queue once. It replaces the
 * container's {@code forceStop} and {@code shutdownTimeout}, which have no public getters. Thread-safe.
 */
final class RabbitStop implements EndpointStop {
    /** Spring AMQP's default shutdown timeout. */
    private static final Duration MIN_TIMEOUT = Duration.ofSeconds(5);

    /** The time that a container gets to cancel its consumers. It doesn't report when it has. */
    private static final Duration CANCEL_TIME = Duration.ofSeconds(1);

    private final AbstractMessageListenerContainer container;
    private final RabbitConnections connections;
    private final Duration phaseTimeout;
    private final LeaseRuntime runtime;
    private @Nullable Long firstReturnNs;
    private boolean stopping;

    RabbitStop(
            AbstractMessageListenerContainer container,
            RabbitConnections connections,
            Duration phaseTimeout,
            LeaseRuntime runtime) {
        this.container = container;
        this.connections = connections;
        this.phaseTimeout = phaseTimeout;
        this.runtime = runtime;
    }

    /** A context that stops or pauses reaches the container before the starter. */
    @Override
    public void applyDefaults() {
        container.setForceStop(false);
        setTimeout(phaseTimeout);
    }

    /** Returns when the consumers have ended, or their channels were lost or closed at the timeout. */
    void stop(LeaderLease lease, boolean handlesMessages) {
        if (container instanceof SimpleMessageListenerContainer simple) {
            // This returns the messages in their order, before the stop ends. With siblings, they would go to those.
            container.setForceStop(simple.getActiveConsumerCount() == 1);
        }
        Runnable stop = () -> stopWithin(container, timeToFinish(lease), handlesMessages);
        List<DirectConsumer> consumers = connections.consumersOf(container);
        if (consumers.isEmpty()) {
            stop.run();
            return;
        }
        // A direct container tries to connect once for each lost consumer, only to cancel it. That can take minutes.
        CompletableFuture<Void> stopped = CompletableFuture.runAsync(stop, runtime.workers());
        Waits.pollWhile(
                () -> !stopped.isDone()
                        && (container.isActive() || consumers.stream().anyMatch(DirectConsumer::isOpen)),
                Waits.NO_TIMEOUT);
        Waits.pollWhile(() -> !stopped.isDone(), MIN_TIMEOUT);
        if (stopped.isCompletedExceptionally()) {
            stopped.join();
        }
    }

    /** An endpoint's container handles its prefetched messages during a stop. They get only Spring AMQP's default time. */
    @Override
    public void stop(Lifecycle endpoint, LeaderLease lease, boolean handlesMessages, ApplicationContext context) {
        // A closing context waits for the endpoint's lock, whatever its own timeout is.
        boolean closing = context instanceof ConfigurableApplicationContext configurable && configurable.isClosed();
        Future<?> alarm = runtime.runAfter(MIN_TIMEOUT.toNanos(), this::requeuePrefetched);
        try {
            applyDefaults();
            stopWithin(endpoint, closing ? phaseTimeout : timeToFinish(lease), handlesMessages);
        } finally {
            alarm.cancel(false);
        }
    }

    /** A second stop returns at once, and makes the container reject further messages. Without acks, they would be lost. */
    private synchronized void requeuePrefetched() {
        if (stopping && !container.isActive() && !container.getAcknowledgeMode().isAutoAck()) {
            container.stop();
        }
    }

    private void stopWithin(Lifecycle target, Duration timeout, boolean handlesMessages) {
        // An idle direct container needs a thread of the client to stop, and other listeners may occupy them all.
        setTimeout(handlesMessages || container instanceof SimpleMessageListenerContainer ? timeout : MIN_TIMEOUT);
        List<DirectConsumer> consumers = connections.consumersOf(container);
        consumers.forEach(DirectConsumer::endWhenLost);
        setStopping(true);
        try {
            target.stop();
        } finally {
            applyDefaults();
            setStopping(false);
        }
        // The cancellation of a lost consumer opens a new channel if the broker is back.
        consumers.stream().filter(each -> each.consumer().getChannel().isOpen()).forEach(DirectConsumer::endIfClosed);
    }

    private synchronized void setStopping(boolean stopping) {
        this.stopping = stopping;
    }

    /** Closes a listener's channel, so that its messages return to the queue. */
    void close(Channel channel) {
        RabbitUtils.setPhysicalCloseRequired(channel, true);
        RabbitUtils.closeChannel(channel);
        connections.consumersOf(container).stream()
                .filter(each -> channel.equals(each.consumer().getChannel()))
                .forEach(DirectConsumer::end);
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

    /** Returns false if the previous stop still waits for its client. */
    synchronized boolean beforeStart() {
        firstReturnNs = null;
        return !stopping;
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
