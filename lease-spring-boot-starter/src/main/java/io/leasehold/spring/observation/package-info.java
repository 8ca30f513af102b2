/** Micrometer observations of a lease's operations, for timers and traces. */
@NullMarked
package io.leasehold.spring.observation;

import org.jspecify.annotations.NullMarked;
