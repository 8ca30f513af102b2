/**
 * Records the runs of {@code @LeaderOnly @Scheduled} methods, and catches up missed ones. Not for applications: it can
 * change in any release.
 *
 * <p>At startup, {@code JobConfigurer} puts a {@code JobScheduler} in front of the application's scheduler. That
 * creates a {@code CronJob}, an {@code IntervalJob}, a {@code OneTimeJob} or a {@code CatchUpJob} for each schedule. To follow one run, read
 * in this order:
 *
 * <ol>
 *   <li>{@code CronJob.run}, the simplest job, makes a {@code ScheduledRun} for its time through {@code JobControl}.
 *       That class applies an operator's pauses and requests.
 *   <li>{@code JobTask.run} calls the bean's proxy, and attaches the run to that invocation.
 *   <li>In the package {@code leaderonly}, {@code LeaseChecks} checks the lease, and {@code JobCalls} gets the job's permit.
 *       {@code ScheduledRun} then decides whether an attempt begins.
 *   <li>{@code RunAttempt} calls the method, and adds the {@code JobRecord} to its transaction.
 *   <li>{@code JobRecorder.end} counts the outcome, and writes the record unless the transaction has done so. The next
 *       leader reads it in {@code beginTerm}, and a {@code CatchUpJob} then runs a missed time.
 * </ol>
 */
@NullMarked
package io.leasehold.spring.internal.job;

import org.jspecify.annotations.NullMarked;
