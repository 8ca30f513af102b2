/** Connects {@code @LeaderOnly} to the leases of an application context and of its children. */
@NullMarked
package io.leasehold.spring.internal.wiring;

import org.jspecify.annotations.NullMarked;
