package io.leasehold.internal.partition.member;

import io.leasehold.SurrenderReason;
import io.leasehold.internal.RunningCalls;
import io.leasehold.internal.state.TransactionalState;
import io.leasehold.state.StateSession;
import java.util.function.Consumer;

/** One term of this instance as the holder of a member lease. */
public interface MemberTerm {
    /** The number of the member lease. */
    int member();

    long epoch();

    /** False for good once it was false. */
    boolean isHeld();

    /** Whether its work has to stop. */
    boolean isSurrendering();

    /** See {@link io.leasehold.internal.term.Term#watch}. */
    void watch(RunningCalls calls);

    TransactionalState state();

    PendingAssignments pending();

    /** The state in a partition's record. See {@link io.leasehold.internal.state.FencedState#ofPartition}. */
    TransactionalState stateIn(String name, long epoch, StateSession record, Consumer<SurrenderReason> onSurrender);

    /** Checks in the background that the store still has the last write of a state from {@link #stateIn}. */
    void requestVerification(TransactionalState record);
}
