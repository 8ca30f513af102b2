/**
 * Leases and their states in Redis, through Lettuce. Start with {@link io.leasehold.redis.RedisStores}.
 *
 * <p>A lease and a state are one hash each. A write is one compare-and-set script, so it is atomic, and a late write
 * changes nothing. No condition depends on a clock, and the keys never expire. All reads and writes go to the master.
 *
 * <h2>If Redis loses writes</h2>
 *
 * <p>Redis replicates asynchronously, and may run without persistence. A failover or a restart can lose acknowledged
 * writes, and an eviction or a flush can lose everything. The election treats such a loss as a change of the lease. Two
 * instances can then both lead for less than a ttl.
 *
 * <p>After a failover, two instances can lead for as long as the former master accepts the old leader's writes. With
 * Sentinel, this lasts a few seconds, or as long as the former master is cut off from the sentinels. The server's
 * {@code min-replicas-to-write} and {@code min-replicas-max-lag} limit that time.
 *
 * <p>Epochs keep rising within each process that has seen them. Only a state store outside this Redis ensures that no
 * epoch is used twice, and that the old leader's commits are refused. A state in the same Redis is lost together with
 * the lease.
 */
@NullMarked
package io.leasehold.redis;

import org.jspecify.annotations.NullMarked;
