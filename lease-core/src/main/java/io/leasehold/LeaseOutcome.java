package io.leasehold;

import io.leasehold.LeaseObserver.Outcome;

/**
 * The outcome that an observation convention receives.
 *
 * @deprecated Use {@link Outcome}.
 */
@Deprecated
public enum LeaseOutcome {
    /** See {@link Outcome#ACQUIRED}. */
    ACQUIRED,
    /** See {@link Outcome#LOST}. */
    LOST,
    /** See {@link Outcome#STARTED}. */
    STARTED,
    /** See {@link Outcome#ABANDONED}. */
    ABANDONED,
    /** See {@link Outcome#CONFIRMED}. */
    CONFIRMED,
    /** See {@link Outcome#UNVERIFIED}. */
    UNVERIFIED,
    /** See {@link Outcome#SUPERSEDED}. */
    SUPERSEDED,
    /** See {@link Outcome#ACKNOWLEDGED}. */
    ACKNOWLEDGED,
    /** See {@link Outcome#FENCED}. */
    FENCED,
    /** See {@link Outcome#RELEASED}. */
    RELEASED,
    /** See {@link Outcome#STOPPED}. */
    STOPPED,
    /** See {@link Outcome#EXPIRED}. */
    EXPIRED,
    /** See {@link Outcome#FAILED}. */
    FAILED
}
