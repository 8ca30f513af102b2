package io.leasehold.internal.state;

import io.leasehold.LeaseSettings;
import io.leasehold.SurrenderReason;
import io.leasehold.internal.LeaseClock;
import io.leasehold.internal.LeaseClock.Moment;
import io.leasehold.internal.term.StateOwner;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The right to write one partition's state. It has the deadline of the member lease's term, but a failure of this state stops only
 * the partition.
 *
 * @param onSurrender must not block
 */
record PartitionTerm(StateOwner term, String name, long epoch, Consumer<SurrenderReason> onSurrender)
        implements StateOwner {
    @Override
    public LeaseSettings settings() {
        return term.settings();
    }

    @Override
    public String holder() {
        return term.holder();
    }

    @Override
    public LeaseClock clock() {
        return term.clock();
    }

    @Override
    public boolean isHeld() {
        return term.isHeld();
    }

    @Override
    public boolean isSurrendering() {
        return term.isSurrendering();
    }

    @Override
    public Duration remaining() {
        return term.remaining();
    }

    @Override
    public long untilDeadlineNs() {
        return term.untilDeadlineNs();
    }

    @Override
    public Moment lastConfirmed() {
        return term.lastConfirmed();
    }

    @Override
    public CompletableFuture<Void> whenEnded() {
        return term.whenEnded();
    }

    @Override
    public boolean drain(SurrenderReason reason) {
        onSurrender.accept(reason);
        return true;
    }

    @Override
    public void commitsKeepFailing() {
        drain(SurrenderReason.STATE_UNAVAILABLE);
    }

    @Override
    public boolean end(SurrenderReason reason) {
        return drain(reason);
    }

    @Override
    public String toString() {
        return name;
    }
}
