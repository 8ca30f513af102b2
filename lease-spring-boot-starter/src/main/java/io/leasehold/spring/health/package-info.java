/** Health indicators for leases and partitions. */
@NullMarked
package io.leasehold.spring.health;

import org.jspecify.annotations.NullMarked;
