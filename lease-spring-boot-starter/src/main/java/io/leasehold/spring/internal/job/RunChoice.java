package io.leasehold.spring.internal.job;

import io.leasehold.spring.internal.job.JobRecord.Request;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The run that answers an operator's request.
 *
 * @param request null if the job has already completed for the requested time
 * @param remark further sentences for the operator; may be empty
 */
record RunChoice(Instant time, @Nullable Request request, String remark) {
    private static final int NAMED_TIMES = 10;

    /** A time that became due while the request was on its way is no sign of a mistake. */
    private static final Duration JUST_DUE = Duration.ofMinutes(1);

    /** @throws IllegalArgumentException if the time isn't on the schedule, and precedes a run that has failed or was missed */
    static RunChoice of(JobRecord record, Schedule schedule, @Nullable Instant asOf, Instant now) {
        Instant requested = Objects.requireNonNullElse(asOf, now);
        Instant until = requested.isAfter(now) ? now : requested;
        Instant open = record.openTime(schedule, until);
        if (open != null) {
            return new RunChoice(open, new Request(requested, false, false), passedOver(record, schedule, open));
        }
        // A new record doesn't know the scheduled times before it, as after a move to another lease.
        boolean isScheduled = schedule instanceof Schedule.Cron
                && schedule.first(until.minusSeconds(1)).equals(until);
        boolean served = asOf != null && record.hasServed(asOf);
        Instant committed = record.committedFailure();
        if (committed != null && !(isScheduled && until.isAfter(committed))) {
            String remark = "Its failed run for " + committed + " had committed its transaction";
            return served || committed.isAfter(until)
                    ? new RunChoice(until, null, remark + ". To repeat that run, post the current time")
                    : new RunChoice(
                            committed, new Request(requested, true, true), remark + ", and those changes remain");
        }
        if (served || record.hasCompleted(until)) {
            return new RunChoice(until, null, "");
        }
        Instant later = record.next().isBefore(now.minus(JUST_DUE)) ? record.next() : record.failedTime();
        if (later != null && !isScheduled) {
            throw new IllegalArgumentException("The job has no completed run for " + later + ", which is after "
                    + requested + ". Give that time, or the current one. Check the time zone: Z stands for UTC");
        }
        return new RunChoice(until, new Request(requested, true, false), "");
    }

    private static String passedOver(JobRecord record, Schedule schedule, Instant open) {
        List<Instant> times = Stream.concat(
                        Stream.ofNullable(record.committedFailure()),
                        Stream.iterate(
                                record.next(),
                                time -> !open.isBefore(schedule.after(time, time)),
                                time -> schedule.after(time, time)))
                .limit(NAMED_TIMES + 1)
                .toList();
        return times.isEmpty()
                ? ""
                : "It skips the failed or missed times " + times.subList(0, Math.min(times.size(), NAMED_TIMES))
                        + (times.size() > NAMED_TIMES ? " and later ones" : "")
                        + ", which can't be made up for once this run has completed";
    }
}
