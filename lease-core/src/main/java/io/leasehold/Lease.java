package io.leasehold;

import io.leasehold.internal.term.Term;
import io.leasehold.internal.term.Terms;
import io.leasehold.state.LeaderState;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * One term of one leader. Thread-safe.
 *
 * <p>A term only moves forward: held, draining, ended. Once {@link #isHeld()} has returned false on any thread, it never
 * returns true again.
 *
 * <p>Not guaranteed: that a side effect which begins while {@code isHeld()} is true finishes within the term. If the receiver
 * can check a fencing token, send it the {@link #epoch()}.
 */
public final class Lease {
    static {
        Terms.ACCESSOR.register(Lease.class, lease -> lease.term);
    }

    private final Term term;
    private final @Nullable LeaderState state;

    Lease(Term term, @Nullable LeaderState state) {
        this.term = term;
        this.state = state;
    }

    /** {@return the lease's name} */
    public String name() {
        return term.leaseName();
    }

    /** {@return the leader's id, which is new for each start of a lease} */
    public String holder() {
        return term.holder();
    }

    /** {@return the fencing token of this term} It is higher than that of every earlier term. */
    public long epoch() {
        return term.epoch();
    }

    /** {@return whether this term is still valid} It stays valid while it drains. Needs no I/O and no lock. */
    public boolean isHeld() {
        return term.isHeld();
    }

    /** {@return whether the work has to stop} {@link #isHeld()} may stay true until it has stopped. */
    public boolean isSurrendering() {
        return term.isSurrendering();
    }

    /** {@return the time until the term ends unless it is renewed} Zero once it has ended. */
    public Duration remaining() {
        return term.remaining();
    }

    /** {@return whether the lease has a state store} */
    public boolean keepsState() {
        return state != null;
    }

    /**
     * {@return the state of this term} It refuses commits once this term has ended, even if this process leads again.
     *
     * @throws IllegalStateException if the lease has no state store
     */
    public LeaderState state() {
        if (state == null) {
            throw noStateStore(name());
        }
        return state;
    }

    static IllegalStateException noStateStore(String name) {
        return new IllegalStateException(
                "Lease " + name + " has no state store, so it can't read or commit checkpoints."
                        + " If lease.state.store is none, remove that property or restore its earlier value. If your code creates"
                        + " the LeaderLease or its LeaseStore, provide a StateStore too.");
    }

    @Override
    public String toString() {
        return term.toString();
    }
}
