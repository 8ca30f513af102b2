/**
 * Leases and states in any back end that can replace a value conditionally. Start at
 * {@link io.leasehold.versioned.VersionedStore}.
 */
@NullMarked
package io.leasehold.versioned;

import org.jspecify.annotations.NullMarked;
