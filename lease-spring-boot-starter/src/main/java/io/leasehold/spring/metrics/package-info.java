/** Micrometer meters for leases, partitions, jobs and streams. */
@NullMarked
package io.leasehold.spring.metrics;

import org.jspecify.annotations.NullMarked;
