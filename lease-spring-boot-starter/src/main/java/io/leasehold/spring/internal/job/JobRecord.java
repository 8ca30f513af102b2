package io.leasehold.spring.internal.job;

import io.leasehold.internal.Causes;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What one leader tells the next about a job. The protocol page has the stored format.
 *
 * @param schedule see {@link Schedule#id()}
 * @param updated the writer's clock
 * @param next the first scheduled time after the last completed run
 * @param completed the latest scheduled time that must not run again
 * @param last the scheduled time of the last run
 * @param failed whether that run has thrown an exception or rolled back
 * @param cause the class of that exception's root cause
 * @param requested the time in the last request of an operator whose run has ended
 * @param due the first time that no leader has begun or deliberately skipped; null if the last leader didn't record that
 */
record JobRecord(
        String schedule,
        Instant updated,
        Instant next,
        @Nullable Instant completed,
        @Nullable Instant last,
        boolean failed,
        @Nullable String cause,
        @Nullable Instant requested,
        @Nullable Instant due) {

    /**
     * @param isExtra whether the run leaves the schedule as it is
     * @param repeats whether it repeats the {@link JobRecord#committedFailure()}
     */
    record Request(Instant asOf, boolean isExtra, boolean repeats) {}

    /**
     * A run that has ended.
     *
     * @param delaysNextTime see {@link ScheduledRun#delaysNextTime()}
     */
    record Run(
            Instant time,
            @Nullable Request request,
            boolean delaysNextTime,
            @Nullable Throwable thrown) {}

    JobRecord(
            String schedule,
            Instant updated,
            Instant next,
            @Nullable Instant completed,
            @Nullable Instant last,
            boolean failed) {
        this(schedule, updated, next, completed, last, failed, null, null, null);
    }

    /** Ignores unknown fields, so that a later release can add some. Returns null for a damaged record. */
    static @Nullable JobRecord parse(String text) {
        Map<String, String> fields = new HashMap<>();
        for (String field : text.split(";", -1)) {
            int equals = field.indexOf('=');
            fields.put(field.substring(0, Math.max(equals, 0)), field.substring(equals + 1));
        }
        try {
            return new JobRecord(
                    fields.getOrDefault("schedule", ""),
                    Instant.parse(fields.getOrDefault("updated", "")),
                    Instant.parse(fields.getOrDefault("next", "")),
                    optional(fields.get("completed")),
                    optional(fields.get("last")),
                    Objects.equals(fields.get("failed"), "true"),
                    fields.get("cause"),
                    optional(fields.get("requested")),
                    optional(fields.get("due")));
        } catch (DateTimeException e) {
            return null;
        }
    }

    private static @Nullable Instant optional(@Nullable String time) {
        return time == null ? null : Instant.parse(time);
    }

    String format() {
        return "schedule=" + schedule + ";updated=" + updated + ";next=" + next
                + (completed == null ? "" : ";completed=" + completed)
                + (last == null ? "" : ";last=" + last + ";failed=" + failed) + (cause == null ? "" : ";cause=" + cause)
                + (requested == null ? "" : ";requested=" + requested) + (due == null ? "" : ";due=" + due);
    }

    boolean hasCompleted(Instant time) {
        return completed != null && !time.isAfter(completed);
    }

    boolean isAheadOf(JobRecord other) {
        return completed != null && !other.hasCompleted(completed);
    }

    boolean wasLastRequested() {
        return last != null && requested != null && !last.isAfter(requested);
    }

    /** Whether the time was complete after an operator's run. */
    boolean wasMadeUpFor(Instant time) {
        return requested != null && !time.isAfter(requested) && hasCompleted(time);
    }

    /** Whether a run has completed for this request or a later one. Its scheduled time may be earlier. */
    boolean hasServed(Instant asOf) {
        return requested != null && !asOf.isAfter(requested) && last != null && hasCompleted(last);
    }

    /** The time of the last run, if that was a scheduled time and hasn't completed. */
    @Nullable
    Instant failedTime() {
        return last == null || hasCompleted(last) || (wasLastRequested() && last.isBefore(next)) ? null : last;
    }

    /** The time of the last run, if that has failed although its transaction has committed. */
    @Nullable
    Instant committedFailure() {
        return failed && last != null && last.equals(completed) ? last : null;
    }

    /** The last scheduled time up to the given one; null if it has completed. */
    @Nullable
    Instant openTime(Schedule times, Instant until) {
        Instant failure = failedTime();
        if (failure == null || failure.isAfter(until)) {
            return next.isAfter(until) ? null : times.latest(next, until);
        }
        Instant following = times.after(failure, updated);
        return following.isAfter(until) ? failure : times.latest(following, until);
    }

    JobRecord withSchedule(String changed, Instant first, Instant now) {
        return new JobRecord(changed, now, first, completed, last, failed, cause, requested, due);
    }

    JobRecord withDue(@Nullable Instant time) {
        return new JobRecord(schedule, updated, next, completed, last, failed, cause, requested, time);
    }

    /** No time before the given one is left to the next leader. */
    JobRecord withDueFrom(@Nullable Instant time) {
        return time == null || (due != null && !due.isBefore(time)) ? this : withDue(time);
    }

    /** An extra run leaves the schedule as it is. */
    JobRecord withCompletion(Run run, Instant following, Instant now) {
        return after(
                run, run.request != null && run.request.isExtra ? next : following, run.time, run.thrown != null, now);
    }

    /**
     * Records a run that has rolled back. If it was to repeat a committed run, the operator's request isn't stored.
     * Otherwise {@link #hasServed} would see the earlier commit, and a retry of the request would start nothing.
     */
    JobRecord withFailure(Run run, Instant now) {
        boolean repeats = run.request != null && run.request.repeats;
        return after(
                repeats ? new Run(run.time, null, run.delaysNextTime, run.thrown) : run, next, completed, true, now);
    }

    private JobRecord after(Run run, Instant following, @Nullable Instant done, boolean hasFailed, Instant now) {
        String type = hasFailed && run.thrown != null
                ? Causes.root(run.thrown).getClass().getName()
                : null;
        return new JobRecord(
                schedule,
                now,
                following,
                done,
                run.time,
                hasFailed,
                type,
                run.request == null ? requested : run.request.asOf,
                due);
    }
}
