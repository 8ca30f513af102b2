/**
 * Kafka containers that follow a lease.
 *
 * <p>If a record is refused without the lease, the consumer ends without a commit and without calling an error handler.
 * The next consumer of the group receives the record again, and everything since the last commit. The starter turns
 * {@code enable.auto.commit} off.
 *
 * <p>A listener that hangs keeps its partitions from other consumers for {@code max.poll.interval.ms}, five minutes by
 * default, even after the lease has expired.
 *
 * <p>The containers of a listener's retry and dead-letter topics follow its lease, unless another lease names them. If
 * a dead-letter container's auto-startup is off, the leader starts it only if {@code lease.listeners} selects it.
 *
 * <p>The leader restarts a container after an abnormal stop by an error handler, an {@link java.lang.Error} or an
 * authorization failure. With {@code stopContainerWhenFenced}, it also does so after the stop of any child container.
 */
@NullMarked
package io.leasehold.spring.kafka;

import org.jspecify.annotations.NullMarked;
