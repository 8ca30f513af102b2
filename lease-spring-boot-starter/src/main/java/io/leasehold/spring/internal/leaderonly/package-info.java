/**
 * Implements {@link io.leasehold.spring.LeaderOnly}. Not for applications: it can change in any release.
 *
 * <p>{@code LeaderOnlyRegistry} finds the annotated methods, and {@code MessageSources} finds the containers that call them.
 * {@code LeaseChecks} admits each call. If it refuses the call of a listener that follows no lease,
 * {@code Adoptions} makes its container follow.
 */
@NullMarked
package io.leasehold.spring.internal.leaderonly;

import org.jspecify.annotations.NullMarked;
