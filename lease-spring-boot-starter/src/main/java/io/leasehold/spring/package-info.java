/**
 * Leader election in a Spring application. Most applications need only these ten types:
 *
 * <ul>
 *   <li>{@link io.leasehold.spring.LeaderOnly} marks the methods and listeners that run on the leader only.
 *   <li>{@link io.leasehold.state.LeaderState} keeps the checkpoints that pass from leader to leader.
 *   <li>{@link io.leasehold.spring.LeaderStream} reads an event source that resumes from a position.
 *   <li>{@link io.leasehold.spring.LeadershipAcquired} is the event at the start of a term.
 *   <li>{@link io.leasehold.spring.LeadershipLost} is the event at the end of a term.
 *   <li>{@link io.leasehold.LeaderLease} shows whether this instance leads, and lets it step down.
 *   <li>{@link io.leasehold.Lease} is one term, with its epoch (fencing token).
 *   <li>{@link io.leasehold.partition.Partitions} shares work among all instances.
 *   <li>{@link io.leasehold.partition.Partition} is one part of that work.
 *   <li>{@link io.leasehold.spring.test.LeaseTest} lets a test control the lease.
 * </ul>
 *
 * <h2>Other types for applications</h2>
 *
 * <ul>
 *   <li>{@link io.leasehold.spring.ScheduledTime} gives a job the time that it runs for.
 *   <li>{@link io.leasehold.spring.JobStatus}, {@link io.leasehold.spring.ListenersStatus} and
 *       {@link io.leasehold.spring.LeaseInstances} report on jobs, listener containers and instances.
 *   <li>{@link io.leasehold.spring.ListenerStopPolicy} selects what the leader does when the application stops a
 *       container.
 *   <li>{@link io.leasehold.spring.LeaseStores} replaces the configured stores.
 * </ul>
 *
 * <h2>Adding a messaging technology</h2>
 *
 * <p>A {@link io.leasehold.spring.ListenerSource} bean provides a {@link io.leasehold.spring.ListenerContainer} for
 * each container of the technology. The packages {@code jms}, {@code kafka} and so on do this for the supported
 * technologies, and describe what happens to a refused message.
 *
 * <h2>Wiring</h2>
 *
 * <p>The auto-configuration creates these beans. {@link io.leasehold.spring.LeaderLifecycle} starts and closes a lease
 * with the context, and provides the status of its jobs and listeners.
 * {@link io.leasehold.spring.LeaderOnlyPostProcessor} applies {@code @LeaderOnly}.
 *
 * <h2>Deprecated</h2>
 *
 * <p>These types remain for existing applications, and each names its replacement:
 * {@link io.leasehold.spring.GuardedRedisMessageListenerContainer},
 * {@link io.leasehold.spring.GuardedStreamMessageListenerContainer}, {@link io.leasehold.spring.ListenersStage} and
 * {@link io.leasehold.spring.UnsuitableListenerException}.
 *
 * <h2>Guarantees</h2>
 *
 * <p>Nothing follows a lease by default. {@code @LeaderOnly} marks methods and listeners, and {@code lease.listeners}
 * names listener containers.
 *
 * <p>Guaranteed: a container that follows a lease starts only after the lease has been acquired. The lease is released
 * only after all its containers have stopped and no message is being handled. A container with a guard refuses a
 * message that arrives without the lease.
 *
 * <p>Not guaranteed: that a message is finished before the term ends. A listener that hangs, or a process that is
 * frozen, can outlive its term; the lease then expires and is not released. Where that would do harm, commit through
 * {@link io.leasehold.state.LeaderState} or pass on the epoch.
 *
 * <p>A listener that returns a future, or is a suspending function, counts as finished when it returns, except with
 * SQS.
 */
@NullMarked
package io.leasehold.spring;

import org.jspecify.annotations.NullMarked;
