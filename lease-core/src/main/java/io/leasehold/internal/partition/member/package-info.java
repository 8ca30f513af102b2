/**
 * The member leases and the contents of their states. {@code MemberLeases} contends for the leases, and {@code
 * MemberReader} reads all states into a {@code View}. {@code PartitionContext} is here because all partition packages
 * use it.
 */
@NullMarked
package io.leasehold.internal.partition.member;

import org.jspecify.annotations.NullMarked;
