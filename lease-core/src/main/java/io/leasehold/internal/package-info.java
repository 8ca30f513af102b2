/**
 * The implementation of the lease. Not part of the API.
 *
 * <p>{@code election} claims and renews the lease, {@code term} holds a term's deadline, {@code state} fences the checkpoints,
 * and {@code partition} divides the work among instances. The classes directly in this package are tools that they share.
 */
@NullMarked
package io.leasehold.internal;

import org.jspecify.annotations.NullMarked;
