package io.leasehold.spring.internal.stream;

import io.leasehold.internal.InFlight;
import io.leasehold.spring.LeaderStream;
import io.leasehold.spring.internal.transaction.ThreadTransaction;
import io.leasehold.spring.internal.work.LeaderContext;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One call of {@link LeaderStream#read}, on a thread of its own. Once it has ended, it commits nothing more. Thread-safe. */
final class StreamReading implements LeaderStream.Reading {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderStream.class);
    private static final Duration BEFORE_INTERRUPT = Duration.ofMillis(100);
    private static final Duration AFTER_INTERRUPT = Duration.ofMillis(400);

    /** Why a reading has ended. */
    enum End {
        RETURNED,
        READ_FAILED,
        EVENT_FAILED,
        SILENT,
        STOPPED
    }

    record Ending(End end, @Nullable Throwable cause) {}

    private final StreamBean bean;
    private final StreamOwner owner;
    private final String description;
    private final String key;
    private final Runnable onEnd;

    private final Thread thread;
    private final ReentrantLock eventLock = new ReentrantLock();
    private final InFlight events = new InFlight();

    /** Counts the call of {@code read}, and the closing of its connections. */
    private final InFlight open = new InFlight();

    private final Connections connections;
    private final long begunNs;
    private volatile long activeNs;
    private volatile boolean answered;
    private volatile boolean moved;
    private volatile boolean workBegun;
    private volatile @Nullable String eventPosition;
    private volatile @Nullable Ending ending;

    /** @param onEnd called once, and must not block */
    StreamReading(StreamBean bean, StreamOwner owner, String description, Runnable onEnd) {
        this.bean = bean;
        this.owner = owner;
        this.description = description;
        this.key = bean.key;
        this.onEnd = onEnd;
        this.connections = new Connections(description, bean.setup.runtime(), open);

        this.begunNs = bean.nowNs();
        this.activeNs = begunNs;
        this.thread = bean.setup.readers().newThread(this::read);
        thread.setName("lease-stream-" + bean.name + (owner.partition() == null ? "" : "-" + owner.partition()));
    }

    void start() {
        open.begin();
        try {
            thread.start();
        } catch (RuntimeException | Error noThread) {
            open.end();
            end(End.READ_FAILED, noThread);
        }
    }

    private void read() {
        try {
            bean.stream.read(this);
            end(End.RETURNED, null);
        } catch (Throwable failure) {
            end(End.READ_FAILED, failure);
        } finally {
            open.end();
        }
    }

    @Override
    public Optional<String> position() {
        return owner.state().get(key);
    }

    @Override
    public int partition() {
        return Objects.requireNonNullElse(owner.partition(), 0);
    }

    @Override
    public long epoch() {
        return owner.state().epoch();
    }

    @Override
    public <C extends AutoCloseable> C closeOnStop(C connection) {
        if (!connections.add(connection)) {
            throw ended();
        }
        return connection;
    }

    @Override
    public void handle(String position, Runnable work) {
        runEvent(() -> observe(() -> commit(Objects.requireNonNull(position, "The event has no position"), work)));
    }

    @Override
    public void handle(Runnable work) {
        runEvent(() -> observe(() -> commit(null, () -> {
            work.run();
            // No commit of a position fails this event if it has lost a call to the end of its term.
            LeaderContext.current().requireComplete();
        })));
    }

    @Override
    public <E> void handle(
            List<E> events, Function<E, String> position, Consumer<E> work, BiConsumer<E, Exception> setAside) {
        EventBatch<E> batch = new EventBatch<>(this, description, position, work, setAside);
        runEvent(() -> {
            if (!events.isEmpty()) {
                observe(() -> batch.handle(List.copyOf(events)));
            }
        });
    }

    private void observe(Runnable event) {
        bean.setup.observer().observe(bean.lease.name(), bean.name, event);
    }

    /** Runs one transaction of the current event or batch. Without a position, the stored one stays unchanged. */
    void commit(@Nullable String position, Runnable work) {
        requireOpen();
        eventPosition = position;
        boolean moves = position == null || !position().equals(Optional.of(position));
        Runnable marked = () -> {
            workBegun = true;
            work.run();
        };
        owner.admit().accept(() -> bean.transactions.execute(marked, owner.state(), key, position));
        // A write that follows the transaction throws no exception.
        if (position != null && !position().equals(Optional.of(position))) {
            throw new IllegalStateException("The position of the event wasn't committed");
        }
        bean.handled.increment();
        workBegun = false;
        if (moves) {
            moved = true;
        }
        markActive();
    }

    @Override
    public void keepAlive(String position) {
        runEvent(() -> {
            Objects.requireNonNull(position, "The keep-alive has no position");
            if (!position().equals(Optional.of(position))) {
                owner.state().commit(key, position);
            }
        });
    }

    @Override
    public void keepAlive() {
        requireOpen();
        markActive();
    }

    @Override
    public void forgetPosition() {
        forget(Map.of(), Set.of(key));
    }

    @Override
    public void forgetPosition(String replacement) {
        forget(Map.of(key, replacement), Set.of());
    }

    /** Without a change, it is no sign of life. A source that rejects every start would be retried for ever. */
    private void forget(Map<String, String> entries, Set<String> removals) {
        requireOpen();
        if (!position().equals(Optional.ofNullable(entries.get(key)))) {
            runEvent(() -> {
                owner.state().commit(entries, removals);
                bean.forgottenPositions.increment();
                LOG.warn("{}: the application has given up the position. Events can be lost or repeated", description);
            });
        }
    }

    /** Ends the reading on a failure before it unlocks, so that no later event can move the position past the failed one. */
    private void runEvent(Runnable event) {
        if (!events.tryBegin()) {
            throw ended();
        }
        // A thread in a transaction doesn't wait, because the running event may need its locks.
        boolean refused = eventLock.isHeldByCurrentThread() || ThreadTransaction.isActive();
        if (!refused) {
            eventLock.lock();
        }
        try {
            requireOpen();
            markActive();
            if (refused) {
                throw new IllegalStateException("The position can't be changed within a transaction or another event."
                        + " Remove @Transactional from read() and its class: handle() begins the transaction");
            }
            event.run();
            markActive();
        } catch (Throwable failure) {
            end(End.EVENT_FAILED, failure);
            throw failure;
        } finally {
            if (!refused) {
                eventLock.unlock();
            }
            events.end();
        }
    }

    boolean isEnding() {
        return ending != null || owner.ending().getAsBoolean();
    }

    private void requireOpen() {
        if (isEnding()) {
            end(End.STOPPED, null);
            throw ended();
        }
    }

    private CancellationException ended() {
        return new CancellationException(description + ": this reading has ended");
    }

    private void markActive() {
        activeNs = bean.nowNs();
        answered = true;
    }

    /** Refuses further events, and begins to close the connections. Only the first call counts. */
    synchronized void end(End end, @Nullable Throwable cause) {
        if (ending == null) {
            ending = new Ending(end, cause);
            connections.closeAll();
            onEnd.run();
        }
    }

    /**
     * Waits for the running event, and briefly for the thread. To be called after {@link #end}. The interrupt comes only after
     * the event, because an interrupted commit has an unknown outcome.
     *
     * @return false if the thread or a connection is left behind
     */
    boolean finish() {
        events.close();
        if (open.awaitNone(BEFORE_INTERRUPT)) {
            return true;
        }
        thread.interrupt();
        return open.awaitNone(AFTER_INTERRUPT);
    }

    @Nullable
    Ending ending() {
        return ending;
    }

    boolean isInEvent() {
        return eventLock.isLocked();
    }

    /** Whether the source has sent an event or a keep-alive. */
    boolean hasAnswered() {
        return answered;
    }

    /** Whether the work of an event has begun, and hasn't committed. False if its transaction couldn't begin. */
    boolean hasBegunWork() {
        return workBegun;
    }

    /** The position that the latest event or batch has committed, or would have. Empty if it has none. */
    Optional<String> eventPosition() {
        return Optional.ofNullable(eventPosition);
    }

    /**
     * Whether an event has moved the position, or was handled without one. A source may repeat a greeting with the same position
     * on each connection, which is no progress.
     */
    boolean hasMoved() {
        return moved;
    }

    long begunNs() {
        return begunNs;
    }

    /** When the reading began, or the last event or keep-alive began or ended. */
    long activeNs() {
        return activeNs;
    }
}
