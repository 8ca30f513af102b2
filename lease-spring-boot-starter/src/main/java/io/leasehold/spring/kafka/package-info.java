/**
 * Kafka containers that follow a lease.
 *
 * <p>If a record is refused without the lease, the consumer ends without a commit and without calling an error handler.
 * The next consumer of the group receives the record again, and everything since the last commit. The starter turns
 * {@code enable.auto.commit} off.
 *
 * <p>A listener that hangs keeps its partitions from other consumers for {@code max.poll.interval.ms}, five minutes by
 * default, even after the lease has expired.
 */
@NullMarked
package io.leasehold.spring.kafka;

import org.jspecify.annotations.NullMarked;
