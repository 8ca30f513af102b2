/**
 * Records the runs of {@code @LeaderOnly @Scheduled} methods, and catches up missed ones. Not for applications: it can change in
 * any release.
 *
 * <p>{@code JobConfigurer} puts a {@code JobScheduler} in front of the application's scheduler. That creates a {@code CronJob}, an
 * {@code IntervalJob} or a {@code CatchUpJob} for each schedule. A job passes each {@code ScheduledRun} to the advice of {@code @LeaderOnly},
 * and its {@code JobHistory} keeps the record.
 */
@NullMarked
package io.leasehold.spring.internal.job;

import org.jspecify.annotations.NullMarked;
