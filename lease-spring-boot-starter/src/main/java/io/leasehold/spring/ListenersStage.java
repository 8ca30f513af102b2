package io.leasehold.spring;

import io.leasehold.spring.ListenersStatus.Stage;

/**
 * Lets source code compare the result of {@link ListenersStatus#stage()} with constants of this name.
 *
 * @deprecated Use {@link Stage}.
 */
@Deprecated
public sealed interface ListenersStage permits Stage {
    /** Same as {@link Stage#HELD_BACK}. */
    Stage HELD_BACK = Stage.HELD_BACK;

    /** Same as {@link Stage#STARTING}. */
    Stage STARTING = Stage.STARTING;

    /** Same as {@link Stage#STARTED}. */
    Stage STARTED = Stage.STARTED;

    /** Same as {@link Stage#STOPPING}. */
    Stage STOPPING = Stage.STOPPING;

    /** Same as {@link Stage#STOP_NOT_CONFIRMED}. */
    Stage STOP_NOT_CONFIRMED = Stage.STOP_NOT_CONFIRMED;

    /** {@return the constant's name} */
    String name();
}
