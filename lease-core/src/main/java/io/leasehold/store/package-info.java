/**
 * The low-level contract between the election and a store. To write a store, start with
 * {@link io.leasehold.versioned.VersionedStore}, which is simpler.
 *
 * <p>A store reads the lease, replaces it conditionally, and reports changes if it can. The election decides when a
 * lease expires, who leads, and when to retry a failed call. A store may retry within one call, as
 * {@link io.leasehold.store.ConditionalLeaseStore} does after a refused renewal.
 */
@NullMarked
package io.leasehold.store;

import org.jspecify.annotations.NullMarked;
