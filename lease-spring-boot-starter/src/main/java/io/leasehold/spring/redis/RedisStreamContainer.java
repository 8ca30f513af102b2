package io.leasehold.spring.redis;

import io.leasehold.NotHolderException;
import io.leasehold.internal.LeaseClock;
import io.leasehold.spring.ListenerContainer;
import io.leasehold.spring.internal.container.ContainerAdapter;
import io.leasehold.spring.internal.listener.AcceptedLoss;
import io.leasehold.spring.internal.listener.AdoptableContainer;
import io.leasehold.spring.internal.listener.ListenerOwner;
import io.leasehold.spring.internal.runtime.LeaseRuntime;
import io.leasehold.spring.internal.setup.PrivateFields;
import io.leasehold.spring.internal.setup.SetupCheck;
import io.leasehold.spring.internal.setup.SetupProblems;
import io.leasehold.spring.internal.work.LeaderContext;
import io.leasehold.spring.internal.work.MessageCounts;
import io.leasehold.store.LeaseConfigurationException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.dao.QueryTimeoutException;
import org.springframework.data.redis.connection.RedisConnection;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.stream.StreamListener;
import org.springframework.data.redis.stream.StreamMessageListenerContainer;
import org.springframework.data.redis.stream.StreamMessageListenerContainer.ConsumerStreamReadRequest;

/** A container of Redis streams with the guard in front of its subscriptions. */
final class RedisStreamContainer extends ListenerContainer implements SetupCheck, ListenerOwner {
    private static final Logger LOG = LoggerFactory.getLogger(RedisStreamContainer.class);

    private final GuardedStreamMessageListenerContainer<?, ?> container;
    private final LeaseRuntime runtime;
    private final AcceptedLoss loss;
    private final Collection<RedisConnectionFactory> factories;
    private final AtomicBoolean warned = new AtomicBoolean();

    private RedisStreamContainer(
            String name,
            GuardedStreamMessageListenerContainer<?, ?> container,
            LeaseRuntime runtime,
            AcceptedLoss loss,
            Collection<RedisConnectionFactory> factories) {
        super(name, container);
        this.container = container;
        this.runtime = runtime;
        this.loss = loss;
        this.factories = factories;
    }

    static ListenerContainer of(
            String name,
            StreamMessageListenerContainer<?, ?> container,
            LeaseRuntime runtime,
            AcceptedLoss loss,
            Collection<RedisConnectionFactory> factories) {
        return container instanceof GuardedStreamMessageListenerContainer<?, ?> guarded
                ? new RedisStreamContainer(name, guarded, runtime, loss, factories)
                : new Unguarded(name, container);
    }

    @Override
    public void check(SetupProblems problems) {
        container.requests().forEach(request -> {
            if (request instanceof ConsumerStreamReadRequest<?> ofGroup) {
                problems.collect(() -> PrivateFields.check(container.delegate()));
                if (ofGroup.isAutoAcknowledge()) {
                    loss.refuse(
                            List.of(name()),
                            "The Redis Streams container '" + name()
                                    + "' follows a lease, and acknowledges entries when"
                                    + " it reads them. A crash, or a hand-over while Redis is unreachable, loses them.",
                            "Acknowledge each entry after the listener has handled it, and subscribe with receive() or"
                                    + " autoAcknowledge(false). Failed entries then stay pending until you claim them.",
                            problems);
                }
            }
        });
    }

    @Override
    public Stream<?> listeners() {
        return container.listeners();
    }

    @Override
    protected @Nullable String failure() {
        return container.failure();
    }

    @Override
    protected boolean isDisconnected() {
        return container.isDisconnected(runtime.nowNs(), lease().settings().ttl());
    }

    /** The open read is repeated if the connection returns, and without a group its refused entries are lost. */
    @Override
    public boolean guardsAllWork() {
        return false;
    }

    LeaseRuntime runtime() {
        return runtime;
    }

    String leaseName() {
        return lease().settings().name();
    }

    boolean isAtWork() {
        return isRunning() && lease().isHeld();
    }

    /** Handles an entry that can't be returned, or throws its refusal. */
    void handle(Runnable listener) {
        try {
            enter();
        } catch (NotHolderException refused) {
            container.cancelLateSubscriptions();
            throw refused;
        }
        try {
            ContainerAdapter.countsOf(this).count(listener);
        } finally {
            leave();
        }
    }

