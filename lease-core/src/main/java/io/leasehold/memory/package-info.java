/** Leases and their states in the memory of one process, for tests and experiments. */
@NullMarked
package io.leasehold.memory;

import org.jspecify.annotations.NullMarked;
