package io.leasehold;

import io.leasehold.LeaseStatus.Phase;

/**
 * Lets source code compare the result of {@link LeaseStatus#phase()} with constants of this name.
 *
 * @deprecated Use {@link Phase}.
 */
@Deprecated
public sealed interface LeasePhase permits Phase {
    /** Same as {@link Phase#STANDBY}. */
    Phase STANDBY = Phase.STANDBY;

    /** Same as {@link Phase#HOLDING}. */
    Phase HOLDING = Phase.HOLDING;

    /** Same as {@link Phase#DRAINING}. */
    Phase DRAINING = Phase.DRAINING;

    /** Same as {@link Phase#CLOSED}. */
    Phase CLOSED = Phase.CLOSED;

    /** {@return the constant's name} */
    String name();
}
