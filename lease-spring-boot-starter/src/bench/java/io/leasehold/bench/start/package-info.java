/** The start of an application with Leasehold, with ShedLock and without a lock. Starts with {@code Starts}. */
@NullMarked
package io.leasehold.bench.start;

import org.jspecify.annotations.NullMarked;