    /** Returns false if the entry is refused: it came too late, or has failed while its term was ending. */
    boolean handleOrRefuse(Runnable listener) {
        if (isRefused(this::enter)) {
            return false;
        }
        MessageCounts counts = ContainerAdapter.countsOf(this);
        try {
            listener.run();
            LeaderContext.current().requireComplete();
            counts.countHandled();
            return true;
        } catch (Throwable failure) {
            if (isRefused(() -> refuseIfTermEnded(failure))) {
                return false;
            }
            counts.countFailed();
            throw failure;
        } finally {
            leave();
        }
    }

    private boolean isRefused(Runnable check) {
        try {
            check.run();
            return false;
        } catch (NotHolderException refused) {
            container.cancelLateSubscriptions();
            return true;
        }
    }

    void warnOfTimeouts() {
        if (!warned.getAndSet(true)) {
            LOG.warn(
                    "Listener {}: the reads of a Redis stream keep timing out. Check that spring.data.redis.timeout is"
                            + " above the container's pollTimeout (2 s by default). It also has to be below {}, or"
                            + " a lost connection doesn't move the lease",
                    name(),
                    LeaseClock.seconds(lease().settings().ttl().toNanos() / 2));
        }
    }

    /** Pings through the factory beans, because the container doesn't expose its own. Blocks up to their timeouts. */
    boolean serversAnswer() {
        return !factories.isEmpty() && failureOf(RedisConnection::ping) == null;
    }

    /** Like a blocking read, a pipeline doesn't use Lettuce's shared connection, which may be the only dead one. */
    private static void pingInPipeline(RedisConnection connection) {
        connection.openPipeline();
        connection.ping();
        connection.closePipeline();
    }

    private @Nullable RuntimeException failureOf(Consumer<RedisConnection> ping) {
        for (RedisConnectionFactory factory : factories) {
            try (RedisConnection connection = factory.getConnection()) {
                ping.accept(connection);
            } catch (RuntimeException e) {
                return e;
            }
        }
        return null;
    }

    /**
     * After a timeout, the start fails unless a ping is answered in time. Otherwise a read from a silent server would
     * look like that of an idle stream, and count as a recovery once it has lasted for a ttl.
     */
    @Override
    protected void start() {
        // Of several factories, the stream's own one isn't known.
        boolean pings = container.hasTimedOut() && factories.size() == 1;
        RuntimeException failure = pings ? failureOf(RedisStreamContainer::pingInPipeline) : null;
        if (failure != null && StreamSubscriber.isTimeout(failure)) {
            throw new QueryTimeoutException("Redis doesn't answer a ping", failure);
        }
        super.start();
    }

    @Override
    protected void holdBack() {
        container.follow(this);
        container.cancelLateSubscriptions();
    }

    @Override
    public boolean redeliversToOthers() {
        return false;
    }

    @Override
    public void guardListeners() {
        container.passThrough(this);
    }

    /** Waits for all subscriptions, because the next start wouldn't resume one that is still reading. */
    @Override
    protected void stop(Runnable whenStopped) {
        container.stop();
        waitWhile(() -> {
            container.cancelLateSubscriptions();
            return !container.isRunning() && inFlight() > 0;
        });
        whenStopped.run();
    }

    /** Also counts the active subscriptions of a stopped container, because they may hold undelivered entries. */
    @Override
    protected int inFlight() {
        int handled = super.inFlight();
        return container.isRunning() ? handled : Math.max(handled, container.activeSubscriptions());
    }

    private static final class Unguarded extends ListenerContainer implements SetupCheck, AdoptableContainer {
        private static final String LISTENER = "task.listener";

        private final StreamMessageListenerContainer<?, ?> container;

        Unguarded(String name, StreamMessageListenerContainer<?, ?> container) {
            super(name, container);
            this.container = container;
        }

        private Stream<Object> subscriptions() {
            return PrivateFields.read(container, "subscriptions") instanceof Collection<?> all
                    ? Stream.of(all.toArray())
                    : Stream.empty();
        }

        @Override
        public Stream<?> listeners() {
            return subscriptions().flatMap(each -> Stream.ofNullable(PrivateFields.read(each, LISTENER)));
        }

        @Override
        public void guardListeners() {
            PrivateFields.check(container);
            subscriptions().forEach(each -> {
                if (PrivateFields.read(each, LISTENER) instanceof StreamListener<?, ?> listener
                        && !isGuarded(listener)) {
                    new DirectFieldAccessor(each).setPropertyValue(LISTENER, guarded(listener));
                }
            });
        }

        @Override
        public void check(SetupProblems problems) {
            problems.add(new LeaseConfigurationException(
                    "The Redis Streams container '" + name() + "' follows a lease, but has no guard. It could handle"
                            + " entries beside the next leader.",
                    "Declare GuardedStreamMessageListenerContainer.of(container) as the bean, and subscribe through"
                            + " that."));
        }
    }
}
