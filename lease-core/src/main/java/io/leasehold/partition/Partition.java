package io.leasehold.partition;

import io.leasehold.NotHolderException;
import io.leasehold.internal.InFlight;
import io.leasehold.state.LeaderState;
import io.leasehold.state.Transactions;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * One part of the work, as long as this instance works on it. If it comes back later, that is another object with a higher epoch.
 * Safe for use by several threads.
 *
 * <p>Not guaranteed: that a side effect begun while {@link #isHeld()} was true ends before another instance begins its work.
 * Where the other side can check a number, give it the {@link #epoch()}.
 */
public final class Partition {
    /** The receiver of a partition that stays. */
    static final int NONE = -1;

    private enum Work {
        NOT_BEGUN,
        GOING_ON,
        STOPPED
    }

    private final String name;
    private final int number;
    private final long epoch;
    private final Seat.Term term;
    private final PartitionState state;
    private final InFlight uses = new InFlight();
    private final AtomicBoolean called = new AtomicBoolean();
    private volatile Work work = Work.NOT_BEGUN;
    private volatile boolean ending;
    private volatile boolean failed;
    private volatile boolean given;

    /** The seat that gets the partition next; it stays the one, because it may have been told so. */
    private volatile int receiver = NONE;

    Partition(String name, int number, long epoch, Seat.Term term, Transactions transactions) {
        this.name = name;
        this.number = number;
        this.epoch = epoch;
        this.term = term;
        this.state = new PartitionState(this, term.state(), transactions);
    }

    /**
     * Which partition this is.
     *
     * @return its number, from 0
     */
    public int number() {
        return number;
    }

    /**
     * The fencing token.
     *
     * @return higher than that of everybody who worked on this partition before
     */
    public long epoch() {
        return epoch;
    }

    /**
     * Whether this instance may work on the partition. Costs no I/O.
     *
     * @return still true while the work is stopping; false for good once it was false
     */
    public boolean isHeld() {
        return !given && term.isHeld();
    }

    /**
     * Whether the work has to stop, because another instance is about to get the partition.
     *
     * @return true for good once it was true
     */
    public boolean isEnding() {
        return ending || !isHeld() || term.isSurrendering();
    }

    /**
     * The checkpoints of this partition. They go with it to the next instance.
     *
     * @return its state, apart from that of all other partitions
     */
    public LeaderState state() {
        return state;
    }

    @Override
    public String toString() {
        return name + ", partition " + number + ", epoch " + epoch;
    }

    void requireHeld() {
        if (!isHeld()) {
            throw new NotHolderException(this + " is not held by this instance any more");
        }
    }

    Seat.Term term() {
        return term;
    }

    /** Whether the work has begun and need not stop. */
    boolean isWorkedOn() {
        return work == Work.GOING_ON && !failed && !isEnding();
    }

    /** Whether it never began, and never will. */
    boolean isOver() {
        return work != Work.GOING_ON && (!term.isHeld() || term.isSurrendering());
    }

    boolean hasBegun() {
        return work != Work.NOT_BEGUN;
    }

    int receiver() {
        return receiver;
    }

    /** Lets the partition go to another seat as soon as its work has stopped. */
    void leaveTo(int seat) {
        receiver = seat;
        ending = true;
    }

    /** Claims the right to call the handler on another thread; false while somebody has it. */
    boolean beginCall() {
        return called.compareAndSet(false, true);
    }

    void endCall() {
        called.set(false);
    }

    /** Whether the work must not go on, though it has begun: its start failed, or its term is over. */
    boolean hasToStop() {
        return work == Work.GOING_ON && (failed || !term.isHeld() || term.isSurrendering());
    }

    /** If that fails, the work has to be ended. */
    synchronized void begin(Partitions.Handler handler) {
        if (work != Work.NOT_BEGUN || isEnding()) {
            return;
        }
        work = Work.GOING_ON;
        try {
            state.fenceAll(() -> handler.begin(this));
        } catch (Throwable e) {
            // Handlers in other languages throw whatever they like.
            failed = true;
            throw e;
        }
    }

    /** Returns when the work has stopped. If the handler fails, the work may go on, and this has to be called again. */
    void end(Partitions.Handler handler) {
        ending = true;
        synchronized (this) {
            if (work == Work.GOING_ON) {
                handler.end(this);
            }
            uses.close();
            work = Work.STOPPED;
        }
    }

    /** Ends the right to commit. */
    void seal() {
        state.seal();
        given = true;
    }

    /** Lets the work wait for an action, unless it is to stop. */
    void use(Consumer<Partition> action) {
        if (isEnding() || !uses.tryBegin()) {
            return;
        }
        try {
            if (!isEnding()) {
                state.fenceAll(() -> action.accept(this));
            }
        } finally {
            uses.end();
        }
    }
}
